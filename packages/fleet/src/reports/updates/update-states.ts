/** Decides whether nodes are patched, and groups equal ones. It never compares versions: only a node can call one outdated. */
import {
  asSecurityUpdate,
  uncheckedNotes,
  withoutArchitecture,
  type ListedUpdate,
  type PackageGroup,
  type ReportingNodes,
  type UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { foldSteps } from '@pact-journal/journal-state/internal/names';
import { statusOf, updateIn, type InventoryStatus } from './inventory.ts';
import { fromLines, linesAbout, linesIn, nameIn, valueIn, type PackageLines } from './package-lines.ts';
import type { InventoryRow } from './version-history.ts';

export interface AskedNode {
  readonly nodeId: string;
  readonly vcluster: string | null;
  readonly row: InventoryRow | undefined;
  /** Its drift report names the file of the adopted updates. */
  readonly lacksAdopted: boolean;
}

const FRESH_DAYS = 3;
const WITNESSES_MAX = 10;
const HINT = 'run "pact-node updates" there';
const UNMARKED = 'no repository marks security updates';

export const isFresh = ({ atMs }: InventoryRow, nowMs: number): boolean =>
  nowMs - atMs <= FRESH_DAYS * 86_400_000;

function whyUnknown(row: InventoryRow | undefined, nowMs: number): string | undefined {
  if (row === undefined) return `no report: ${HINT}`;
  if (!isFresh(row, nowMs)) return `the report is older than ${String(FRESH_DAYS)} days: ${HINT}`;
  const { unknown } = statusOf(row);
  return unknown === undefined ? undefined : `${unknown}: ${HINT}`;
}

const listed = (what: string, names: readonly string[] = []): readonly string[] =>
  names.length === 0 ? [] : [`${what}: ${names.join(', ')}`];

const unfinishedNotes = (status: InventoryStatus | undefined): readonly string[] => [
  ...listed('not completely installed', status?.broken),
  ...listed('outdated until a reboot', status?.awaitsReboot),
  ...listed('outdated until a restart', status?.awaitsRestart),
  ...uncheckedNotes(status ?? {}),
];

function awaited({
  awaitsReboot,
  awaitsRestart,
  failedRebootCheck,
}: InventoryStatus): 'needs-reboot' | 'needs-restart' | 'unknown' | undefined {
  if (awaitsReboot.length > 0) return 'needs-reboot';
  if (awaitsRestart.length > 0) return 'needs-restart';
  return failedRebootCheck === undefined ? undefined : 'unknown';
}

type Alike = [AskedNode, ...AskedNode[]];

function* described(alike: Alike): Steps<Omit<ReportingNodes, 'notes'>> {
  const [{ row, vcluster }] = alike;
  const time = (pick: typeof Math.min): string | undefined =>
    row && new Date(alike.reduce((ms, each) => pick(ms, each.row?.atMs ?? ms), row.atMs)).toISOString();
  return {
    nodes: yield* foldSteps(alike.map(({ nodeId }) => nodeId)),
    count: alike.length,
    vcluster_id: vcluster,
    system: row && statusOf(row).system,
    oldest_report: time(Math.min),
    newest_report: time(Math.max),
  };
}

/** `pending`: the updates of the node that count. */
export function stateOfNode(
  { lacksAdopted, row }: AskedNode,
  pending: readonly ListedUpdate[],
  onlySecurity: boolean,
  nowMs: number,
): UpdateGroup['state'] {
  if (row === undefined || whyUnknown(row, nowMs) !== undefined) return 'unknown';
  const status = statusOf(row);
  if (onlySecurity && !status.marksSecurity) return 'unknown';
  if (status.broken.length > 0) return 'broken';
  if (pending.some(({ held_by }) => held_by === undefined)) return 'pending';
  return awaited(status) ?? (lacksAdopted ? 'pending' : pending.length > 0 ? 'held' : 'patched');
}

/** Yields the groups, the largest first, and undefined when the caller can pause. */
export function* updateGroups(
  nodes: readonly AskedNode[],
  onlySecurity: boolean,
  nowMs: number,
): Generator<UpdateGroup | void, void, undefined> {
  const filtered = new Map<string, PackageLines>();
  const shown = ({ pending }: InventoryRow): PackageLines => {
    if (!onlySecurity) return pending;
    const lines =
      filtered.get(pending.id) ??
      fromLines(pending.parts.flatMap(linesIn).filter((line) => updateIn(line).security));
    filtered.set(pending.id, lines);
    return lines;
  };
  // One repository can mark its security updates while another one does not.
  const hasOthers = (row: InventoryRow | undefined): boolean =>
    row !== undefined && shown(row).id !== row.pending.id;
  const groups = new Map<string, Alike>();
  for (const node of nodes) {
    const { lacksAdopted, row, vcluster } = node;
    const key = JSON.stringify([
      vcluster,
      lacksAdopted,
      whyUnknown(row, nowMs),
      row?.status,
      row && shown(row).id,
      hasOthers(row),
    ]);
    if (groups.get(key)?.push(node) === undefined) groups.set(key, [node]);
    yield;
  }
  for (const alike of [...groups.values()].sort((a, b) => b.length - a.length)) {
    const [{ lacksAdopted, row }] = alike;
    const [status, unknown] = [row && statusOf(row), whyUnknown(row, nowMs)];
    const updates = row ? shown(row).parts.flatMap(linesIn).sort().map(updateIn) : [];
    const pending = onlySecurity ? updates.map(asSecurityUpdate) : updates;
    const state = stateOfNode(alike[0], pending, onlySecurity, nowMs);
    yield {
      ...(yield* described(alike)),
      state,
      notes: [
        unknown ?? (status?.marksSecurity === false ? UNMARKED : []),
        unfinishedNotes(status),
        state !== 'unknown' && hasOthers(row) ? 'updates without a security mark are pending too' : [],
        lacksAdopted ? 'the adopted updates are not in effect' : [],
        status?.imageLacks
          ? `the image should be rebuilt: it lacks ${String(status.imageLacks)} of the updates`
          : [],
      ].flat(),
      pending,
      awaits_restart: status?.awaitsRestart ?? [],
      awaits_reboot: status?.awaitsReboot ?? [],
      image_lacks: status?.imageLacks,
    };
  }
}

type Verdict = Pick<PackageGroup, 'name' | 'notes' | 'state' | 'version'>;

/** `witnesses`: the nodes that have reported an update for this version. A report does not tell which package a service awaits, so each one counts. */
function verdictOn(
  line: string,
  row: InventoryRow,
  witnesses: string | undefined,
  unknown: string | undefined,
): Verdict {
  const [name, status] = [nameIn(line), statusOf(row)];
  const update = linesAbout(row.pending, withoutArchitecture(name))
    .map(updateIn)
    // An update that changes the architecture is held, and has no installed version.
    .find((each) => each.name === name || (each.from === undefined && each.held_by !== undefined));
  const offer = update
    ? `${update.version === NOT_INSTALLED ? 'a replacement' : update.version} is ${update.held_by === undefined ? 'available' : `held by ${update.held_by}`}`
    : witnesses && `an update for this version was reported by ${witnesses}`;
  const found = {
    name,
    version: valueIn(line),
    notes: [unknown ?? [], offer ?? [], unfinishedNotes(status)].flat(),
  };
  if (offer !== undefined) return { ...found, state: 'outdated' };
  if (unknown !== undefined) return { ...found, state: 'unknown' };
  return { ...found, state: status.broken.includes(name) ? 'broken' : (awaited(status) ?? 'current') };
}

/**
 * Like `updateGroups`, for one package. Nodes that got their version in the same minute are one group. The report of one of the `peers`
 * also counts for the nodes with its virtual cluster and its system.
 */
export function* packageGroups(
  nodes: readonly AskedNode[],
  name: string,
  peers: readonly AskedNode[],
  nowMs: number,
): Generator<PackageGroup | void, void, undefined> {
  const found = new Map<PackageLines, readonly string[]>();
  const about = (list: PackageLines): readonly string[] => {
    const lines = found.get(list) ?? linesAbout(list, name);
    found.set(list, lines);
    return lines;
  };
  const keyOf = ({ nodeId, row, vcluster }: AskedNode, line: string): string =>
    JSON.stringify([vcluster ?? [nodeId], row && statusOf(row).system, line]);
  const reporters = new Map<string, string[]>();
  for (const peer of peers) {
    for (const line of peer.row ? about(peer.row.outdated) : []) {
      const key = keyOf(peer, line);
      if (reporters.get(key)?.push(peer.nodeId) === undefined) reporters.set(key, [peer.nodeId]);
    }
    yield;
  }
  const witnesses = new Map<string, string>();
  for (const [key, nodeIds] of reporters) {
    const [first, more] = [
      yield* foldSteps(nodeIds.sort().slice(0, WITNESSES_MAX)),
      nodeIds.length - WITNESSES_MAX,
    ];
    witnesses.set(key, more > 0 ? `${first} and ${String(more)} more` : first);
  }
  const groups = new Map<string, { readonly alike: Alike; readonly verdict: Verdict; sinceMs: number }>();
  const add = (node: AskedNode, verdict: Verdict, sinceMs = 0): void => {
    const key = JSON.stringify([
      node.vcluster,
      node.row && statusOf(node.row).system,
      verdict,
      Math.floor(sinceMs / 60_000),
    ]);
    const group = groups.get(key);
    group?.alike.push(node);
    groups.set(key, {
      alike: group?.alike ?? [node],
      verdict,
      sinceMs: Math.max(sinceMs, group?.sinceMs ?? 0),
    });
  };
  for (const node of nodes) {
    const { row } = node;
    const [lines, unknown] = [row ? about(row.installed) : [], whyUnknown(row, nowMs)];
    if (row && lines.length > 0)
      for (const line of lines) {
        const arrival = row.arrivals.find(([, each]) => about(each).includes(line));
        add(node, verdictOn(line, row, witnesses.get(keyOf(node, line)), unknown), arrival?.[0]);
      }
    else if (unknown !== undefined) add(node, { name, state: 'unknown', notes: [unknown] });
    else
      add(node, { name, state: row && statusOf(row).broken.includes(name) ? 'broken' : 'absent', notes: [] });
    yield;
  }
  for (const { alike, sinceMs, verdict } of [...groups.values()].sort((a, b) => a.sinceMs - b.sinceMs))
    yield {
      ...(yield* described(alike)),
      ...verdict,
      since: sinceMs === 0 ? undefined : new Date(sinceMs).toISOString(),
    };
}
