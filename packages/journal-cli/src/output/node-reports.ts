/** Shows what compute nodes have reported after their boot. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { NodeSummary } from '@pact-journal/journal-state';
import { formatTime } from './render.ts';
import type { Cell } from './tables.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

/** Nodes that differ from their configuration. */
export interface NodesReport {
  /** The number of drifted nodes. At most {@link COUNTED_MAX}. */
  readonly drifted: number;
  /** The number of nodes whose configuration has changed since they booted. At most {@link COUNTED_MAX}. */
  readonly outdated: number;
  /** The first drifted nodes by name. */
  readonly first_drifted: readonly NodeSummary[];
}

export const COUNTED_MAX = 1_000;
export const SHOWN_MAX = 10;

/** Returns the columns for reports, after the columns of the caller. */
export const REPORT_COLUMNS = ['APPLIED', 'SINCE', 'DIFFERS'] as const;

export function reportCells({ booted_version, outdated, drift }: NodeSummary): readonly Cell[] {
  const version = booted_version === undefined ? '-' : String(booted_version);
  return [
    outdated === true ? `${version}, outdated` : version,
    drift === undefined ? '-' : formatTime(drift.since),
    drift === undefined ? '-' : differencesOf(drift),
  ];
}

/** Returns the lines for one node. */
export function reportFields(node: NodeSummary): readonly (readonly [string, string])[] {
  const { booted_version, drift } = node;
  const [version = ''] = reportCells(node);
  return [
    ...(booted_version === undefined ? [] : [['applied entry', String(version)] as const]),
    ...(drift === undefined
      ? []
      : ([
          ['drifted since', formatTime(drift.since)],
          [
            'differs',
            `${[differencesOf(drift)].flat().join(', ')} (see pact-journal show ${String(drift.sequence)})`,
          ],
        ] as const)),
  ];
}

/** Returns the first differences, one per line. */
function differencesOf({ count, first: stored, full }: NonNullable<NodeSummary['drift']>): Cell {
  const first = stored.map(inSiteWords);
  const more = count - first.length;
  if (more > 0) return [...first, `${full ? 'at least ' : ''}${String(more)} more`];
  return first.length === 0 ? '-' : first;
}

/** Returns undefined if the caller cannot list nodes. */
export async function reportNodes(journal: JournalClient): Promise<NodesReport | undefined> {
  const read = async (filter: { readonly config_state?: 'Drifted'; readonly outdated_only?: boolean }) => {
    const found: NodeSummary[] = [];
    for await (const node of journal.nodes({ ...filter, deviating_only: false, limit: COUNTED_MAX }))
      found.push(node);
    return found;
  };
  try {
    const [drifted, outdated] = await Promise.all([
      read({ config_state: 'Drifted' }),
      read({ outdated_only: true }),
    ]);
    return {
      drifted: drifted.length,
      outdated: outdated.length,
      first_drifted: drifted.slice(0, SHOWN_MAX),
    };
  } catch {
    return undefined;
  }
}
