import { toLogIndex, toTerm } from '../../core/ids.ts';
import { NO_NODE } from '../../core/types.ts';
import type { ConfState, NodeId, HardState, LogIndex, Term } from '../../core/types.ts';
import { readInitialState } from '../comparison/initial-states.ts';
import type { InitialState } from '../comparison/initial-states.ts';
import { RaftError } from '../errors.ts';
import type { LogStore, LogStoreState, Member, SnapshotMeta, StoredSnapshot } from '../interfaces.ts';
import { reaches, UNNAMED_GROUP } from '../handshake/hello.ts';
import type { Bootstrap, ResolvedNodeOptions } from '../options.ts';
import { UnstorableError } from '../small-machine/object-graph.ts';
import { checkSnapshot } from './machine-snapshot.ts';
import { canResume, readIndexOnDisk } from './resume.ts';

/** The state that a node starts with. */
export interface Recovered {
  readonly hardState: HardState;
  /** From the snapshot. The node applies the log after it. */
  readonly confState: ConfState;
  readonly members: readonly Member[];
  /** The position of the snapshot. */
  readonly applied: { readonly index: LogIndex; readonly term: Term };
  /** The last entry that the state machine contains from its own storage, or 0. */
  readonly indexOnDisk: LogIndex;
  /** Empty if the node belongs to no group yet. */
  readonly groupId: string;
  /** True if the log lacks entries that this node may have acknowledged, according to the other members. */
  readonly hasLostData: boolean;
  /** See `SnapshotMeta.replacedBy`. */
  readonly replacedBy: readonly NodeId[];
  /** See `SnapshotMeta.duplicateOf`. */
  readonly duplicateOf: readonly NodeId[];
  /** The data that this node brings into a new group. Undefined if it has entries. */
  readonly initial?: InitialState;
}

const NO_MEMBERS: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};
/** All initial members start with the same snapshot at this position. */
export const FOUNDING = { index: toLogIndex(1), term: toTerm(1) };

/** Returns the metadata of a new group's first snapshot. It is the same on all initial members. */
export function bootstrapMeta({ members, learners = [] }: Bootstrap, groupId: string): SnapshotMeta {
  const sorted = [...members].sort((a, b) => a.id - b.id);
  const voters = sorted.map(({ id }) => id).filter((id) => !learners.includes(id));
  const confState = { ...NO_MEMBERS, voters, learners: [...learners].sort((a, b) => a - b) };
  return { ...FOUNDING, confState, members: sorted, groupId };
}

/**
 * Opens both stores and makes them consistent:
 *
 * | log                                | newest snapshot | cause                                 | action                  |
 * | ---------------------------------- | --------------- | ------------------------------------- | ----------------------- |
 * | empty                              | none            | a new node                            | ask the other members   |
 * | empty, compacted at 0              | at n            | a crash during bootstrap or install   | reset the log to n      |
 * | ends before n, or differs at n     | at n            | a crash during install                | reset the log to n      |
 * | has n, with the snapshot's term    | at n            | a normal restart                      | none                    |
 * | compacted beyond n, or at all      | at n, or none   | a snapshot was lost                   | fail with `damaged`     |
 * | commit index beyond the end        | any             | entries were lost                     | fail with `damaged`     |
 */
export async function recover<Result>(options: ResolvedNodeOptions<Result>): Promise<Recovered> {
  const recovered = await openStores(options);
  const { bootstrap, logStore, stateMachine } = options;
  const hasEntries = Math.max(logStore.lastIndex(), recovered.indexOnDisk) > FOUNDING.index;
  const asksOthers = !hasEntries && (bootstrap?.members.length ?? 0) > 1;
  try {
    // The machine of a node that joins may have no state before its first restore.
    if (hasEntries || bootstrap !== undefined) await checkSnapshot(stateMachine, !hasEntries);
    return asksOthers ? { ...recovered, initial: await readInitialState(stateMachine) } : recovered;
  } catch (error) {
    // If the others already have a group, its snapshot replaces this state. Otherwise, founding one fails with the same error.
    if (asksOthers && error instanceof UnstorableError) return recovered;
    throw error;
  }
}

