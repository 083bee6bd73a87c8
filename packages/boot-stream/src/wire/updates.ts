import {
  withMountTexts,
  changesConfiguration,
  ENTRY_SIZE_BYTES_MAX,
  isNodeList,
  nodesIn,
} from '@pact-journal/journal-state';
import { inherits } from '@pact-journal/journal-state/internal/config';
import { stepIn } from '@pact-journal/journal-state/internal/rollouts';
import type {
  ConfigEntry,
  EntryScope,
  JournalView,
  StateDelta,
  EntryWrites,
} from '@pact-journal/journal-state';
import { stream, timestampToWire } from '@pact-journal/journal-proto';
import { framed } from '@pact-journal/rpc-server';
import { blacklistAt, blacklistedVCluster } from './blacklist.ts';

/** The field of ConfigUpdate that contains an entry. */
export type UpdateKind = 'vcluster_change' | 'node_change' | 'policy_change' | 'blacklist_change';

/** The names of the fields in the generated message. */
const CASES = {
  vcluster_change: 'vclusterChange',
  node_change: 'nodeChange',
  policy_change: 'policyChange',
  blacklist_change: 'blacklistChange',
} as const satisfies Record<UpdateKind, string>;

/**
 * - `policy_change`: a PolicyUpdate of a virtual cluster. Contains the new policy.
 * - `blacklist_change`: a pattern was added to the drift blacklist, or removed. Contains all patterns.
 * - `node_change`: any other entry of a node. Contains the entry.
 * - `vcluster_change`: any other entry of a virtual cluster or the global scope. Contains the entry.
 */
function updateKind(entry: ConfigEntry): UpdateKind {
  if (entry.entry_type === 'PolicyUpdate' && vclusterOf(entry.scope) !== undefined) return 'policy_change';
  if (blacklistedVCluster(entry) !== undefined) return 'blacklist_change';
  return nodesIn(entry.scope).length > 0 ? 'node_change' : 'vcluster_change';
}

export function vclusterOf(scope: EntryScope): string | undefined {
  return typeof scope === 'object' && 'VCluster' in scope ? scope.VCluster : undefined;
}

function payloadOf(entry: ConfigEntry, kind: UpdateKind, view: JournalView): object {
  // A PolicyUpdate that was not appended by SetPolicy contains no policy. The update then contains the present one.
  if (kind === 'policy_change') return entry.policy ?? view.policy(vclusterOf(entry.scope) ?? '');
  if (kind === 'blacklist_change') return blacklistAt(blacklistedVCluster(entry) ?? '', entry.sequence, view);
  const state_delta = hasValues(entry) ? entry.state_delta : effectOf(entry, view);
  return { ...entry, state_delta: state_delta === null ? null : withMountTexts(state_delta) };
}

/** Returns false if the delta of the entry does not contain the new values. */
function hasValues({ assignment, entry_type, state_delta }: ConfigEntry): boolean {
  if (!changesConfiguration(entry_type)) return true;
  if (assignment !== undefined || entry_type === 'Rollback' || state_delta === null) return false;
  if (state_delta.network.some(({ value }) => inherits(value))) return false;
  return !Object.values(state_delta).some((items) => items.some(({ action }) => action === 'Unset'));
}

/**
 * Returns what changes in the scope of the entry. Returns null if the delta exceeds the size of a message. The node must then
 * boot again.
 */
function effectOf({ scope, sequence }: ConfigEntry, view: JournalView): StateDelta | null {
  const delta = view.effectOf(sequence, nodesIn(scope)[0]);
  return Buffer.byteLength(JSON.stringify(delta)) > ENTRY_SIZE_BYTES_MAX ? null : delta;
}

/** Returns the update for an entry whose delta is its effect already. It omits a delta or a change that exceeds the size of a message. */
export function effectFrame(entry: ConfigEntry, written?: EntryWrites): Buffer {
  const { change, ...rest } = entry;
  const delta = entry.state_delta && withMountTexts(entry.state_delta);
  const fits = Buffer.byteLength(JSON.stringify(change ?? delta)) <= ENTRY_SIZE_BYTES_MAX;
  return frameOf(
    entry,
    updateKind(entry),
    fits ? { ...entry, state_delta: delta } : { ...rest, state_delta: null },
    written,
  );
}

