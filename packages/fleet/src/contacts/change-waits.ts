/** The long polls of `pact-node`: `GET /boot/NODE/changes`. They also show how far each node is. */
import { status } from '@grpc/grpc-js';
import { isBootFilesError } from '@pact-journal/boot-files';
import { decodeProgress, type ReceivedProgress } from '@pact-journal/boot-files/internal/protocol';
import { statusOf } from '@pact-journal/boot-stream';
import { respondStatus, RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import { nextTurn, repeat, sleep, type Timers } from '../timers.ts';
import { AnswerPace } from './answer-pace.ts';

/** Tells whether a node needs another bundle. `NodeView` describes these members. */
interface Stamps {
  readonly sequence: number;
  isOfThisHistory(stamp: string): boolean;
  prepareStamp(nodeId: string, applied: number): Promise<void>;
  stamp(nodeId: string): string;
  confirm(nodeId: string, applied: number): void;
}

export interface ChangeWaitsOptions {
  readonly view: Stamps;
  readonly timers: Timers;
  /** Called when a node reports something else, stays away or returns. A node that only repeats its request is no news. */
  readonly onNews: () => void;
  /** Returns why this member must not serve nodes, or undefined. */
  readonly refusal: () => string | undefined;
  readonly waitsMax: number;
  /** Replaces the result of `waitMsOf`. */
  readonly waitMs?: number | undefined;
}

export interface WaitWishes {
  /** Answers with the next bundle instead of 412. */
  readonly sendBundle: (() => void) | undefined;
  /** True if the pings of this member reach the node. */
  readonly getsPings: boolean;
}

/** A node that runs `pact-node watch`. */
export interface Follower {
  /** The newest entry of the member from which the node got its bundle. */
  readonly applied: number;
  /** The node has the configuration of this entry, which can be later than `applied`. */
  readonly current: number;
  /** The newest things that the node could not apply, and the entries that they came with. */
  readonly problems: readonly { readonly since: number; readonly text: string }[];
  /** The entry of its first configuration. Problems with this entry have an unknown age. */
  readonly booted?: number | undefined;
  /** The feature level of its `pact-node`. */
  readonly level?: number | undefined;
  /** The entry at which the output of one of its templates has last changed, or -1. Undefined without templates. */
  readonly rendered: number | undefined;
  /** Its header `pact-rollout`. */
  readonly check?: string;
  /** When its last request began, as a time of `timers.now`. */
  readonly askedMs: number;
}

/** The last contact of a node with this member. */
export interface Contact {
  readonly nodeId: string;
  /** 0 while its request is open. */
  readonly unseenMs: number;
  /** The time since its last request began. */
  readonly ageMs: number;
  /** What that request said about a rollout. */
  readonly check: string;
  /** Its header `pact-boot`, or an empty text. */
  readonly boot: string;
  /** Its header `pact-turn`. */
  readonly turn?: string | undefined;
  readonly level?: number | undefined;
}

interface Waiting extends Follower {
  readonly stamp: string;
  readonly check: string;
  readonly boot: string;
  readonly turn: string | undefined;
  /** The last contact after the request. */
  seenMs: number;
  current: number;
  rendered: number | undefined;
  /** The number of changes of the journal at the last comparison. */
  compared: number;
  /** Undefined after the response. */
  exchange: HttpExchange | undefined;
  /** Ends the wait after a change. Undefined after the response. */
  tell: (() => void) | undefined;
  connectedUntilMs: number;
  /** No request has followed this one at once. */
  isAbsent: boolean;
  cancelAbsence: (() => void) | undefined;
}

/** How long a request stays open without a change. `pact-node` gives up after 55 s without an answer or a ping. */
const WAIT_MS = { least: 45_000, perNode: 10, most: 240_000 };
/** How long a node counts as connected after a response. It needs longer if it has fetched a bundle to apply. */
const SILENT_MS_MAX = 15_000;
const APPLYING_MS_MAX = 180_000;
/** The leader gets whole seconds, so a shorter pause between two requests makes no difference. */
const ABSENT_MS = 1_000;
const TURN_MS = 5;
const COMPARISONS_AT_ONCE = 32;
const REST_MS_MAX = 1_000;

const outputsIn = (stamp: string): string => stamp.split('.')[1] ?? '';

/** Entry numbers from another history say nothing about the entries that have these numbers now. */
const withoutEntries = (progress: ReceivedProgress): ReceivedProgress => ({
  ...progress,
  applied: undefined,
  booted: undefined,
  check: '',
  turn: undefined,
  problems: progress.problems.map(({ text }) => ({ since: -1, text })),
});

/** A node that applies a bundle for long only shows that it is alive. Its last check stands meanwhile, as it does for a short apply. */
function withLastCheck(progress: ReceivedProgress, earlier: Waiting | undefined): ReceivedProgress {
  const isSignOfLife =
    progress.applied === undefined && progress.check === '' && progress.stamp.startsWith('old');
  return isSignOfLife && earlier?.boot === progress.boot ? { ...progress, check: earlier.check } : progress;
}

/** Returns true if a request has directly followed the response to an equal one. */
const repeats = (earlier: Waiting | undefined, { boot, check, level, turn }: ReceivedProgress): boolean =>
  earlier !== undefined &&
  earlier.exchange === undefined &&
  !earlier.isAbsent &&
  earlier.boot === boot &&
  earlier.check === check &&
  earlier.level === level &&
  earlier.turn === turn;

/** Repeated requests would keep a crowded member busy, so each stays open longer, if the node allows it. */
export const waitMsOf = (open: number, allowedSeconds = 0): number =>
  Math.max(WAIT_MS.least, Math.min(open * WAIT_MS.perNode, allowedSeconds * 1_000, WAIT_MS.most));

export class ChangeWaits {
  readonly #options: ChangeWaitsOptions;
  /** In the order of their last requests. */
  readonly #nodes = new Map<string, Waiting>();
  readonly #timers: Timers;
  readonly #pace: AnswerPace;
  readonly #endRefusalWatch: () => void;
  #open = 0;
  #changes = 0;
  #forgetsAtMs = 0;
  #isComparing = false;
  #isClosed = false;

  constructor(options: ChangeWaitsOptions) {
    this.#options = options;
    this.#timers = options.timers;
    this.#pace = new AnswerPace(options.timers);
    // Not every reason for a refusal comes with an event.
    this.#endRefusalWatch = repeat(options.timers, options.waitMs ?? WAIT_MS.least, () => this.endRefused());
  }

  /** As soon as the stamp in `if-match` is outdated, calls `sendBundle` or answers 412. Else answers 204 after a while. Never rejects. */
  async serve(exchange: HttpExchange, nodeId: string, { sendBundle, getsPings }: WaitWishes): Promise<void> {
    const { view, waitsMax } = this.#options;
    const sent = decodeProgress(exchange);
    const earlier = this.#nodes.get(nodeId);
    const progress = view.isOfThisHistory(sent.stamp) ? withLastCheck(sent, earlier) : withoutEntries(sent);
    const { stamp, check, boot, turn, applied = -1, problems, booted, level, waitSeconds } = progress;
    const refusal = this.#refusal();
    if (refusal !== undefined) return respondStatus(exchange, refusal);
    if (this.#open >= waitsMax && earlier?.exchange === undefined) {
      const message = `${String(waitsMax)} nodes already wait for this member: raise limits.max_subscribers and max_connections`;
      return respondStatus(exchange, { code: status.RESOURCE_EXHAUSTED, message });
    }
    if (exchange.closed) return;
    const isNews = !repeats(earlier, progress);
    // The node has rebooted, and its old connection is dead.
    if (earlier?.exchange !== undefined)
      respondStatus(earlier.exchange, { code: status.ABORTED, message: 'the node has sent a newer request' });
    const waiting: Waiting = {
      stamp,
      check,
      boot,
      turn,
      askedMs: this.#timers.now(),
      seenMs: 0,
      applied,
      current: applied <= view.sequence ? applied : -1,
      problems,
      booted,
      level,
      rendered: outputsIn(stamp) === '' ? undefined : (earlier?.rendered ?? -1),
      compared: -1,
      exchange,
      tell: () => {
        if (sendBundle === undefined) return exchange.respond(412, {}, []);
        end();
        this.#pace.add(exchange);
        sendBundle();
      },
      connectedUntilMs: Infinity,
      isAbsent: false,
      cancelAbsence: undefined,
    };
    earlier?.cancelAbsence?.();
    if (earlier?.stamp === waiting.stamp)
      Object.assign(waiting, { compared: earlier.compared, current: earlier.current });
    this.#nodes.delete(nodeId);
    this.#nodes.set(nodeId, waiting);
    this.#forgetSilent();
    this.#open += 1;
    if (isNews) this.#options.onNews();
    const waitMs = this.#options.waitMs ?? waitMsOf(this.#open, getsPings ? waitSeconds : 0);
    const cancelTimer = this.#timers.setTimer(waitMs, () => exchange.respond(204, {}, []));
    const end = (): void => {
      if (waiting.exchange === undefined) return;
      cancelTimer();
      this.#open -= 1;
      const seenMs = this.#timers.now();
      Object.assign(waiting, {
        exchange: undefined,
        tell: undefined,
        seenMs,
        connectedUntilMs: seenMs + SILENT_MS_MAX,
      });
      this.#expectRequest(waiting);
    };
    exchange.onceClosed(end);
    await this.#compare(nodeId, waiting);
  }

  get load(): { readonly waits: number; readonly waitsMax: number } {
    return { waits: this.#open, waitsMax: this.#options.waitsMax };
  }

  /** Call this when a node has fetched a new bundle. */
  fetched(nodeId: string): void {
    const waiting = this.#nodes.get(nodeId);
    if (waiting === undefined || waiting.exchange !== undefined) return;
    waiting.seenMs = this.#timers.now();
    waiting.connectedUntilMs = waiting.seenMs + APPLYING_MS_MAX;
    if (waiting.isAbsent) this.#options.onNews();
    waiting.isAbsent = false;
    this.#expectRequest(waiting);
  }

  /** Call this when the configuration, the policy or the emergency of any node can have changed. */
  changed(): void {
    this.#changes += 1;
    if (!this.#isComparing && this.#open > 0) void this.#compareAll();
  }

  /** Like `changed`, if no other node can be affected. */
  changedOnly(nodeId: string): void {
    const waiting = this.#nodes.get(nodeId);
    if (waiting === undefined) return;
    waiting.compared = -1;
    this.#timers.defer(() => void this.#compare(nodeId, waiting));
  }

  /** Returns the nodes that wait for this member, or did so a short time ago. */
  *followers(): Generator<readonly [string, Follower], void, undefined> {
    for (const nodeId of this.#nodes.keys()) {
      const follower = this.follower(nodeId);
      if (follower !== undefined) yield [nodeId, follower];
    }
  }

  /** Returns undefined unless the node is one of the {@link followers}. */
  follower(nodeId: string): Follower | undefined {
    const waiting = this.#nodes.get(nodeId);
    if (waiting === undefined || waiting.connectedUntilMs < this.#timers.now()) return undefined;
    const { applied, askedMs, booted, check, compared, current, level, problems, rendered } = waiting;
    return {
      applied,
      askedMs,
      check,
      booted,
      level,
      problems,
      rendered,
      current: compared === this.#changes ? this.#options.view.sequence : current,
    };
  }

  /** Returns the same nodes as `followers`, or some of them, with their last contacts. */
  *contacts(only: Iterable<string> = this.#nodes.keys()): Generator<Contact, void, undefined> {
    const nowMs = this.#timers.now();
    for (const nodeId of only) {
      const waiting = this.#nodes.get(nodeId);
      if (waiting === undefined || waiting.connectedUntilMs < nowMs) continue;
      const { askedMs, boot, check, exchange, isAbsent, level, seenMs, turn } = waiting;
      yield {
        nodeId,
        // A timer can fire a moment early, and the leader must not take an absent node for a connected one.
        unseenMs: exchange ? 0 : Math.max(nowMs - seenMs, isAbsent ? ABSENT_MS : 0),
        ageMs: nowMs - askedMs,
        check,
        boot,
        turn,
        level,
      };
    }
  }

  /** Sends the waiting nodes to other members if this one refuses to serve nodes. */
  endRefused(): void {
    const refusal = this.#refusal();
    if (refusal === undefined) return;
    for (const { exchange } of this.#nodes.values()) if (exchange) respondStatus(exchange, refusal);
  }

  /** Ends all waits, and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    this.#endRefusalWatch();
    this.endRefused();
  }

  #expectRequest(waiting: Waiting): void {
    waiting.cancelAbsence?.();
    waiting.cancelAbsence = this.#timers.setTimer(ABSENT_MS, () => {
      waiting.isAbsent = true;
      this.#options.onNews();
    });
  }

  #refusal(): RpcError | undefined {
    const reason = this.#isClosed
      ? 'this member is shutting down: try another member'
      : this.#options.refusal();
    return reason === undefined ? undefined : new RpcError(status.UNAVAILABLE, reason);
  }

  /** Each new iterator must skip all deleted entries, so this does not run for each request. */
  #forgetSilent(): void {
    if (this.#timers.now() < this.#forgetsAtMs) return;
    this.#forgetsAtMs = this.#timers.now() + REST_MS_MAX;
    for (const [nodeId, { connectedUntilMs }] of this.#nodes) {
      if (connectedUntilMs >= this.#timers.now()) return;
      this.#nodes.delete(nodeId);
    }
  }

  /** Works in short turns, and rests between the rounds, so that steady commits leave time for everything else. */
  async #compareAll(): Promise<void> {
    this.#isComparing = true;
    for (let done = -1; done !== this.#changes && !this.#isClosed;) {
      await nextTurn(this.#timers);
      done = this.#changes;
      let turnMs = this.#timers.now();
      let busyMs = 0;
      const underWay: Promise<void>[] = [];
      for (const [nodeId, waiting] of [...this.#nodes]) {
        const startedMs = this.#timers.now();
        underWay.push(this.#compare(nodeId, waiting));
        // By then, the comparison has ended, unless it waits for a template.
        await new Promise((resolve) => process.nextTick(resolve));
        busyMs += this.#timers.now() - startedMs;
        if (underWay.length >= COMPARISONS_AT_ONCE) await Promise.all(underWay.splice(0));
        if (this.#pace.isFull) await this.#pace.untilRoom();
        else if (this.#timers.now() - turnMs >= TURN_MS) await nextTurn(this.#timers);
        else continue;
        turnMs = this.#timers.now();
      }
      await Promise.all(underWay);
      await sleep(this.#timers, Math.min(busyMs, REST_MS_MAX));
    }
    this.#isComparing = false;
  }

  async #compare(nodeId: string, waiting: Waiting): Promise<void> {
    const { view } = this.#options;
    const { exchange } = waiting;
    if (exchange === undefined || waiting.compared === this.#changes) return;
    try {
      await view.prepareStamp(nodeId, waiting.applied);
      const stamp = view.stamp(nodeId);
      if (outputsIn(stamp) !== outputsIn(waiting.stamp)) waiting.rendered = view.sequence;
      if (stamp !== waiting.stamp) return waiting.tell?.();
      view.confirm(nodeId, waiting.applied);
      Object.assign(waiting, { compared: this.#changes, current: view.sequence });
    } catch (error) {
      if (waiting.exchange !== undefined)
        respondStatus(
          exchange,
          isBootFilesError(error) ? { code: status.NOT_FOUND, message: error.message } : statusOf(error),
        );
    }
  }
}
