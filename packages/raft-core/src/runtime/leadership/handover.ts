/**
 * Chooses a leader's successor, and hands the leadership over if this leader cannot do its work. Such a leader would block the
 * whole group, although it still sends heartbeats.
 *
 * A job can fail on every member, and a member can be overloaded only while it leads. So each handover doubles the time for which
 * this member bears its next problem.
 */
import type { ProgressStatus } from '../../core/tracker/progress.ts';
import { NO_NODE, type NodeId, type Term } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { NodeParts } from '../node-parts.ts';
import { RATINGS, type Fitness } from './fitness.ts';

type Progress = ReadonlyMap<NodeId, ProgressStatus>;
type Node = Pick<
  NodeParts<unknown>,
  'appendWorker' | 'core' | 'directory' | 'events' | 'options' | 'peers'
> & {
  readonly fitness: Fitness;
  readonly jobs: { readonly isFailing: boolean };
  readonly monitor: { readonly isUnable: boolean; readonly applyDelayMs: number };
};

/** The first wait after a handover, and the longest ones. A leader that takes no writes must not stay for minutes. */
const PATIENCE_MS = { first: 2_000, withoutWrites: 30_000, most: 600_000 };
/** A leader that is this late is worse than a member that is only slow. */
const HANGS_MS = 30_000;
/** After this time without a handover, the next one is at once again. */
const FORGET_MS = 3_600_000;
/** A transfer refuses proposals for an election timeout, so a failed one is repeated only after this many. */
const RETRY_ELECTIONS = 2;
/** How long a follower waits for files that this leader cannot read, before another voter leads. */
const UNSERVED_MS = 5_000;
/** Followers retry more often than this, so a longer pause means that they were served. */
const SERVED_AFTER_MS = 15_000;

export class LeaderHandover {
  readonly #node: Node;
  /** Since when this leader cannot do its work. */
  #trouble: { readonly term: Term; readonly sinceMs: number; readonly patienceMs: number } | undefined;
  /** The last attempt to hand over, and the patience of the next leadership. */
  #last = { atMs: -Infinity, patienceMs: 0 };
  /** The first and the last of the recent failures to read what a follower needs. */
  #unserved = { firstMs: -Infinity, lastMs: -Infinity };

  constructor(node: Node) {
    this.#node = node;
  }

  /** Starts a planned transfer and returns the transferee. Throws a RaftError. */
  start(to: NodeId | undefined): NodeId {
    const { core, directory, fitness, options } = this.#node;
    const { voters } = directory.confState;
    const target = to ?? this.#best(voters, core.status().progress);
    if (target === undefined)
      throw new RaftError('transferTimeout', 'transferring leadership: no other voter responds');
    const doing = `transferring leadership to node ${target}`;
    if (target === options.id || !voters.includes(target))
      throw new RaftError('invalidArgument', `${doing}: it must be another voter`);
    if (to !== undefined && fitness.ratingOf(to) === 'unable')
      throw new RaftError('transferTimeout', `${doing}: it cannot lead now; check its health`);
    core.transferLeader(target);
    return target;
  }

  /** Records that a peer needs a file that this node cannot read. */
  noteUnserved(): void {
    const { firstMs, lastMs } = this.#unserved;
    const nowMs = this.#node.options.clock.now();
    this.#unserved = { firstMs: nowMs - lastMs > SERVED_AFTER_MS ? nowMs : firstMs, lastMs: nowMs };
  }

  /** Called while this node leads. */
  tick(progress: Progress): void {
    const { appendWorker, core, events, jobs, monitor, options } = this.#node;
    const stalledMs = appendWorker.busyMs();
    const hasStalledDisk = options.diskStallMs > 0 && stalledMs >= options.diskStallMs;
    const takesNoWrites = hasStalledDisk || monitor.isUnable;
    if (!takesNoWrites && !jobs.isFailing && !this.#lacksFiles(progress)) {
      this.#trouble = undefined;
      return;
    }
    const nowMs = options.clock.now();
    const { term, transferTarget } = core.basicStatus();
    if (this.#trouble?.term !== term) {
      const patienceMs = nowMs - this.#last.atMs < FORGET_MS ? this.#last.patienceMs : 0;
      this.#trouble = { term, sinceMs: nowMs, patienceMs };
    }
    const { sinceMs, patienceMs } = this.#trouble;
    const dueMs = Math.max(
      sinceMs + Math.min(patienceMs, takesNoWrites ? PATIENCE_MS.withoutWrites : PATIENCE_MS.most),
      this.#last.atMs + RETRY_ELECTIONS * options.electionTicks * options.tickIntervalMs,
    );
    const transferee = nowMs >= dueMs && transferTarget === NO_NODE ? this.#betterVoter(progress) : undefined;
    if (transferee === undefined) return;
    this.#last = { atMs: nowMs, patienceMs: Math.min(2 * patienceMs || PATIENCE_MS.first, PATIENCE_MS.most) };
    if (hasStalledDisk) events.emit('diskStalled', { stalledMs, transferee });
    core.transferLeader(transferee);
  }

  /** Returns true if a follower keeps waiting for files that this leader cannot read. Another leader has its own files. */
  #lacksFiles(progress: Progress): boolean {
    const { options, peers } = this.#node;
    const { firstMs, lastMs } = this.#unserved;
    if (!(lastMs - firstMs >= UNSERVED_MS) || options.clock.now() - lastMs > SERVED_AFTER_MS) return false;
    return [...progress].some(
      ([id, { state }]) => id !== options.id && state !== 'replicate' && peers.responds(id),
    );
  }

  /** Returns the best voter that keeps up with the log. */
  #betterVoter(progress: Progress): NodeId | undefined {
    const { appendWorker, directory, fitness, monitor } = this.#node;
    const hangs = Math.max(monitor.applyDelayMs, appendWorker.busyMs()) >= HANGS_MS;
    const worst = RATINGS.indexOf(hangs ? 'slow' : 'reluctant');
    const keepsUp = (id: NodeId): boolean =>
      progress.get(id)?.state === 'replicate' && RATINGS.indexOf(fitness.ratingOf(id)) <= worst;
    return this.#best(directory.confState.voters.filter(keepsUp), progress);
  }

  /** Returns the other responding voter with the best rating, and then with the longest log. */
  #best(voters: readonly NodeId[], progress: Progress): NodeId | undefined {
    const { fitness, options, peers } = this.#node;
    const rankOf = (id: NodeId): number => RATINGS.indexOf(fitness.ratingOf(id));
    const matchOf = (id: NodeId): number => progress.get(id)?.match ?? 0;
    // A member that needs a snapshot cannot take over in time, however well it works.
    const isCopying = (id: NodeId): number => Number(progress.get(id)?.state === 'snapshot');
    return voters
      .filter((id) => id !== options.id && progress.has(id) && peers.responds(id))
      .sort((a, b) => isCopying(a) - isCopying(b) || rankOf(a) - rankOf(b) || matchOf(b) - matchOf(a))[0];
  }
}
