import { createMessage } from '../../core/message.ts';
import { NO_NODE } from '../../core/types.ts';
import type { NodeId } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { NodeParts } from '../node-parts.ts';
import { bootstrapMeta } from '../storage/recovery.ts';
import type { Recovered } from '../storage/recovery.ts';
import { isTemporary } from '../refusal.ts';
import { MemberHandshake } from './member-handshake.ts';
import { replacingGroup } from './hello.ts';
import { memberAddressChanged, ownAddressChange, ownMember } from './address-changes.ts';

/** Creates the handshake of a node. */
export function createHandshake<Result>(loop: NodeParts<Result>, recovered: Recovered): MemberHandshake {
  const { id, electionTicks, bootstrap, transport, newId } = loop.options;
  const predatesHello = (peer: NodeId): boolean => transport.stats(peer)?.predatesHello === true;
  const handshake: MemberHandshake = new MemberHandshake(
    {
      id,
      electionTicks,
      founders: (bootstrap?.members ?? []).map((member) => member.id).sort((a, b) => a - b),
      allowIncomplete: bootstrap?.allowIncomplete ?? false,
      run: newId(),
      localReport: () => {
        const last = loop.core.lastEntry();
        return {
          groupId: loop.groupId,
          term: loop.core.basicStatus().term,
          last,
          committed: loop.core.committedEntry(),
          required: loop.core.requiredEntry() ?? last,
          appliedIndex: loop.applyWorker.appliedIndex,
          confState: loop.directory.confState,
          members: loop.directory.list(),
        };
      },
      conflictsWithCommitted: (entry) => loop.core.conflictsWithCommitted(entry),
      acknowledgedBy: (peer) => loop.core.acknowledgedBy(peer),
      predatesHello,
      send: (to, message) => {
        if (!predatesHello(to)) transport.send(to, [message]);
      },
      ownAddressChange: () => ownAddressChange(loop),
      ownMember: () => ownMember(loop),
      memberAddressChanged: (member) => memberAddressChanged(loop, member),
      learned: (members) => loop.outbox.learned(members, loop.directory.list()),
      hasLeader: () => {
        const { leaderId } = loop.leadership;
        return leaderId !== NO_NODE && loop.peers.responds(leaderId);
      },
      isLeader: () => loop.leadership.role === 'leader',
      reportDataLoss: (term, last, forSure) => loop.core.reportDataLoss(term, last, forSure),
      dismissDataLoss: () => loop.core.dismissDataLoss(),
      reportMemberDataLoss: (peer, last) => loop.core.reportMemberDataLoss(peer, last.index),
      bootstrap: (groupId) => bootstrapGroup(loop, groupId),
      replaced: (by) => {
        // No snapshot is possible yet. As with a full disk, the other members report it again after a restart.
        if (loop.applyWorker.isReplaying) return;
        const meta = { ...loop.snapshotter.point(), replacedBy: by };
        loop.appendWorker.enqueueJob(async () => {
          await loop.snapshotter.saveAs(meta).catch((error: unknown) => {
            if (!isTemporary(error)) throw error;
          });
        });
      },
      changed: () => loop.events.emit('participationChange', handshake.participation),
    },
    recovered.hasLostData,
    recovered.replacedBy,
  );
  return handshake;
}

/** Saves the first snapshot of a new group. An empty node then installs it like a leader's snapshot. */
function bootstrapGroup<Result>(loop: NodeParts<Result>, existingId: string | undefined): void {
  const { bootstrap, snapshotStore, id, newId } = loop.options;
  const restored = snapshotStore.latest();
  const groupId = existingId ?? replacingGroup(newId(), restored?.meta.replacedGroupId);
  const meta =
    restored === undefined ? bootstrap && bootstrapMeta(bootstrap, groupId) : { ...restored.meta, groupId };
  if (meta === undefined) return;
  if (loop.applyWorker.isReplaying) {
    const reason =
      'the state machine contains entries of an earlier group, but the log is empty; bring back the log and the snapshots, or empty the storage of the state machine too';
    return loop.fail(new RaftError('damaged', `starting a new group: ${reason}`));
  }
  loop.appendWorker.enqueueJob(async () => {
    const stored = await loop.snapshotter.saveAs(meta).catch((error: unknown) => {
      if (!isTemporary(error)) throw error;
      return undefined;
    });
    if (stored === undefined) return loop.call(() => loop.handshake.bootstrapFailed());
    loop.call(() => {
      if (restored !== undefined) {
        loop.joined(groupId);
        return;
      }
      loop.receiver.adopt(stored);
      const { index, term, confState } = meta;
      const snapshot = { metadata: { index, term, confState }, data: new Uint8Array(0) };
      loop.core.step(createMessage({ type: 'MsgSnap', to: id, from: NO_NODE, term, snapshot }));
    });
  });
}
