/** Recognizes reports whose `version` can be an entry that a restore has lost. */
import { VERSION_PATH } from '@pact-journal/boot-files/internal/protocol';
import { toDifferences, type BootedNode, type NodeReport } from '@pact-journal/journal-state';
import type { Fleet } from '../../contacts/fleet.ts';
import type { NodeView } from '../../delivery/node-view.ts';
import type { FleetHost } from '../../host.ts';
import type { ReportNodes } from './report-queue.ts';

export interface VersionSources extends Pick<FleetHost, 'catchUp' | 'journal'> {
  readonly view: Pick<NodeView, 'ambiguousFrom' | 'isOfThisHistory'>;
  readonly fleet: Pick<Fleet, 'unserved'>;
}

/** A node with a lost version has drifted, even if it reports no differences. */
const VERSION_DIFFERS = toDifferences([['files', VERSION_PATH]]);

const versionOf = ({ booted_version }: BootedNode): number => booted_version ?? -1;

/** Returns the nodes whose version does not exist, or is ambiguous and was neither accepted before nor sent to them. */
async function findAbandoned(
  { catchUp, fleet, journal }: VersionSources,
  nodes: readonly BootedNode[],
  ambiguousFrom: number,
): Promise<ReadonlySet<BootedNode>> {
  const isAhead = (node: BootedNode): boolean => versionOf(node) >= journal().entryCount;
  // Without a majority, this member can simply be behind.
  const missing = nodes.some(isAhead)
    ? await catchUp().then(
        () => nodes.filter(isAhead),
        () => [],
      )
    : [];
  const ambiguous = nodes.filter(
    (node) =>
      versionOf(node) >= ambiguousFrom &&
      node.booted_version !== journal().reports.of(node.node_id).booted_version,
  );
  return new Set([...missing, ...(await fleet.unserved(ambiguous))]);
}

/** Returns the report to store. `stamp` identifies the bundle with which the node has compared itself, and can be empty. */
export async function checkReport(
  sources: VersionSources,
  report: NodeReport,
  stamp: string,
): Promise<NodeReport> {
  const { view } = sources;
  const lost = await findAbandoned(
    sources,
    [report],
    view.isOfThisHistory(stamp) ? Infinity : view.ambiguousFrom,
  );
  return lost.size === 0
    ? report
    : { ...report, booted_version: null, differences: report.differences ?? VERSION_DIFFERS };
}

/** Returns the commands to store for a call of `ReportNodes`. The nodes with a lost version get their own. */
export async function checkReports(
  sources: VersionSources,
  command: ReportNodes,
): Promise<readonly [ReportNodes, ReportNodes?]> {
  const { ambiguousFrom } = sources.view;
  if (ambiguousFrom === Infinity) return [command];
  const lost = await findAbandoned(sources, command.nodes, ambiguousFrom);
  if (lost.size === 0) return [command];
  const drifted = {
    ...command,
    nodes: command.nodes.flatMap((node) => (lost.has(node) ? { ...node, booted_version: null } : [])),
    differences: command.differences ?? VERSION_DIFFERS,
  };
  const others = command.nodes.filter((node) => !lost.has(node));
  return others.length === 0 ? [drifted] : [drifted, { ...command, nodes: others }];
}
