/** Reads what the members know about the packages of nodes, and prints it. */
import type {
  ListedUpdate,
  PackageGroup,
  ReportingNodes,
  UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { JournalClient } from '@pact-journal/journal-client';
import { fromJson, type journal as wire } from '@pact-journal/journal-proto';
import type { Output } from '../output/output.ts';
import { formatTime } from '../output/render.ts';
import { counted, formatCount, formatSpan, printTable } from '../output/tables.ts';
import { all } from '../site/present.ts';

export interface Reports<Group> {
  readonly groups: readonly Group[];
  /** The journal's time and number of entries. Both are 0 without a group. */
  readonly nowMs: number;
  readonly entryCount: number;
}

export type Selection = Pick<wire.ListUpdatesRequest, 'nodeIds' | 'onlySecurity' | 'vclusterIds'>;

async function read<Group extends object>(
  journal: JournalClient,
  request: wire.ListUpdatesRequest,
): Promise<Reports<Group>> {
  const responses = await all(journal.fleet.updates(request));
  const { nowMs = 0, entryCount = 0 } = responses[0] ?? {};
  return { groups: responses.map(({ group }) => fromJson<Group>(group, 'group')), nowMs, entryCount };
}

export const readUpdates = (journal: JournalClient, selection: Selection): Promise<Reports<UpdateGroup>> =>
  read(journal, selection);

export const readPackage = (
  journal: JournalClient,
  selection: Selection,
  packageName: string,
): Promise<Reports<PackageGroup>> => read(journal, { ...selection, packageName });

export function updateWords({
  name,
  from,
  version,
  security,
  security_version,
  held_by,
  needs_reboot,
  irreversible,
}: ListedUpdate): string {
  const marks = [
    security === 'fix' && 'security',
    security === 'dependency' && 'for a security update',
    security_version !== undefined && `--security takes ${security_version}`,
    needs_reboot === true && 'needs a reboot',
    irreversible === true && 'cannot be reverted',
    held_by !== undefined && `held by ${held_by}`,
  ].filter(Boolean);
  return `${name} ${from ?? '(new)'} -> ${version === NOT_INSTALLED ? '(replaced)' : version}${marks.length === 0 ? '' : ` [${marks.join(', ')}]`}`;
}

const ageOf = ({ oldest_report: time }: ReportingNodes, nowMs: number): string =>
  time === undefined ? 'never' : `${formatSpan(Math.max(1_000, nowMs - Date.parse(time)))} ago`;

export function printUpdateGroups(out: Output, { groups, nowMs }: Reports<UpdateGroup>): void {
  const totals = new Map<string, number>();
  for (const group of groups) {
    const { count, nodes, notes, pending, state, system, vcluster_id } = group;
    totals.set(state, (totals.get(state) ?? 0) + count);
    const facts = [
      vcluster_id === null ? 'no vcluster' : `vcluster ${vcluster_id}`,
      ...(system === undefined ? [] : [system, `checked ${count > 1 ? 'up to ' : ''}${ageOf(group, nowMs)}`]),
    ];
    out.line(
      `${nodes}: ${out.colors[state === 'patched' ? 'green' : 'yellow'](state)} (${facts.join(', ')})`,
    );
    for (const line of [...notes, ...pending.map(updateWords)]) out.line(`  ${line}`);
  }
  const total = groups.reduce((sum, { count }) => sum + count, 0);
  out.line(
    `${counted(total, 'nodes')}: ${Array.from(totals, ([state, count]) => `${formatCount(count)} ${state}`).join(', ')}`,
  );
}

const URGENCY: readonly PackageGroup['state'][] = [
  'outdated',
  'broken',
  'needs-reboot',
  'needs-restart',
  'unknown',
  'current',
  'absent',
];

export function printPackageGroups(out: Output, { groups, nowMs }: Reports<PackageGroup>): void {
  printTable(
    out,
    ['NODES', 'STATE', 'PACKAGE', 'VERSION', 'SINCE', 'CHECKED', 'NOTES'],
    groups
      .toSorted((a, b) => URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state))
      .map((group) => [
        group.nodes,
        group.state,
        group.name,
        group.version ?? '-',
        group.since === undefined ? '-' : formatTime(group.since),
        ageOf(group, nowMs),
        group.notes.join('; '),
      ]),
  );
}
