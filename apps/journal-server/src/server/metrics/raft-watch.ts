/** Logs events of Raft, and updates the metrics. */
import type { CommandResult } from '@pact-journal/journal-state';
import type { RaftError, RaftNode, RaftStatus } from '@pact-journal/raft-core';
import type { Logger } from '../lifecycle/log.ts';
import type { ServerMetrics } from './metrics.ts';

type Leadership = Pick<RaftStatus, 'leaderId' | 'leader' | 'term'>;

export function watchRaft(
  node: RaftNode<CommandResult>,
  metrics: ServerMetrics,
  log: Logger,
  onFatal: (error: RaftError) => void,
): void {
  const noteLeader = ({ leaderId, leader, term }: Leadership): void => {
    metrics.leaderChanged();
    if (leaderId === 0) log.warn({ term }, 'lost the leader: the members elect a new one');
    else log.info({ leader_id: leaderId, address: leader?.address, term }, 'leader');
  };
  node.on('leaderChange', noteLeader);
  // The first election can end before the server has started.
  const status = node.status();
  if (status.leaderId !== 0) noteLeader(status);
  node.on('roleChange', ({ role, previous, term }) => {
    if (role === 'candidate') metrics.stoodForElection();
    log.debug({ role, previous, term }, 'role changed');
  });
  node.on('membershipChange', ({ index, members }) => {
    log.info({ index, members: members.map(({ id, role }) => ({ id, role })) }, 'membership changed');
  });
  node.on('appendDurable', (event) => {
    metrics.appendDurable(event);
  });
  node.on('proposalApplied', (event) => {
    metrics.proposalApplied(event);
  });
  node.on('snapshotSaved', (event) => {
    metrics.snapshotSaved(event);
    const { index } = event.snapshot.meta;
    log.info({ index, duration_ms: Math.round(event.durationMs) }, 'snapshot saved');
  });
  node.on('snapshotInstalled', ({ snapshot }) => {
    metrics.snapshotOf(Date.now());
    log.info({ index: snapshot.meta.index }, 'installed the snapshot of another member');
  });
  node.on('snapshotTransfer', ({ from, index, phase, error, skipsFrom }) => {
    if (skipsFrom !== undefined)
      log.warn(
        { from, index, previous_index: skipsFrom },
        'skipping to the newest snapshot, because the leader no longer has the log after the previous one: if this repeats, raise storage.retained_entries and storage.snapshot_interval_size',
      );
    if (phase === 'failed')
      log.warn({ from, index, err: error }, 'cannot copy the snapshot of another member');
    else
      log.info(
        { from, index },
        phase === 'started'
          ? 'copying the snapshot of another member'
          : 'copied the snapshot of another member',
      );
  });
  node.on('diskStalled', ({ stalledMs, transferee }) => {
    log.warn({ stalled_ms: stalledMs, transferee }, 'the disk does not respond: transferring leadership');
  });
  node.on('fatal', ({ error }) => {
    log.fatal({ err: error }, 'this member has stopped because of an error');
    onFatal(error);
  });
}