async function openStores<Result>(options: ResolvedNodeOptions<Result>): Promise<Recovered> {
  const log = await options.logStore.open();
  const snapshot = await options.snapshotStore.open();
  if (snapshot === undefined) {
    if (log.compactedIndex > 0) {
      throw damaged(
        `the log was compacted up to ${log.compactedIndex} but there is no snapshot; restore one, or empty both stores: then the other members give this node its data`,
      );
    }
    checkCommit(log.hardState, log.lastIndex);
    return { ...NOTHING, hardState: log.hardState, indexOnDisk: await readIndexOnDisk(options.stateMachine) };
  }
  if (snapshot.meta.index < log.compactedIndex) {
    throw damaged(
      `the log was compacted up to ${log.compactedIndex} but the newest usable snapshot is at ${snapshot.meta.index}; restore the missing one, or empty both stores: then the other members give this node its data`,
    );
  }
  const hardState = await align(options, log, snapshot.meta);
  const indexOnDisk = await restore(options, snapshot);
  return { ...startFrom(options.logStore, snapshot.meta, hardState), indexOnDisk };
}

const NOTHING = {
  confState: NO_MEMBERS,
  members: [],
  applied: { index: toLogIndex(0), term: toTerm(0) },
  groupId: '',
  hasLostData: false,
  replacedBy: [],
  duplicateOf: [],
};

/** Resets the log to the snapshot's position if a crash interrupted an installation. */
async function align<Result>(
  options: ResolvedNodeOptions<Result>,
  log: LogStoreState,
  meta: SnapshotMeta,
): Promise<HardState> {
  const { hardState } = log;
  const follows = meta.index <= log.lastIndex && options.logStore.term(meta.index) === meta.term;
  if (follows) {
    checkCommit(hardState, log.lastIndex);
    return { ...hardState, commit: max(hardState.commit, meta.index) };
  }
  // This node cannot have voted in the snapshot's term, because the vote would be durable.
  const raised = hardState.term < meta.term;
  const aligned: HardState = {
    term: raised ? meta.term : hardState.term,
    vote: raised ? NO_NODE : hardState.vote,
    commit: meta.index,
    ...(hardState.required === undefined ? {} : { required: hardState.required }),
  };
  await options.logStore.reset(meta.index, meta.term, aligned);
  return aligned;
}

/** Restores the snapshot and returns 0, or returns the index from which the state machine continues without it. */
async function restore<Result>(
  options: ResolvedNodeOptions<Result>,
  snapshot: StoredSnapshot,
): Promise<LogIndex> {
  const { stateMachine, logStore, snapshotStore } = options;
  const index = await readIndexOnDisk(stateMachine);
  if (canResume(logStore, snapshot.meta, index)) {
    await stateMachine.skipRestore?.(snapshotStore.load(snapshot));
    return index;
  }
  await stateMachine.restore(snapshotStore.load(snapshot), snapshot);
  return toLogIndex(0);
}

function startFrom(
  logStore: LogStore,
  meta: SnapshotMeta,
  hardState: HardState,
): Omit<Recovered, 'indexOnDisk'> {
  const { required } = hardState;
  const index = logStore.lastIndex();
  return {
    groupId: meta.groupId ?? UNNAMED_GROUP,
    hasLostData: required !== undefined && !reaches({ index, term: logStore.term(index) }, required),
    replacedBy: meta.replacedBy ?? [],
    duplicateOf: meta.duplicateOf ?? [],
    hardState,
    confState: meta.confState,
    members: meta.members,
    applied: { index: meta.index, term: meta.term },
  };
}

function checkCommit(hardState: HardState, lastIndex: LogIndex): void {
  if (hardState.commit > lastIndex) {
    throw damaged(
      `the commit index is ${hardState.commit} but the log ends at ${lastIndex}: committed entries were lost; empty both stores, and the other members give this node its data`,
    );
  }
}

function max(a: LogIndex, b: LogIndex): LogIndex {
  return a > b ? a : b;
}

function damaged(what: string): RaftError {
  return new RaftError('damaged', `starting: ${what}`);
}