/** Returns a ConfigUpdate with its gRPC prefix, in one piece. It has the sequence and the hash of `position`. */
export function updateFrame(
  entry: ConfigEntry,
  view: JournalView,
  position: Partial<Pick<ConfigEntry, 'sequence' | 'hash'>> = {},
): Buffer {
  const kind = updateKind(entry);
  return frameOf({ ...entry, ...position }, kind, payloadOf(entry, kind, view));
}

/** Returns the message for a subscriber without a node. */
export function watcherFrame(
  entry: ConfigEntry,
  view: JournalView,
  written: EntryWrites | undefined,
): Buffer {
  // The configuration before and after a move belongs to two virtual clusters, so only the node gets it.
  if (nodesIn(entry.scope).length > 0) return frameOf(entry, 'node_change', entry, written);
  const shown = entry.scope === 'Global' ? stepIn(entry, 'Global') : entry;
  const kind = updateKind(shown);
  return frameOf(shown, kind, payloadOf(shown, kind, view), written);
}

/** Adds `written` to the JSON of an entry. Its lists are left out if they exceed the size of a message. */
function withWritten(entry: object, written: EntryWrites): Buffer {
  const whole = Buffer.from(JSON.stringify({ ...entry, written }));
  if (whole.length <= ENTRY_SIZE_BYTES_MAX) return whole;
  const incomplete: EntryWrites = {
    groups: [],
    incomplete: true,
    moves: [],
    previous: written.previous,
    values: [],
  };
  return Buffer.from(JSON.stringify({ ...entry, written: incomplete }));
}

function frameOf(entry: ConfigEntry, kind: UpdateKind, payload: object, written?: EntryWrites): Buffer {
  const isEntry = kind === 'node_change' || kind === 'vcluster_change';
  const value =
    isEntry && written !== undefined ? withWritten(payload, written) : Buffer.from(JSON.stringify(payload));
  const { sequence, hash } = entry;
  const timestamp = timestampToWire(entry.timestamp);
  const update = { $case: CASES[kind], value };
  return framed(stream.ConfigUpdate.encode({ sequence, timestamp, update, hash }).finish());
}

/**
 * Keeps the encoded messages of recent updates, so that all subscribers share them. Their total size is limited, and
 * the oldest are removed first.
 */
export class UpdateFrames {
  readonly #frames = new Map<number, Buffer>();
  readonly #sizeBytesMax: number;
  #sizeBytes = 0;

  constructor(sizeBytesMax = 16 * 1024 * 1024) {
    this.#sizeBytesMax = sizeBytesMax;
  }

  /**
   * Returns the message for the subscriber of a node. If the entry has several nodes, the message names only this
   * one, because nodes do not know such entries.
   */
  of(entry: ConfigEntry, view: JournalView, nodeId: string): Buffer {
    return isNodeList(entry.scope)
      ? updateFrame({ ...stepIn(entry, { Node: nodeId }), scope: { Node: nodeId } }, view)
      : this.#shared(entry, view);
  }

  /** Returns the size of the message in bytes. For several nodes, this is the size for the first one. */
  sizeOf(entry: ConfigEntry, view: JournalView): number {
    const { change, scope } = entry;
    // Each subscriber has another message, or none.
    if (change !== undefined) return 0;
    const one = isNodeList(scope) ? { ...entry, scope: { Node: scope.Nodes[0] ?? '' } } : entry;
    return this.#shared(one, view).length;
  }

  #shared(entry: ConfigEntry, view: JournalView): Buffer {
    const known = this.#frames.get(entry.sequence);
    if (known !== undefined) return known;
    const frame = updateFrame(entry.scope === 'Global' ? stepIn(entry, 'Global') : entry, view);
    this.#frames.set(entry.sequence, frame);
    this.#sizeBytes += frame.length;
    for (const [sequence, oldest] of this.#frames) {
      if (this.#sizeBytes <= this.#sizeBytesMax) break;
      this.#frames.delete(sequence);
      this.#sizeBytes -= oldest.length;
    }
    return frame;
  }
}
