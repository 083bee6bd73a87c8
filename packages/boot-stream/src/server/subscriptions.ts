import { FOLLOWS_KEY, type stream } from '@pact-journal/journal-proto';
import {
  nodesIn,
  type ConfigEntry,
  type EntrySeq,
  type JournalView,
  type EntryWrites,
} from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { HistoryReadError } from '@pact-journal/journal-state/internal/history';
import { FairQueue } from '@pact-journal/rpc-server';
import { runSlice } from '@pact-journal/utilities/internal/timing';
import type { ResponseStream } from '@pact-journal/rpc-server';
import { BootStreamError } from '../errors.ts';
import type { BootLimits } from '../limits.ts';
import { checkSource } from '../source.ts';
import type { BootSource } from '../source.ts';
import { newestRules } from '../wire/blacklist.ts';
import { effectFrame, updateFrame, UpdateFrames, watcherFrame } from '../wire/updates.ts';
import { changeFor, entriesOf, needsEffect, vclustersOfMove } from './interest.ts';
import type { Interest } from './interest.ts';
import { statusOf } from './status.ts';
import { checkId } from './validate.ts';
import { writtenFor } from './watched.ts';

/** Conditions of a subscription that are not in its request. */
export interface SubscriptionTerms {
  /** The hash of the entry before `fromSequence` that the client has seen. Undefined if the client does not send it. */
  readonly follows?: string | undefined;
  /** Throws a BootStreamError if the caller may no longer get these updates. */
  readonly authorize?: (interest: Interest) => void;
  /** Sends the present policy and blacklist in place of the earlier entries. @internal */
  readonly skipsHistory?: boolean;
}

/**
 * A subscriber is a position in the journal, not a queue. The server reads the next updates from the journal when the
 * connection has room. So no update is lost or repeated, and a slow subscriber needs no memory.
 */
interface Subscriber {
  readonly call: ResponseStream;
  readonly interest: Interest;
  /** Throws a BootStreamError if the caller may no longer get these updates. */
  readonly authorize: ((interest: Interest) => void) | undefined;
  /** The virtual cluster under which the subscriber is listed. It changes with the node's assignment. */
  listedUnder: string | undefined;
  /** The first sequence that the server has not processed for this subscriber. */
  cursor: number;
  skipsHistory: boolean;
  /** True while the connection has no room. The subscriber continues when it has. */
  blocked: boolean;
  /** True while the subscriber waits for its turn. */
  queued: boolean;
  /** The length of the journal when the subscriber was first up to date. Only later entries count as lag. */
  liveFrom: number;
  /** The size of the updates since `liveFrom` that the subscriber has not got, in bytes. */
  lagBytes: number;
  /** The work on the next message of a watcher. A member that replaces its state gets a new view. */
  unfinished?: { readonly view: JournalView; readonly steps: Steps<EntryWrites | undefined> } | undefined;
}

/** How many entries a subscriber gets in one turn. */
const ENTRIES_A_TURN = 64;
/** How long all subscribers together may use one turn of the event loop, in ms. */
const SLICE_MS = 5;
/** How long a subscriber that is too slow may take to read its final status, in ms. */
const FAREWELL_MS = 10_000;

/** The counters of a member's subscriptions. */
export interface SubscriptionStats {
  /** The number of open subscriptions. */
  readonly subscribers: number;
  /** The number of updates that were sent to all subscribers together. */
  readonly updatesSent: number;
  /** Subscriptions that ended because the subscriber was too slow. */
  readonly cutOff: number;
}

/** Serves SubscribeConfigUpdates calls. */
export class Subscriptions {
  readonly #source: BootSource;
  readonly #limits: BootLimits;
  readonly #frames = new UpdateFrames();
  readonly #all = new Set<Subscriber>();
  /** Subscribers without a node are listed under the empty name. */
  readonly #byNode = new Map<string, Set<Subscriber>>();
  readonly #byVCluster = new Map<string, Set<Subscriber>>();
  readonly #watchers = new Set<Subscriber>();
  readonly #queue = new FairQueue({ sliceMs: SLICE_MS });
  readonly #stopListening: (() => void)[] = [];
  #seen = 0;
  #updatesSent = 0;
  #cutOff = 0;

