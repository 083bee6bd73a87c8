import { decodeConfChange } from '../../core/confchange/codec.ts';
import { isRaftCoreError } from '../../core/errors.ts';
import type { ConfState, Entry, HardState, LogIndex, Snapshot } from '../../core/types.ts';
import { UNNAMED_GROUP } from '../handshake/hello.ts';
import type { NodeParts } from '../node-parts.ts';

/** Applies a committed membership change to the core and the member directory. */
export function applyConfChange<Result>(loop: NodeParts<Result>, entry: Entry): void {
  const wasMember = loop.directory.get(loop.options.id) !== undefined;
  let confState: ConfState | undefined;
  try {
    const change = decodeConfChange(entry.data);
    confState = loop.core.applyConfChange(change);
    loop.directory.apply(change, confState);
  } catch (error) {
    // Every member rejects an invalid change in the same way, so nothing changes anywhere.
    if (!isRaftCoreError(error)) throw error;
  }
  loop.proposals.appliedOther(entry);
  loop.forwarding.appliedOther(entry);
  if (confState !== undefined) {
    loop.snapshotter.noteMembershipChange();
    membersChanged(loop, entry.index, wasMember);
  }
  loop.membership.changeApplied(entry, confState);
}

/**
 * Installs a received snapshot: first its content, then the position of the log, then the state machine. `recover`
 * completes an installation that a crash interrupted.
 */
export async function installSnapshot<Result>(
  loop: NodeParts<Result>,
  snapshot: Snapshot,
  hardState: HardState,
): Promise<void> {
  const { snapshotStore, logStore, stateMachine } = loop.options;
  const stored = loop.receiver.take(snapshot);
  const { index, term, confState, members, groupId } = stored.meta;
  // When a group is bootstrapped, this node has saved the first snapshot itself.
  const latest = snapshotStore.latest();
  const isOwn = latest?.meta.index === index && latest.manifest.sha256 === stored.manifest.sha256;
  await loop.applyWorker.untilIdle();
  await loop.snapshotter.exclusive(async () => {
    if (!isOwn) await snapshotStore.install(stored);
    await logStore.reset(index, term, hardState);
    await stateMachine.restore(snapshotStore.load(stored), stored);
  });
  if (!loop.running) return;
  loop.receiver.noteInstalled(index);
  loop.applyWorker.restored(index, term);
  const wasMember = loop.directory.get(loop.options.id) !== undefined;
  loop.directory.replace(confState, members);
  loop.proposals.coveredBySnapshot(index);
  loop.forwarding.coveredBySnapshot(index, term);
  loop.membership.coveredBySnapshot(index);
  loop.joined(groupId ?? UNNAMED_GROUP);
  if (!isOwn) loop.events.emit('snapshotInstalled', { snapshot: stored });
  membersChanged(loop, index, wasMember);
}

function membersChanged<Result>(loop: NodeParts<Result>, index: LogIndex, wasMember: boolean): void {
  loop.outbox.setMembers(loop.directory.list());
  loop.events.emit('membershipChange', { index, members: loop.directory.roles() });
  if (loop.directory.get(loop.options.id) !== undefined) return;
  loop.proposals.removedFromGroup(loop.core.basicStatus().committed);
  if (wasMember) loop.forwarding.removedFromGroup();
}
