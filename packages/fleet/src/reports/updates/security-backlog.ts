/** Counts the nodes by the state of their security updates, and finds the one that has gone longest without an update. */
import { asSecurityUpdate, type UpdateGroup } from '@pact-journal/boot-files/internal/protocol';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { LRUCache } from 'lru-cache';
import { statusOf, updateIn } from './inventory.ts';
import { linesIn, nameIn, type PackageLines } from './package-lines.ts';
import { isFresh, stateOfNode, type AskedNode } from './update-states.ts';
import type { InventoryRow } from './version-history.ts';

export interface SecurityBacklog {
  readonly nodes: Readonly<Record<UpdateGroup['state'], number>>;
  /** The longest time since the last update, among the nodes that lack a security update or whose check fails. */
  readonly unpatchedMs: number;
}

const LACKING: readonly UpdateGroup['state'][] = ['broken', 'pending', 'needs-reboot', 'needs-restart'];

/** Equal nodes share their lists. */
const arrivedUpdates = new LRUCache<string, boolean>({ max: 1_000 });
const patchTimes = new WeakMap<InventoryRow, number>();
const samples = new WeakMap<PackageLines, UpdateGroup['pending']>();

/** Returns true if one of these versions has replaced an outdated one. A new package does not count. */
function hasUpdate(arrived: PackageLines, outdated: PackageLines): boolean {
  const key = arrived.id + outdated.id;
  const found =
    arrivedUpdates.get(key) ??
    arrived.parts.some((part, at) => {
      const lines = new Set(linesIn(part));
      const names = new Set(Array.from(lines, nameIn));
      return linesIn(outdated.parts[at]).some((line) => !lines.has(line) && names.has(nameIn(line)));
    });
  arrivedUpdates.set(key, found);
  return found;
}

/** Returns the time of the node's last update, or else of its first report. Reports do not say when a fix was published. */
function patchedAt(row: InventoryRow): number {
  const atMs =
    patchTimes.get(row) ??
    row.arrivals.findLast(([, lines], at) => at === 0 || hasUpdate(lines, row.outdated))?.[0] ??
    Infinity;
  patchTimes.set(row, atMs);
  return atMs;
}

/** Returns the one security update that decides the node's state, if it has any. */
function decisiveUpdate(pending: PackageLines): UpdateGroup['pending'] {
  const known = samples.get(pending);
  if (known !== undefined) return known;
  const all = pending.parts
    .flatMap(linesIn)
    .map(updateIn)
    .filter(({ security }) => security)
    .map(asSecurityUpdate);
  const sample = [...all.filter(({ held_by }) => held_by === undefined), ...all].slice(0, 1);
  samples.set(pending, sample);
  return sample;
}

export function* securityBacklog(asked: readonly AskedNode[], nowMs: number): Steps<SecurityBacklog> {
  const nodes = {
    unknown: 0,
    broken: 0,
    pending: 0,
    'needs-reboot': 0,
    'needs-restart': 0,
    held: 0,
    patched: 0,
  };
  let unpatchedMs = 0;
  for (const node of asked) {
    const { row } = node;
    const state = stateOfNode(node, row ? decisiveUpdate(row.pending) : [], true, nowMs);
    nodes[state] += 1;
    if (row && (LACKING.includes(state) || (isFresh(row, nowMs) && statusOf(row).unknown !== undefined)))
      unpatchedMs = Math.max(unpatchedMs, nowMs - patchedAt(row));
    yield;
  }
  return { nodes, unpatchedMs };
}
