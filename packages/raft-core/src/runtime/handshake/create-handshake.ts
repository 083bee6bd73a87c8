import { NO_NODE } from '../../core/types.ts';
import type { NodeParts } from '../node-parts.ts';
import type { Recovered } from '../storage/recovery.ts';
import { isTemporary } from '../refusal.ts';
import { MemberHandshake } from './member-handshake.ts';
import { findNextVoters } from './next-voters.ts';
import { bootstrapGroup, copyFirstSnapshot, skipLostEntries } from './own-snapshots.ts';
import { memberAddressChanged, ownAddressChange, ownMember } from './address-changes.ts';

/** Creates the handshake of a node. */
export function createHandshake<Result>(loop: NodeParts<Result>, recovered: Recovered): MemberHandshake {
  const { id, electionTicks, bootstrap, transport, newId } = loop.options;
  const handshake: MemberHandshake = new MemberHandshake(
    {
      id,
      electionTicks,
      duplicates: loop.duplicates,
      founders: (bootstrap?.members ?? []).map((member) => member.id).sort((a, b) => a - b),
      allowIncomplete: bootstrap?.allowIncomplete ?? false,
      mayFound: bootstrap?.mayFound,
      vetoes: bootstrap?.vetoes,
      run: newId(),
      localReport: () => {
        const last = loop.core.lastEntry();
        const { ageMs, verdict } = loop.duplicates;
        return {
          ...verdict,
          ...(Number.isFinite(ageMs) ? { groupAgeMs: Math.floor(ageMs) } : {}),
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
      ownGroup: () => ({ groupId: loop.groupId, confState: loop.directory.confState }),
      nextVoters: () =>
        findNextVoters(loop.options.logStore, loop.applyWorker.appliedIndex, loop.directory.confState.voters),
      conflictsWithCommitted: (entry) => loop.core.conflictsWithCommitted(entry),
      acknowledgedBy: (peer) => loop.core.acknowledgedBy(peer),
      send: (to, message) => transport.send(to, [message]),
      ownAddressChange: () => ownAddressChange(loop),
      ownMember: () => ownMember(loop),
      memberAddressChanged: (member) => memberAddressChanged(loop, member),
      learned: (members) => loop.outbox.learned(members, loop.directory.list()),
      hasLeader: () => {
        const { leaderId } = loop.leadership;
        return leaderId !== NO_NODE && loop.peers.stillLeads(leaderId, loop.core.basicStatus().term);
      },
      isLeader: () => loop.leadership.role === 'leader',
      reportDataLoss: (term, last, forSure) => loop.core.reportDataLoss(term, last, forSure),
      dismissDataLoss: () => loop.core.dismissDataLoss(),
      reportMemberDataLoss: (peer, last) => loop.core.reportMemberDataLoss(peer, last.index),
      bootstrap: (groupId) => bootstrapGroup(loop, groupId),
      initial: recovered.initial,
      copyFirstSnapshot: (from) => copyFirstSnapshot(loop, from),
      skipLostEntries: (highestTerm, onEnd) => skipLostEntries(loop, highestTerm, onEnd),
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
