/** A change of the source code. `find` must occur exactly once in the file. */
export interface Patch {
  /** Relative to `src/`. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** A deliberate bug. */
export interface Mutant extends Patch {
  readonly name: string;
  /** Describes the bug. */
  readonly bug: string;
  /** A second change that the bug needs. */
  readonly also?: Patch;
  /** The first seed to test, for bugs that few seeds find. 1 by default. */
  readonly firstSeed?: number;
}

/** Bugs that other consensus libraries have had. The simulator must find each of them. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: 'vote-before-sync',
    bug: 'a node sends its vote before it is durable',
    file: 'core/raft/raft.ts',
    find: 'this.messagesAfterAppend.push(message);',
    replace:
      "(message.type === 'MsgVoteResp' && message.to !== this.id ? this.messages : this.messagesAfterAppend).push(message);",
  },
  {
    name: 'vote-twice',
    bug: 'a node votes for several candidates in one term',
    file: 'core/raft/election.ts',
    find: '    raft.vote === from ||\n',
    replace: '    raft.vote !== from ||\n',
  },
  {
    name: 'lead-before-own-vote',
    bug: 'a candidate becomes leader before its term and vote are durable, so it can lead the same term twice',
    file: 'runtime/node-loop.ts',
    find: "const held = ready.messages.filter(({ type }) => type === 'MsgVote');",
    replace: 'const held: Message[] = [];',
  },
  {
    name: 'ack-before-sync',
    bug: 'a follower acknowledges entries before they are durable',
    file: 'core/raft/raft.ts',
    find: 'this.messagesAfterAppend.push(message);',
    replace:
      "(message.type === 'MsgAppResp' && message.to !== this.id ? this.messages : this.messagesAfterAppend).push(message);",
  },
  {
    name: 'leader-counts-itself',
    bug: 'a leader counts its own entries before they are durable',
    file: 'core/raft/replication.ts',
    find: '  raft.log.append(entries);\n',
    replace: '  raft.log.append(entries);\n  raft.tracker.get(raft.id)?.maybeUpdate(index);\n',
  },
  {
    name: 'stale-write-answer',
    bug: 'the response to an old write marks a newer entry at the same index as durable (ABA problem)',
    firstSeed: 1660,
    file: 'core/raft/step.ts',
    find: '    // A snapshot contains only committed entries, so the term does not matter.\n',
    replace:
      '    if (message.index !== NO_INDEX) raft.log.unstable.stableTo(message.logTerm, message.index);\n',
    also: { file: 'core/log/unstable.ts', find: 'if (held !== term) {', replace: 'if (held < 0) {' },
  },
  {
    name: 'commit-older-term',
    bug: 'a leader commits entries of older terms by counting replicas (figure 8 of the paper)',
    file: 'core/log/raft-log.ts',
    find: 'if (index <= this.committed || term === NO_TERM || this.term(index) !== term) return false;',
    replace: 'if (index <= this.committed || index > this.lastIndex()) return false;',
    firstSeed: 30,
  },
  {
    name: 'retry-failed-sync',
    bug: 'a node retries a failed fsync, which then succeeds although the data is lost',
    file: 'runtime/storage/append-worker.ts',
    find: '        await this.#logStore.append({ entries, hardState, mustSync });\n',
    replace:
      '        const batch = { entries, hardState, mustSync };\n        await this.#logStore.append(batch).catch(() => this.#logStore.append({ entries: [], hardState, mustSync }));\n',
    firstSeed: 10,
  },
  {
    name: 'leads-after-failure',
    bug: 'a node that has failed still considers itself the leader',
    file: 'runtime/node-loop.ts',
    find: '    this.leadership.resign(this.core.basicStatus().term);\n',
    replace: '',
  },
  {
    name: 'refused-but-in-log',
    bug: 'if reading the log fails during a proposal, the client gets notCommitted although the entry is committed',
    firstSeed: 3400,
    file: 'runtime/node-loop.ts',
    find: '      this.fail(reason);\n      throw nodeFailedDuring(doing, reason);\n',
    replace: '      throw reason;\n',
  },
  {
    name: 'full-disk-is-fatal',
    bug: 'a node stops because the disk has no space for a snapshot',
    file: 'runtime/storage/snapshotter.ts',
    find: 'if (isTemporary(error)) {',
    replace: 'if (!this.#store) {',
    firstSeed: 69,
  },
  {
    name: 'full-disk-acknowledges',
    bug: 'an append that waits for disk space is acknowledged',
    file: 'runtime/storage/append-worker.ts',
    find: '        await this.#logStore.append({ entries, hardState, mustSync });\n',
    replace:
      '        const timeout = new Promise<void>((resolve) => this.#clock.setTimer(40, resolve));\n        await Promise.race([this.#logStore.append({ entries, hardState, mustSync }), timeout]);\n',
  },
  {
    name: 'log-before-snapshot',
    bug: 'the log is reset to a received snapshot before the snapshot is installed',
    file: 'runtime/membership/group-changes.ts',
    find: '    if (!isOwn) await snapshotStore.install(stored);\n    await logStore.reset(index, term, hardState);\n',
    replace:
      '    await logStore.reset(index, term, hardState);\n    if (!isOwn) await snapshotStore.install(stored);\n',
    firstSeed: 30,
  },
  {
    name: 'two-changes-pending',
    bug: 'a membership change is appended before the previous one is applied',
    file: 'core/raft/proposals.ts',
    find: 'if (raft.pendingConfIndex > applied)\n',
    replace: 'if (raft.pendingConfIndex > applied + 1_000_000)\n',
    also: {
      file: 'runtime/membership/membership-operations.ts',
      find: "    if (this.#operation !== undefined) return Promise.reject(pending('another change is under way'));\n",
      replace: '',
    },
    firstSeed: 111,
  },
  {
    name: 'no-auto-leave',
    bug: 'a cluster never leaves a joint configuration automatically',
    file: 'core/raft/applied.ts',
    find: 'if (!config.autoLeave || applied',
    replace: 'if (config.autoLeave || applied',
  },
  {
    name: 'outgoing-half-ignored',
    bug: 'in a joint configuration, only the majority of the new voters is needed',
    file: 'core/quorum/joint.ts',
    find: 'return minIndex(incoming, majorityCommittedIndex(config.outgoing, acked));',
    replace: 'return incoming;',
    firstSeed: 127,
  },
  {
    name: 'learner-refuses-vote',
    bug: 'a new voter refuses to vote, because it has not applied its promotion from learner yet',
    firstSeed: 785,
    file: 'core/raft/election.ts',
    find: 'const granted = canVote && raft.log',
    replace: 'const granted = canVote && !raft.isLearner && raft.log',
  },
  {
    name: 'no-commit-hint',
    bug: 'a demoted leader prevents the election of the only remaining voter',
    firstSeed: 1138,
    file: 'core/raft/election.ts',
    find: '  if (!raft.config.safeguards || raft.promotable()) return NO_BYTES;\n',
    replace: '  if (raft.id > 0) return NO_BYTES;\n',
  },
  {
    name: 'early-read',
    bug: 'a new leader answers reads before it has committed an entry in its term',
    file: 'core/raft/reads.ts',
    find: '  if (!raft.committedInTerm()) {\n    raft.earlyReads.push(request);',
    replace: '  if (raft.ticks < 0) {\n    raft.earlyReads.push(request);',
    firstSeed: 10,
  },
  {
    name: 'any-round-confirms',
    bug: 'a late response to an earlier read request confirms later ones',
    firstSeed: 674,
    file: 'core/raft/read-rounds.ts',
    find: 'const position = number - (this.#newest - this.#open.length) - 1;',
    replace: 'const position = this.#open.length - 1;',
  },
  {
    name: 'long-lease',
    bug: 'a lease lasts longer than the time in which followers refuse to vote',
    firstSeed: 860,
    file: 'core/raft/reads.ts',
    find: 'raft.config.electionTick - 2;',
    replace: 'raft.config.electionTick * 3;',
  },
  {
    name: 'lease-survives-pause',
    bug: 'a lease is still valid after the process was suspended',
    file: 'runtime/node-loop.ts',
    find: 'if (due.paused) this.core.voidLease();',
    replace: '',
    firstSeed: 141,
  },
  {
    name: 'signal-ends-lease',
    bug: 'a leader with a lease is replaced at once after a signal that its process has ended',
    file: 'runtime/leadership/succession.ts',
    find: ' || term !== this.#termWithoutLease',
    replace: '',
    firstSeed: 1_000_832,
  },
  {
    name: 'heartbeat-commit',
    bug: 'a heartbeat has a commit index after the last entry that the follower has acknowledged',
    file: 'core/raft/replication.ts',
    find: 'message.commit = minIndex(progress.match, raft.log.committed);',
    replace: 'message.commit = minIndex(raft.log.committed, raft.log.committed);',
  },
  {
    name: 'old-snapshot',
    bug: 'a delayed snapshot replaces a newer state',
    file: 'core/raft/snapshots.ts',
    find: '  if (index <= raft.log.committed) return false;\n',
    replace: '',
    firstSeed: 224,
  },
  {
    name: 'stuck-window',
    bug: 'after all appends in a full window were lost, the leader sends no more',
    file: 'core/raft/roles/leader.ts',
    find: '  progress.recentActive = true;\n  progress.flowPaused = false;\n',
    replace: '  progress.recentActive = true;\n',
  },
  {
    name: 'stuck-snapshot',
    bug: 'a lost snapshot is sent again only after the long timeout',
    file: 'runtime/leadership/catch-up.ts',
    find: 'if (mayBeLost && peers.responds(peer)) this.#repeat(offer);',
    replace: '',
  },
  {
    name: 'hanging-leader',
    bug: 'a leader whose apply hangs stays the leader',
    file: 'runtime/leadership/handover.ts',
    find: 'hasStalledDisk || monitor.isUnable',
    replace: 'hasStalledDisk',
  },
  {
    name: 'snapshot-deadline',
    bug: 'a snapshot fails after a fixed time, and the leader drops the log that a slow member needs',
    file: 'runtime/leadership/catch-up.ts',
    find: '      if (offer.index !== index) continue;\n',
    replace: '      if (offer.index > 0) continue;\n',
    firstSeed: 20,
  },
  {
    name: 'applied-twice',
    bug: 'after a restart, the last entry of the snapshot is applied again',
    file: 'runtime/storage/recovery.ts',
    find: '    applied: { index: meta.index, term: meta.term },\n  };\n}\n\nfunction checkCommit',
    replace:
      '    applied: { index: (meta.index - 1) as LogIndex, term: meta.term },\n  };\n}\n\nfunction checkCommit',
  },
  {
    name: 'reinstalled-votes-at-once',
    bug: 'a reinstalled member votes before it has asked the others which entries it needs',
    firstSeed: 38_211,
    file: 'runtime/handshake/member-handshake.ts',
    find: '    if (newest === undefined) return;\n',
    replace:
      '    if (newest !== undefined) return this.#wait(undefined);\n    if (newest === undefined) return;\n',
  },
  {
    name: 'old-copy-votes',
    bug: 'a member with an old copy of its data votes for a candidate that lacks committed entries',
    firstSeed: 38_211,
    file: 'core/raft/election.ts',
    find: ' && raft.hasRequired(candidateLast)',
    replace: '',
  },
  {
    name: 'forwarded-twice',
    bug: 'a leader appends a forwarded batch each time that it arrives',
    firstSeed: 1_000_001,
    file: 'runtime/forwarding/forwarded-batches.ts',
    find: 'number > session.last.number',
    replace: 'number >= session.last.number',
  },
  {
    name: 'repeated-in-doubt',
    bug: 'a member sends a command to the next leader, although the previous one may have committed it',
    firstSeed: 1_000_001,
    file: 'runtime/forwarding/batch-outcomes.ts',
    find: 'this.#unplaced?.couldBeCommitted === false',
    replace: 'this.#unplaced !== undefined',
  },
  {
    name: 'compacts-unreported',
    bug: 'a node compacts applied entries in the middle of a batch, and its core still reads them before a campaign',
    firstSeed: 18,
    file: 'runtime/node-loop.ts',
    find: '    () => this.applyWorker.report(),\n',
    replace: '',
  },
  {
    name: 'half-is-a-majority',
    bug: 'half of an even number of voters counts as a majority',
    file: 'core/quorum/majority.ts',
    find: 'return Math.floor(size / 2) + 1;',
    replace: 'return Math.ceil(size / 2);',
  },
];
