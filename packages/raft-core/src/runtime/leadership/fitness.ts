/**
 * Rates how well each member could lead. A member rates itself, and tells the leader in its responses to heartbeats.
 *
 * The list of problems decides whether a member is `unable`. A member is already `slow` at half of those limits, and stays so for a
 * while. So if all members are equally slow, a leader that reaches a limit finds no better one, and the leadership does not circle.
 */
import type { CampaignPriority, LogIndex, Message, NodeId } from '../../core/types.ts';
import { STALLED_MS } from '../health/storage-problems.ts';
import type { NodeParts } from '../node-parts.ts';

/**
 * From best to worst. The position travels as the `rejectHint` of a `MsgHeartbeatResp`.
 *
 * - `reluctant`: the member has the priority `low`, or a job has recently failed on it
 * - `slow`: it stores or applies entries late, or has just done so
 * - `unable`: one of its problems would keep it from a leader's work
 */
export const RATINGS = ['fit', 'reluctant', 'slow', 'unable'] as const;
export type Rating = (typeof RATINGS)[number];

/** A member stays `slow` for twice as long as it was late, but at most for this time. */
const SLOW_MS_MAX = 15_000;

type Node = Pick<NodeParts<unknown>, 'appendWorker' | 'core' | 'options'> & {
  readonly monitor: { readonly isUnable: boolean; readonly applyDelayMs: number };
  readonly jobs: { readonly hasFailedRecently: boolean };
};

export class Fitness {
  readonly #node: Node;
  readonly #reported = new Map<NodeId, Rating>();
  #priority: CampaignPriority = 'normal';
  #slowUntilMs = -Infinity;

  constructor(node: Node) {
    this.#node = node;
  }

  /** With `low`, this node lets the others go first. */
  get campaignPriority(): CampaignPriority {
    return this.#node.monitor.isUnable ? 'low' : this.#priority;
  }

  /** Sets the priority that the program wants. */
  setPriority(priority: CampaignPriority): void {
    this.#priority = priority;
    this.#node.core.setCampaignPriority(this.campaignPriority);
  }

  tick(): void {
    const { appendWorker, core, monitor, options } = this.#node;
    this.#noteDelay(monitor.applyDelayMs, STALLED_MS);
    this.#noteDelay(appendWorker.busyMs(), options.diskStallMs || STALLED_MS);
    core.setCampaignPriority(this.campaignPriority);
  }

  /** Returns what a peer has last told this node. */
  ratingOf(peer: NodeId): Rating {
    return this.#reported.get(peer) ?? 'fit';
  }

  /** Returns an outgoing message, with the own rating if it responds to a heartbeat. */
  marked(message: Message): Message {
    const rank = message.type === 'MsgHeartbeatResp' ? RATINGS.indexOf(this.#ownRating()) : 0;
    return rank === 0 ? message : { ...message, rejectHint: rank as LogIndex };
  }

  /** Reads the rating in an incoming message. */
  observe({ from, rejectHint, type }: Message): void {
    if (type === 'MsgHeartbeatResp') this.#reported.set(from, RATINGS[rejectHint] ?? 'unable');
  }

  #ownRating(): Rating {
    const { jobs, monitor, options } = this.#node;
    if (monitor.isUnable) return 'unable';
    if (options.clock.now() < this.#slowUntilMs) return 'slow';
    return this.#priority === 'low' || jobs.hasFailedRecently ? 'reluctant' : 'fit';
  }

  #noteDelay(delayMs: number, limitMs: number): void {
    if (2 * delayMs < limitMs) return;
    const untilMs = this.#node.options.clock.now() + Math.min(2 * delayMs, SLOW_MS_MAX);
    this.#slowUntilMs = Math.max(this.#slowUntilMs, untilMs);
  }
}
