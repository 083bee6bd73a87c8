/**
 * Sends the appends of all callers on one stream. All appends of one turn of the event loop share a message. If a stream
 * breaks, unanswered appends are repeated on the next one with the same request ID.
 */
import type { Metadata } from '@grpc/grpc-js';
import { randomUUID } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import { firstConnected, type journal } from '@pact-journal/journal-proto';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import type { Endpoint, Endpoints } from '../endpoints.ts';
import { JournalClientError } from '../errors.ts';
import { errorOf, retryPauseMs } from '../failures.ts';
import type { AttemptFailure } from '../failures.ts';
import type { ResolvedClientOptions, WriteOptions } from '../options.ts';
import { noteOtherJournal } from '../other-journal.ts';
import { encodeItem } from './pending.ts';
import type { AppendCommand, PendingAppend, Receipt } from './pending.ts';
import { AppendSession, MAX_ITEMS_PER_MESSAGE, MESSAGE_BYTES } from './session.ts';
import type { SessionHost } from './session.ts';

/** Messages contain status codes as plain numbers. */
const RESOURCE_EXHAUSTED: number = status.RESOURCE_EXHAUSTED;
const UNAUTHENTICATED: number = status.UNAUTHENTICATED;

const REQUEST_ID_LENGTH_MAX = 128;
/** An election takes a second or two, and appends should not wait much longer. */
const RETRY_PAUSE_MAX_MS = 250;
/**
 * If a server rejects appends for longer than this because it has no leader, it was probably removed from the journal.
 */
const NO_LEADER_MAX_MS = 3_000;
/** If a new leader accepts no connection in this time, the present server keeps forwarding the appends. */
const LEADER_CONNECT_MS = 2_000;

export class Appender implements SessionHost {
  readonly #endpoints: Endpoints;
  readonly #options: ResolvedClientOptions;
  /** Returns the address of the leader, or undefined if no server knows it. */
  readonly #locateLeader: () => Promise<string | undefined>;
  /** Created at the first append, so that a client that only reads does not load node:crypto. */
  #clientId: string | undefined;
  readonly #pending = new Set<PendingAppend>();
  /** Appends that wait to be sent, oldest first. */
  #outbox: PendingAppend[] = [];
  #pendingBytes = 0;
  #nextId = 1;
  #session: AppendSession | undefined;
  #isLocating = false;
  readonly #finishing = new Set<AppendSession>();
  #opening = false;
  #flushScheduled = false;
  #retryTimer: NodeJS.Timeout | undefined;
  /** Attempts since the last successful append. */
  #failedAttempts = 0;
  /** When the current server began to reject all appends. */
  #noLeaderSinceMs: number | undefined;
  /** A server that rejected appends for too long. The next attempt avoids it, even if it is reported as the leader. */
  #avoid: string | undefined;
  #unreachableSinceMs: number | undefined;
  readonly #unreachable = new Map<string, AttemptFailure>();
  #closed = false;

  constructor(
    endpoints: Endpoints,
    options: ResolvedClientOptions,
    locateLeader: () => Promise<string | undefined>,
  ) {
    this.#endpoints = endpoints;
    this.#options = options;
    this.#locateLeader = locateLeader;
  }