  constructor(source: BootSource, limits: BootLimits) {
    this.#source = source;
    this.#limits = limits;
    this.#seen = source.view().entryCount;
    this.#stopListening.push(source.onAppended(() => this.#reading(this.#all, () => this.#appended())));
    const stop = source.onAssigned?.((nodeId) => this.#assigned(nodeId));
    if (stop !== undefined) this.#stopListening.push(stop);
  }

  /** Serves the call until the client or the server ends it. */
  serve(call: ResponseStream, request: stream.SubscribeRequest, terms: SubscriptionTerms): void {
    const { follows } = terms;
    // If a member does not serve boots, its history can differ from the one that the client will follow.
    const isServing = this.#source.refusal?.() === undefined;
    let present: string | undefined;
    try {
      if (isServing) present = this.#hashBefore(request.fromSequence);
    } catch (error) {
      call.sendHeaders();
      call.end(statusOf(error));
      return;
    }
    call.sendHeaders(present === undefined ? {} : { [FOLLOWS_KEY]: present });
    try {
      checkSource(this.#source);
      checkId(request.nodeId, 'node_id');
      checkId(request.vclusterId, 'vcluster_id');
      if (this.#all.size >= this.#limits.subscribersMax) {
        const message = `this member has ${this.#all.size} subscribers: try another member`;
        const { retryAfterMs } = this.#limits;
        throw new BootStreamError('overloaded', message, { retryAfterMs, resumeFrom: request.fromSequence });
      }
      // An empty journal has no entry that a client can have seen.
      const isAhead = request.fromSequence > this.#source.view().entryCount;
      const canCheck = this.#source.catchUp !== undefined && this.#source.view().entryCount > 0;
      if (isAhead && (follows !== undefined || canCheck)) {
        void this.#serveAhead(call, request, terms);
        return;
      }
      checkFollows(request, follows, present);
    } catch (error) {
      call.end(statusOf(error));
      return;
    }
    this.#begin(call, request, terms);
  }

  /**
   * The client has seen more entries than this member has. Either the member is behind, or the journal was restored.
   */
  async #serveAhead(
    call: ResponseStream,
    request: stream.SubscribeRequest,
    terms: SubscriptionTerms,
  ): Promise<void> {
    try {
      const caughtUp = this.#source.catchUp?.() ?? Promise.reject(new Error('the source has no catchUp'));
      await caughtUp.catch((error: unknown) => {
        const message = 'this member lacks entries that the subscriber has seen: try another member';
        throw new BootStreamError('unavailable', message, { cause: error });
      });
      checkSource(this.#source);
      if (request.fromSequence > this.#source.view().entryCount) throw historyChanged(request);
      checkFollows(request, terms.follows, this.#hashBefore(request.fromSequence));
      // The node can have moved during the wait, and `#assigned` checks only the subscriptions that have begun.
      terms.authorize?.(this.#interestOf(request));
      if (!call.closed) this.#begin(call, request, terms);
    } catch (error) {
      call.end(statusOf(error));
    }
  }

  /** Returns the hash of the entry before a sequence, or undefined if there is none. */
  #hashBefore(sequence: number): string | undefined {
    const view = this.#source.view();
    if (sequence === 0) return undefined;
    return sequence === view.entryCount ? view.headHash : view.entry((sequence - 1) as EntrySeq)?.hash;
  }

  #begin(
    call: ResponseStream,
    request: stream.SubscribeRequest,
    { authorize, skipsHistory = false }: SubscriptionTerms,
  ): void {
    const subscriber: Subscriber = {
      call,
      interest: this.#interestOf(request),
      authorize,
      listedUnder: undefined,
      cursor: request.fromSequence,
      skipsHistory,
      blocked: false,
      queued: false,
      liveFrom: Infinity,
      lagBytes: 0,
    };
    this.#add(subscriber);
    call.onceClosed(() => this.#remove(subscriber));
    call.onDrain = () => {
      if (!subscriber.blocked) return;
      subscriber.blocked = false;
      this.#wake(subscriber);
    };
    this.#wake(subscriber);
  }

  /** If the request names the present virtual cluster of the node, the subscription follows the node when it moves. */
  #interestOf({ nodeId, vclusterId }: stream.SubscribeRequest): Interest {
    const isOwn = nodeId !== '' && vclusterId === this.#source.view().assignment(nodeId);
    return { nodeId, vclusterId: isOwn ? '' : vclusterId };
  }

  stats(): SubscriptionStats {
    return { subscribers: this.#all.size, updatesSent: this.#updatesSent, cutOff: this.#cutOff };
  }

  /** Ends all subscriptions if the source refuses to serve them. */
  endRefused(): void {
    const refusal = this.#source.refusal?.();
    if (refusal !== undefined) this.#endAll(refusal);
  }

  /** Ends all subscriptions with UNAVAILABLE and the sequence from which to continue. Ignores later entries. */
  close(): void {
    for (const stop of this.#stopListening.splice(0)) stop();
    this.#endAll('this member is shutting down');
  }

  #endAll(why: string, subscribers: Iterable<Subscriber> = this.#all): void {
    for (const subscriber of subscribers) {
      const resumeFrom = subscriber.cursor;
      this.#end(subscriber, new BootStreamError('unavailable', `${why}: resume at another`, { resumeFrom }));
    }
  }

  /** Ends these subscriptions if `work` cannot read an old entry from the disk. */
  #reading(subscribers: Iterable<Subscriber>, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof HistoryReadError)) throw error;
      this.#endAll(error.message, subscribers);
    }
  }

  #appended(): void {
    const view = this.#source.view();
    // Entries are stored encoded. Without subscribers, they are not decoded.
    const first = this.#all.size === 0 ? view.entryCount : this.#seen;
    this.#seen = view.entryCount;
    for (let sequence = first; sequence < view.entryCount; sequence += 1) {
      const entry = view.entry(sequence as EntrySeq);
      if (entry === undefined) continue;
      for (const subscriber of this.#concerned(entry, view)) {
        if (subscriber.liveFrom <= entry.sequence) subscriber.lagBytes += this.#frames.sizeOf(entry, view);
        if (!subscriber.blocked) this.#wake(subscriber);
        else if (subscriber.lagBytes > this.#limits.subscriberLagBytesMax) this.#endLagging(subscriber);
      }
    }
  }

  *#concerned(entry: ConfigEntry, view: JournalView): Generator<Subscriber, void> {
    const { scope } = entry;
    if (scope === 'Global') {
      yield* this.#all;
    } else if ('VCluster' in scope) {
      yield* this.#byVCluster.get(scope.VCluster) ?? [];
      yield* this.#watchers;
    } else {
      for (const nodeId of nodesIn(scope)) yield* this.#byNode.get(nodeId) ?? [];
      const vclusters = vclustersOfMove(entry, view);
      if (vclusters.length > 0) yield* this.#watchers;
      for (const id of vclusters)
        for (const subscriber of this.#byVCluster.get(id) ?? [])
          if (subscriber.interest.nodeId === '') yield subscriber;
    }
  }

  #endLagging(subscriber: Subscriber): void {
    this.#cutOff += 1;
    const { cursor: resumeFrom } = subscriber;
    const { subscriberLagBytesMax, retryAfterMs } = this.#limits;
    const message = `the subscriber is more than ${subscriberLagBytesMax} bytes behind: read faster, resume from sequence ${resumeFrom}`;
    this.#end(subscriber, new BootStreamError('overloaded', message, { resumeFrom, retryAfterMs }));
  }

  /** Serves the subscriber after the others that already wait. */
  #wake(subscriber: Subscriber): void {
    if (subscriber.queued) return;
    subscriber.queued = true;
    this.#queue.defer(undefined, () => {
      subscriber.queued = false;
      this.endRefused();
      if (this.#all.has(subscriber) && !subscriber.call.closed)
        this.#reading([subscriber], () => this.#deliver(subscriber));
    });
  }

  /** Returns false if it needs another turn. The last update has the newest sequence, so that the client resumes from there. */
  #skipHistory(subscriber: Subscriber, view: JournalView): boolean {
    const { call, listedUnder } = subscriber;
    const rules = listedUnder === undefined ? [] : newestRules(listedUnder, view, ENTRIES_A_TURN);
    if (rules === undefined) return false;
    const head = { sequence: (view.entryCount - 1) as EntrySeq, hash: view.headHash };
    for (const entry of rules) call.write([updateFrame(entry, view, entry === rules.at(-1) ? head : {})]);
    this.#updatesSent += rules.length;
    [subscriber.cursor, subscriber.skipsHistory] = [view.entryCount, false];
    return true;
  }

  #deliver(subscriber: Subscriber): void {
    const view = this.#source.view();
    if (subscriber.skipsHistory && !this.#skipHistory(subscriber, view)) return this.#wake(subscriber);
    let count = 0;
    for (const entry of entriesOf(subscriber.interest, subscriber.cursor, view)) {
      if (count++ === ENTRIES_A_TURN) return this.#wake(subscriber);
      const frame = this.#frameFor(subscriber, entry, view);
      if (frame === undefined) return this.#wake(subscriber);
      const hasRoom = subscriber.call.write([frame]);
      subscriber.cursor = entry.sequence + 1;
      if (subscriber.liveFrom <= entry.sequence) subscriber.lagBytes -= this.#frames.sizeOf(entry, view);
      this.#updatesSent += 1;
      if (hasRoom) continue;
      subscriber.blocked = true;
      return;
    }
    subscriber.cursor = Math.max(subscriber.cursor, view.entryCount);
    subscriber.liveFrom = Math.min(subscriber.liveFrom, subscriber.cursor);
    subscriber.lagBytes = 0;
  }

  /** Returns undefined if the message needs another turn. */
  #frameFor(subscriber: Subscriber, entry: ConfigEntry, view: JournalView): Buffer | undefined {
    const { interest } = subscriber;
    const effect = (): ConfigEntry | undefined =>
      needsEffect(interest, entry, view) ? changeFor(interest, entry, view) : undefined;
    if (interest.nodeId !== '') {
      const change = effect();
      return change === undefined ? this.#frames.of(entry, view, interest.nodeId) : effectFrame(change);
    }
    if (subscriber.unfinished?.view !== view)
      subscriber.unfinished = { view, steps: writtenFor(interest.vclusterId, entry, view) };
    const step = runSlice(subscriber.unfinished.steps, SLICE_MS);
    if (step.done !== true) return undefined;
    subscriber.unfinished = undefined;
    const change = effect();
    return change === undefined ? watcherFrame(entry, view, step.value) : effectFrame(change, step.value);
  }

  #end(subscriber: Subscriber, error: unknown): void {
    subscriber.call.end(statusOf(error));
    this.#remove(subscriber);
    const farewell = setTimeout(() => subscriber.call.abort(), FAREWELL_MS).unref();
    subscriber.call.onceClosed(() => clearTimeout(farewell));
  }

  /**
   * Checks the subscriptions before more updates are sent, because a caller's rights depend on the node's virtual
   * cluster.
   */
  #assigned(nodeId: string | undefined): void {
    const concerned =
      nodeId === undefined
        ? [...this.#all]
        : [nodeId, ''].flatMap((name) => [...(this.#byNode.get(name) ?? [])]);
    for (const subscriber of concerned) {
      try {
        subscriber.authorize?.(subscriber.interest);
      } catch (error) {
        this.#end(subscriber, error);
        continue;
      }
      this.#unlist(subscriber);
      this.#list(subscriber);
    }
  }

  #add(subscriber: Subscriber): void {
    const { nodeId, vclusterId } = subscriber.interest;
    this.#all.add(subscriber);
    addTo(this.#byNode, nodeId, subscriber);
    if (nodeId === '' && vclusterId === '') this.#watchers.add(subscriber);
    this.#list(subscriber);
  }

  #list(subscriber: Subscriber): void {
    const { nodeId, vclusterId } = subscriber.interest;
    const listedUnder =
      vclusterId === '' && nodeId !== '' ? this.#source.view().assignment(nodeId) : vclusterId;
    if (listedUnder === undefined || listedUnder === '') return;
    subscriber.listedUnder = listedUnder;
    addTo(this.#byVCluster, listedUnder, subscriber);
  }

  #unlist(subscriber: Subscriber): void {
    if (subscriber.listedUnder !== undefined)
      removeFrom(this.#byVCluster, subscriber.listedUnder, subscriber);
    subscriber.listedUnder = undefined;
  }

  #remove(subscriber: Subscriber): void {
    this.#all.delete(subscriber);
    this.#watchers.delete(subscriber);
    removeFrom(this.#byNode, subscriber.interest.nodeId, subscriber);
    this.#unlist(subscriber);
  }
}

function checkFollows(
  request: stream.SubscribeRequest,
  follows: string | undefined,
  present: string | undefined,
): void {
  if (request.fromSequence > 0 && follows !== undefined && follows !== present) throw historyChanged(request);
}

function historyChanged({ fromSequence }: stream.SubscribeRequest): BootStreamError {
  return new BootStreamError(
    'historyChanged',
    `the journal's history has changed: it was restored or replaced since the subscriber saw entry ${fromSequence - 1}; boot again, or start a new subscription`,
  );
}

function addTo<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const set = map.get(key);
  if (set === undefined) map.set(key, new Set([value]));
  else set.add(value);
}

function removeFrom<Key, Value>(map: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const set = map.get(key);
  set?.delete(value);
  if (set?.size === 0) map.delete(key);
}
