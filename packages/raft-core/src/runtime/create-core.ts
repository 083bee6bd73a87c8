import type { Random } from '../core/random.ts';
import { RawNode } from '../core/rawnode.ts';
import type { ResolvedNodeOptions } from './options.ts';
import type { Recovered } from './storage/recovery.ts';
import { StorageView, type StorageViewHooks } from './storage/storage-view.ts';

/** Creates the core with pre-vote, check-quorum, asynchronous writes and safeguards. */
export function createCore<Result>(
  options: ResolvedNodeOptions<Result>,
  recovered: Recovered,
  random: Random,
  hooks: StorageViewHooks,
): RawNode {
  return new RawNode({
    id: options.id,
    storage: new StorageView(
      options.logStore,
      options.snapshotStore,
      recovered.hardState,
      recovered.confState,
      hooks,
    ),
    random,
    applied: recovered.applied.index,
    electionTick: options.electionTicks,
    heartbeatTick: options.heartbeatTicks,
    asyncStorageWrites: true,
    maxSizePerMsgBytes: options.messageMaxBytes,
    maxCommittedSizePerReadyBytes: options.applyMaxBytes,
    maxUncommittedEntriesSizeBytes: options.pendingProposalsMaxBytes,
    maxInflightMessages: options.inflightMaxMessages,
    maxInflightBytes: options.inflightMaxBytes,
    checkQuorum: true,
    preVote: true,
    readOnlyOption: options.readOnlyOption,
    // A forwarded proposal has no position, so its outcome would stay unknown.
    disableProposalForwarding: true,
    stepDownOnRemoval: true,
    safeguards: true,
    ...(options.onCoreEvent === undefined ? {} : { onEvent: options.onCoreEvent }),
  });
}
