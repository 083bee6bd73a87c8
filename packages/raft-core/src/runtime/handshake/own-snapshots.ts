/** Snapshots that a node creates without a leader, and then installs like a leader's snapshot. */
import { toLogIndex, toTerm } from '../../core/ids.ts';
import { createMessage } from '../../core/message.ts';
import { NO_NODE } from '../../core/types.ts';
import type { NodeId, Snapshot, Term } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { SnapshotMeta, StoredSnapshot } from '../interfaces.ts';
import type { NodeParts } from '../node-parts.ts';
import { isTemporary } from '../refusal.ts';
import { UnstorableError } from '../small-machine/object-graph.ts';
import { bootstrapMeta, FOUNDING } from '../storage/recovery.ts';
import { foundingMark, replacingGroup } from './hello.ts';

/** A recovery skips this many if the clock is behind. */
const SKIPPED = { indexes: 2 ** 32, terms: 2 ** 20 };
/** No group is faster, so numbers from the time of day also exceed the numbers of a recovery that was lost itself. */
const PER_SECOND = { indexes: 1_000_000, terms: 10 };
const TIME_ORIGIN_MS = Date.UTC(2025, 0);
/** Keeps indexes below 2^53 if the clock is wrong. */
const SECONDS_MAX = 2 ** 32;

/** The same data can be recovered again, and only the clock tells the two apart. So no number gets ahead of a right clock. */
function after(used: number, kind: keyof typeof SKIPPED): number {
  const now = Math.floor(Math.min((Date.now() - TIME_ORIGIN_MS) / 1000, SECONDS_MAX) * PER_SECOND[kind]);
  return now > used ? now : used + SKIPPED[kind];
}

/** Returns where a restored group begins, as the end of its id: all members must agree on it, and they agree on the id. */
const markAfter = ({ index, term }: SnapshotMeta): string =>
  `@${after(index, 'indexes')}.${after(term, 'terms')}`;

function positionIn(groupId: string): Pick<SnapshotMeta, 'index' | 'term'> | undefined {
  const mark = /^[^/]*@(\d+)\.(\d+)(?:\/|$)/u.exec(groupId);
  return mark === null ? undefined : { index: toLogIndex(Number(mark[1])), term: toTerm(Number(mark[2])) };
}

/** Saves the first snapshot of a new group. */
export function bootstrapGroup<Result>(loop: NodeParts<Result>, existingId: string | undefined): void {
  const { bootstrap, snapshotStore, newId, timeOfDayMs } = loop.options;
  const restored = snapshotStore.latest();
  const mark = restored !== undefined && bootstrap?.skipIndexes === true ? markAfter(restored.meta) : '';
  const founding = foundingMark({ isRestored: restored !== undefined, timeMs: timeOfDayMs() });
  const groupId = existingId ?? replacingGroup(newId() + founding + mark, restored?.meta.replacedGroupId);
  const meta =
    restored === undefined
      ? bootstrap && bootstrapMeta(bootstrap, groupId)
      : { ...restored.meta, ...positionIn(groupId), groupId };
  if (meta === undefined) return;
  if (loop.applyWorker.isReplaying) {
    const reason =
      'the state machine contains entries of an earlier group, but the log is empty; bring back the log and the snapshots, or empty the storage of the state machine too';
    return loop.fail(new RaftError('damaged', `starting a new group: ${reason}`));
  }
  save(loop, meta, (stored) => {
    if (stored === undefined) return loop.handshake.bootstrapFailed();
    if (existingId === undefined) loop.duplicates.noteFounded();
    if (restored?.meta.index !== meta.index) install(loop, stored);
    else loop.joined(groupId);
  });
}

/** See `HandshakeHost.copyFirstSnapshot`. Stopping the transport ends the transfer. */
export function copyFirstSnapshot<Result>(loop: NodeParts<Result>, from: NodeId): void {
  const { transport, snapshotStore } = loop.options;
  const { signal } = new AbortController();
  loop.appendWorker.enqueueJob(async () => {
    try {
      const { stored, source } = await transport.fetchSnapshot(from, FOUNDING.index, FOUNDING.term, signal);
      await snapshotStore.receive(stored, source, signal);
      loop.call(() => install(loop, stored));
    } catch (error) {
      loop.events.emit('snapshotTransfer', { from, index: FOUNDING.index, phase: 'failed', error });
      loop.call(() => loop.handshake.copyFailed());
    }
  });
}

/** See `HandshakeHost.skipLostEntries`. Programs keep indexes and terms as fencing tokens, so none may be used twice. */
export function skipLostEntries<Result>(
  loop: NodeParts<Result>,
  highestTerm: Term,
  onEnd: (isDone: boolean) => void,
): void {
  const point = loop.snapshotter.point();
  const last = loop.core.lastEntry();
  if (point.index < last.index) {
    // The lost members may have committed these entries. A snapshot that the log contains only moves the commit index.
    offer(loop, { ...point, ...last }, highestTerm);
    return onEnd(false);
  }
  const index = toLogIndex(after(last.index, 'indexes'));
  save(loop, { ...point, index, term: toTerm(after(highestTerm, 'terms')) }, (stored) => {
    if (stored !== undefined) install(loop, stored);
    onEnd(stored !== undefined);
  });
}

/** Calls back in a turn of the loop, with undefined if the disk is full. */
function save<Result>(
  loop: NodeParts<Result>,
  meta: SnapshotMeta,
  onEnd: (stored: StoredSnapshot | undefined) => void,
): void {
  loop.appendWorker.enqueueJob(async () => {
    const stored = await loop.snapshotter.saveAs(meta).catch((error: unknown) => {
      // No command can remove an unstorable value before this snapshot exists, so a retry would not help.
      if (!isTemporary(error) || error instanceof UnstorableError) throw error;
      return undefined;
    });
    loop.call(() => onEnd(stored));
  });
}

function install<Result>(loop: NodeParts<Result>, stored: StoredSnapshot): void {
  loop.receiver.adopt(stored);
  offer(loop, stored.meta, stored.meta.term);
}

function offer<Result>(
  loop: NodeParts<Result>,
  { index, term, confState }: Snapshot['metadata'],
  inTerm: Term,
): void {
  const snapshot = { metadata: { index, term, confState }, data: new Uint8Array(0) };
  loop.core.step(
    createMessage({ type: 'MsgSnap', to: loop.options.id, from: NO_NODE, term: inTerm, snapshot }),
  );
}
