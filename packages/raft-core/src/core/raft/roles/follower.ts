import { minIndex, NO_TERM } from '../../ids.ts';
import { newMessage } from '../../message.ts';
import type { Message } from '../../types.ts';
import { NO_NODE } from '../../types.ts';
import { startElection } from '../election.ts';
import { dropped } from '../proposals.ts';
import type { Raft } from '../raft.ts';
import { handleSnapshot } from '../snapshots.ts';

/** Handles a message of the current term as follower or learner. */
export function stepFollower(raft: Raft, message: Message): void {
  switch (message.type) {
    case 'MsgProp':
      if (raft.leader === NO_NODE) throw dropped(raft, 'noLeader', NO_NODE);
      if (raft.config.disableProposalForwarding) throw dropped(raft, 'forwardingDisabled', raft.leader);
      if (message.entries.length === 0) throw dropped(raft, 'emptyProposal', NO_NODE);
      forward(raft, message);
      return;
    case 'MsgApp':
      followLeader(raft, message);
      handleAppend(raft, message);
      return;
    case 'MsgHeartbeat':
      followLeader(raft, message);
      handleHeartbeat(raft, message);
      return;
    case 'MsgSnap':
      followLeader(raft, message);
      handleSnapshot(raft, message);
      return;
    case 'MsgTransferLeader':
      if (raft.leader === NO_NODE) {
        raft.onEvent?.({
          type: 'transfer',
          node: raft.id,
          term: raft.term,
          target: message.from,
          step: 'noLeader',
        });
        return;
      }
      forward(raft, message);
      return;
    case 'MsgForgetLeader':
      forgetLeader(raft);
      return;
    case 'MsgTimeoutNow':
      raft.onEvent?.({
        type: 'timeoutNowReceived',
        node: raft.id,
        term: raft.term,
        from: message.from,
        ignored: false,
        role: raft.role,
      });
      startElection(raft, 'transfer');
      return;
    case 'MsgReadIndex':
      if (raft.leader === NO_NODE) {
        raft.onEvent?.({ type: 'readDropped', node: raft.id, term: raft.term });
        return;
      }
      forward(raft, message);
      return;
    case 'MsgReadIndexResp': {
      const [request] = message.entries;
      if (request === undefined || message.entries.length !== 1) {
        raft.onEvent?.({
          type: 'readResponseMalformed',
          node: raft.id,
          from: message.from,
          entries: message.entries.length,
        });
        return;
      }
      raft.readStates.push({ index: message.index, requestContext: request.data });
      return;
    }
    default:
  }
}

/** Appends the leader's entries, or reports where the logs may match (paper, 5.3). */
export function handleAppend(raft: Raft, message: Message): void {
  const { log } = raft;
  const response = newMessage('MsgAppResp');
  response.to = message.from;
  if (message.index < log.committed) {
    // The message is old. All committed entries match the leader's log.
    response.index = log.committed;
    raft.send(response);
    return;
  }
  const lastNew = log.maybeAppend(message.logTerm, message.index, message.entries, message.commit);
  if (lastNew !== undefined) {
    response.index = lastNew;
    raft.send(response);
    return;
  }
  raft.onEvent?.({
    type: 'appendRejected',
    node: raft.id,
    from: message.from,
    ownTerm: log.termOrZero(message.index),
    prev: { term: message.logTerm, index: message.index },
  });
  // The leader's earlier entries have at most the term of `prev`, so entries with a later term cannot match. Skipping
  // them saves a round trip per entry.
  const hint = log.findConflictByTerm(minIndex(message.index, log.lastIndex()), message.logTerm);
  response.index = message.index;
  response.reject = true;
  response.rejectHint = hint.index;
  response.logTerm = hint.term;
  raft.send(response);
}

/** Updates the commit index and responds. The response returns the context, which may confirm a read. */
export function handleHeartbeat(raft: Raft, message: Message): void {
  raft.log.commitTo(message.commit);
  const response = newMessage('MsgHeartbeatResp');
  response.to = message.from;
  response.context = message.context;
  raft.send(response);
}

function followLeader(raft: Raft, message: Message): void {
  raft.electionElapsed = 0;
  raft.leader = message.from;
}

function forward(raft: Raft, message: Message): void {
  const copy = newMessage(message.type);
  Object.assign(copy, message);
  copy.to = raft.leader;
  // A forwarded transfer request has the term of its sender; `send` sets this node's term.
  if (copy.type === 'MsgTransferLeader') copy.term = NO_TERM;
  raft.send(copy);
}

function forgetLeader(raft: Raft): void {
  if (raft.config.readOnlyOption === 'leaseBased') {
    // The leader's lease depends on this node.
    raft.onEvent?.({ type: 'forgetLeaderRefused', node: raft.id });
    return;
  }
  if (raft.leader === NO_NODE) return;
  raft.onEvent?.({ type: 'leaderForgotten', node: raft.id, leader: raft.leader, term: raft.term });
  raft.leader = NO_NODE;
}