  /** Resolves when the command is durable and applied. */
  append(doing: string, command: AppendCommand, options: WriteOptions): Promise<Receipt> {
    const correlationId = this.#nextId;
    this.#nextId += 1;
    const requestId =
      options.requestId ?? `${(this.#clientId ??= randomUUID())}-${correlationId.toString(36)}`;
    if (requestId.length < 1 || requestId.length > REQUEST_ID_LENGTH_MAX) {
      const rule = `a request id must have 1 to ${REQUEST_ID_LENGTH_MAX} characters`;
      throw new JournalClientError('malformed', `${doing}: ${rule}`);
    }
    const item = encodeItem(correlationId, requestId, command);
    this.#admit(doing, item.length, options.signal);
    const { signal, deadlineMs = this.#options.deadlineMs } = options;
    return new Promise<Receipt>((resolve, reject) => {
      const abort = (): void => this.#cancel(pending, 'aborted');
      const pending: PendingAppend = {
        correlationId,
        doing,
        item,
        resolve,
        reject,
        expiresMs: performance.now() + deadlineMs,
        timer: setTimeout(() => this.#cancel(pending, 'deadline'), deadlineMs),
        unlisten: () => signal?.removeEventListener('abort', abort),
        inFlight: false,
        uncertain: false,
        lastFailure: undefined,
      };
      signal?.addEventListener('abort', abort, { once: true });
      this.#pending.add(pending);
      this.#pendingBytes += item.length;
      this.#outbox.push(pending);
      this.#scheduleFlush();
    });
  }

  /** Fails pending appends with `closed`, or with `outcomeUnknown` if they were sent. */
  close(): void {
    this.#closed = true;
    clearTimeout(this.#retryTimer);
    for (const pending of [...this.#pending]) {
      const known = mayHaveSucceeded(pending) ? 'outcomeUnknown' : 'closed';
      const words = mayHaveSucceeded(pending) ? 'the outcome is unknown' : 'it was not sent';
      this.#reject(
        pending,
        new JournalClientError(known, `${pending.doing}: the client was closed; ${words}`),
      );
    }
    this.#outbox = [];
    this.#session?.cancel();
    for (const session of this.#finishing) session.cancel();
    this.#session = undefined;
  }

  #admit(doing: string, sizeBytes: number, signal: AbortSignal | undefined): void {
    if (this.#closed) throw new JournalClientError('closed', `${doing}: the client was closed`);
    if (signal?.aborted === true) {
      throw new JournalClientError('aborted', `${doing}: cancelled by the caller`, { cause: signal.reason });
    }
    const { maxPendingAppends, maxPendingBytes } = this.#options;
    if (this.#pending.size >= maxPendingAppends || this.#pendingBytes + sizeBytes > maxPendingBytes) {
      throw new JournalClientError(
        'overloaded',
        `${doing}: ${this.#pending.size} appends with ${this.#pendingBytes} bytes are pending: wait until some of them have finished`,
      );
    }
  }

  #settle(pending: PendingAppend): void {
    clearTimeout(pending.timer);
    pending.unlisten();
    if (this.#pending.delete(pending)) this.#pendingBytes -= pending.item.length;
  }

  #reject(pending: PendingAppend, error: unknown): void {
    this.#settle(pending);
    pending.reject(error);
  }

  #cancel(pending: PendingAppend, why: 'deadline' | 'aborted'): void {
    if (!this.#pending.has(pending)) return;
    const { doing, lastFailure } = pending;
    const error =
      why === 'aborted' && !mayHaveSucceeded(pending)
        ? new JournalClientError('aborted', `${doing}: cancelled by the caller before it was sent`)
        : errorOf(doing, lastFailure === undefined ? [] : [lastFailure], mayHaveSucceeded(pending));
    this.#reject(pending, error);
    this.#compact();
    this.#session?.forget(pending);
    for (const session of this.#finishing) session.forget(pending);
  }

  /** Removes cancelled appends from the outbox if there are many. */
  #compact(): void {
    if (this.#outbox.length < 1_024 || this.#outbox.length < 2 * this.#pending.size) return;
    this.#outbox = this.#outbox.filter((pending) => this.#pending.has(pending));
  }

  /** Runs after this turn of the event loop, so that its appends share a message. */
  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#retryTimer !== undefined) return;
    this.#flushScheduled = true;
    setImmediate(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#closed || this.#outbox.length === 0) return;
    if (this.#session === undefined) {
      void this.#open();
      return;
    }
    let at = 0;
    while (this.#session.writable && at < this.#outbox.length) {
      const batch: PendingAppend[] = [];
      let bytes = 0;
      for (; at < this.#outbox.length && batch.length < MAX_ITEMS_PER_MESSAGE; at += 1) {
        const next = this.#outbox[at];
        if (next === undefined) break;
        if (!this.#pending.has(next)) continue;
        bytes += next.item.length;
        if (batch.length > 0 && bytes > MESSAGE_BYTES) break;
        batch.push(next);
      }
      if (batch.length > 0) this.#session.send(batch);
    }
    this.#outbox = at === this.#outbox.length ? [] : this.#outbox.slice(at);
  }

  async #open(): Promise<void> {
    if (this.#opening) return;
    this.#opening = true;
    try {
      const { endpoint, leads } = await this.#selectServer();
      const metadata = await this.#endpoints.metadata();
      if (this.#closed) return;
      this.#session = new AppendSession(endpoint, leads, metadata, this.#options.attemptTimeoutMs, this);
      this.#flush();
    } catch (error) {
      // Without a token, or after `close`, other attempts would fail too.
      for (const pending of this.#outbox.splice(0)) this.#reject(pending, error);
    } finally {
      this.#opening = false;
    }
  }

  /** Selects the leader. After it failed, or if it is unknown, selects the next server. */
  async #selectServer(): Promise<{ readonly endpoint: Endpoint; readonly leads: boolean }> {
    const { addresses } = this.#endpoints;
    const leader = this.#failedAttempts % 2 === 0 ? await this.#locateLeader() : undefined;
    const known = leader === this.#avoid ? undefined : leader;
    this.#avoid = undefined;
    // Every other server forwards appends to the leader, so do not wait for one that does not respond.
    const candidates =
      known === undefined ? addresses : [known, ...addresses.filter((other) => other !== known)];
    const [first] = candidates;
    if (first === undefined) throw new JournalClientError('invalidOption', 'no endpoint is configured');
    const connected = await this.#endpoints.connect(candidates, this.#options.attemptTimeoutMs);
    const endpoint = connected ?? this.#endpoints.at(first);
    return { endpoint, leads: endpoint.address === known };
  }

  // What a session reports.

  headers({ endpoint }: AppendSession, headers: Metadata): void {
    noteOtherJournal(this.#options, endpoint.address, headers);
  }

  writable(): void {
    this.#flush();
  }

  /** A leader that has lost its power closes no connection, so only the other members can report its successor. */
  stalled(session: AppendSession): void {
    this.#endpoints.defer(session.endpoint.address);
    void this.#followLeader(session);
  }

  outcome(
    pending: PendingAppend,
    outcome: NonNullable<journal.AppendOutcome['outcome']>,
    endpoint: string,
  ): void {
    this.#unreachable.clear();
    this.#unreachableSinceMs = undefined;
    if (!this.#pending.has(pending)) return;
    if (outcome.$case === 'appended') {
      const receipt = outcome.value;
      this.#failedAttempts = 0;
      this.#noLeaderSinceMs = undefined;
      this.#settle(pending);
      pending.resolve({ ...receipt, sequence: receipt.sequence });
      this.#noticeTerm(receipt.term);
      return;
    }
    const failure = failureOfOutcome(outcome.value, endpoint);
    pending.lastFailure = failure;
    pending.uncertain ||= failure.outcomeUnknown;
    if (outcome.value.retryable) {
      if (failure.kind === 'notNow') this.#leaveWithoutLeader(endpoint);
      this.#retry([pending], failure);
      return;
    }
    // The journal remembers request IDs, so its answer is also valid for earlier attempts.
    this.#reject(pending, errorOf(pending.doing, [failure], failure.outcomeUnknown));
  }

  /**
   * Selects another server if this one has had no leader for a long time. It may have been removed from the journal.
   */
  #leaveWithoutLeader(address: string): void {
    const session = this.#session;
    if (session?.endpoint.address !== address) return;
    const nowMs = performance.now();
    this.#noLeaderSinceMs ??= nowMs;
    const patienceMs = Math.min(NO_LEADER_MAX_MS, this.#options.attemptTimeoutMs);
    if (nowMs - this.#noLeaderSinceMs < patienceMs) return;
    if (this.#endpoints.addresses.every((other) => other === address)) return;
    this.#noLeaderSinceMs = undefined;
    this.#avoid = address;
    this.#endpoints.defer(address);
    this.#leave(session);
  }

  /** Sends new appends elsewhere. The old stream still receives its answers. */
  #leave(session: AppendSession, next?: AppendSession): void {
    this.#session = next;
    this.#finishing.add(session);
    session.finish();
  }

  over(session: AppendSession, unanswered: readonly PendingAppend[], failure: AttemptFailure): void {
    this.#finishing.delete(session);
    if (this.#session === session) {
      this.#session = undefined;
      this.#noLeaderSinceMs = undefined;
    }
    if (this.#closed) return;
    for (const pending of unanswered) {
      pending.lastFailure = failure;
      if (failure.kind !== 'notConnected') pending.uncertain = true;
    }
    if (failure.kind === 'notConnected' || unanswered.length === 0)
      for (const pending of this.#outbox) pending.lastFailure = failure;
    this.#endpoints.defer(session.endpoint.address);
    if (isFinal(failure, session)) {
      for (const pending of [...unanswered, ...this.#outbox.splice(0)])
        this.#reject(pending, errorOf(pending.doing, [failure], false));
      return;
    }
    const kept =
      failure.grpcCode === RESOURCE_EXHAUSTED ? this.#dropTooLarge(unanswered, failure) : unanswered;
    if (this.#failIfUnreachable(failure, kept)) return;
    this.#retry(kept, failure);
  }

  /**
   * A server ends the stream if a message is too large. Large appends have separate messages, so the others can be
   * repeated.
   */
  #dropTooLarge(unanswered: readonly PendingAppend[], failure: AttemptFailure): readonly PendingAppend[] {
    const tooLarge = unanswered.filter(({ item }) => item.length > MESSAGE_BYTES);
    const { cause, grpcCode, reason } = failure;
    for (const pending of tooLarge) {
      const why = `the server rejects messages of ${pending.item.length} bytes: ${reason}`;
      const error = new JournalClientError('refused', `${pending.doing}: ${why}`, { cause, grpcCode });
      this.#reject(pending, error);
    }
    return unanswered.filter((pending) => !tooLarge.includes(pending));
  }

  /** Returns true if no server has accepted a connection for `unreachableTimeoutMs`. */
  #failIfUnreachable(failure: AttemptFailure, unanswered: readonly PendingAppend[]): boolean {
    if (failure.kind !== 'notConnected') {
      this.#unreachableSinceMs = undefined;
      this.#unreachable.clear();
      return false;
    }
    const nowMs = performance.now();
    this.#unreachableSinceMs ??= nowMs;
    this.#unreachable.set(failure.endpoint, failure);
    const allDown = this.#endpoints.addresses.every((address) => this.#unreachable.has(address));
    if (!allDown || nowMs - this.#unreachableSinceMs < this.#options.unreachableTimeoutMs) return false;
    for (const pending of [...unanswered, ...this.#outbox.splice(0)])
      this.#reject(pending, errorOf(pending.doing, [...this.#unreachable.values()], pending.uncertain));
    this.#unreachable.clear();
    this.#unreachableSinceMs = undefined;
    return true;
  }

  /** Sends these appends again after a delay. */
  #retry(again: readonly PendingAppend[], failure: AttemptFailure): void {
    this.#outbox.push(...again);
    if (this.#retryTimer !== undefined || this.#outbox.length === 0) return;
    this.#failedAttempts += 1;
    const { size } = this.#unreachable;
    const nextServer = size > 0 && size < this.#endpoints.addresses.length;
    // An attempt that is unanswered at the deadline turns a certain failure into an unknown outcome.
    const isLate = again.some(({ expiresMs }) => expiresMs - performance.now() < RETRY_PAUSE_MAX_MS);
    const pauseMs = isLate ? backoffMs(this.#failedAttempts) : retryPauseMs(this.#failedAttempts, [failure]);
    const delayMs = nextServer ? 0 : Math.min(RETRY_PAUSE_MAX_MS, pauseMs);
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = undefined;
      this.#flush();
    }, delayMs);
  }

  /** Looks for the leader after a change of the term. */
  #noticeTerm(term: number): void {
    const session = this.#session;
    if (session === undefined || this.#isLocating) return;
    session.term ??= term;
    if (session.leads && term <= session.term) return;
    session.leads = true;
    session.term = term;
    void this.#followLeader(session);
  }

  /** Moves to the leader if it is another server. Appends use the old stream until the leader is connected, so they do not pause. Never rejects. */
  async #followLeader(session: AppendSession): Promise<void> {
    if (this.#session !== session || this.#isLocating) return;
    this.#isLocating = true;
    try {
      const leader = await this.#locateLeader();
      if (leader === undefined || leader === session.endpoint.address) return;
      const endpoint = await firstConnected([this.#endpoints.at(leader)], LEADER_CONNECT_MS);
      const metadata = await this.#endpoints.metadata();
      if (endpoint === undefined || this.#session !== session) return;
      this.#leave(session, new AppendSession(endpoint, true, metadata, this.#options.attemptTimeoutMs, this));
      this.#scheduleFlush();
    } catch {
      // The client is closed or has no token. The next new stream reports that to the callers.
    } finally {
      this.#isLocating = false;
    }
  }
}

function mayHaveSucceeded({ inFlight, uncertain }: PendingAppend): boolean {
  return inFlight || uncertain;
}

/** Converts a failure that the server has reported for one append. */
function failureOfOutcome(failure: journal.AppendFailure, endpoint: string): AttemptFailure {
  const kind = failure.code === RESOURCE_EXHAUSTED ? 'overloaded' : failure.retryable ? 'notNow' : 'refused';
  return {
    kind,
    endpoint,
    grpcCode: failure.code,
    reason: failure.reason,
    outcomeUnknown: failure.outcomeUnknown,
    validationCode: failure.validationCode === '' ? undefined : failure.validationCode,
    cause: undefined,
  };
}

/** Returns true if other attempts would fail too. An expired token is renewed with the next stream. */
function isFinal(failure: AttemptFailure, session: AppendSession): boolean {
  if (failure.kind !== 'refused') return false;
  return !(failure.grpcCode === UNAUTHENTICATED && session.answered > 0);
}
