import { Metadata, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError, StatusObject } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { Endpoint } from '../endpoints.ts';
import { failureOfStatus } from '../failures.ts';
import type { AttemptFailure } from '../failures.ts';
import { encodeRequest } from './pending.ts';
import type { PendingAppend } from './pending.ts';

const { appendStream } = journal.JournalAppendServiceDefinition;

/** The server's limit on items per message, and a good message size. */
export const MAX_ITEMS_PER_MESSAGE = 1_024;
export const MESSAGE_BYTES = 512 * 1024;

/** After this time without an answer, the client checks if another member leads. In milliseconds. */
const STALL_MS = 500;

type AppendCall = ClientDuplexStream<Buffer, journal.AppendStreamResponse>;

export interface SessionHost {
  outcome(
    pending: PendingAppend,
    outcome: NonNullable<journal.AppendOutcome['outcome']>,
    endpoint: string,
  ): void;
  /** Reports the end of the stream. The outcome of unanswered appends is unknown. */
  over(session: AppendSession, unanswered: readonly PendingAppend[], failure: AttemptFailure): void;
  /** Reports that the stream accepts messages again. */
  writable(): void;
  /** Reports the metadata with which the server begins its answers. */
  headers(session: AppendSession, headers: Metadata): void;
  /** Reports that an answer is late. This repeats until the answer comes or the stream ends. */
  stalled(session: AppendSession): void;
}

interface Sent {
  readonly pending: PendingAppend;
  readonly sentMs: number;
  /** True if a later append was answered first. */
  overtaken: boolean;
}

/**
 * One stream to one server, and its unanswered appends. The stream ends if an append is not answered within
 * `patienceMs`, for example because the server is cut off from the others. A slow server keeps its stream if it answers
 * in order.
 */
export class AppendSession {
  readonly endpoint: Endpoint;
  readonly #host: SessionHost;
  readonly #call: AppendCall;
  readonly #patienceMs: number;
  /** Oldest first. */
  readonly #unanswered = new Map<number, Sent>();
  #answeredMs = 0;
  /** Runs while there are unanswered appends. */
  #watch: NodeJS.Timeout | undefined;
  #blocked = false;
  #isFinished = false;
  #over = false;
  /** True if the server was the leader when the stream was opened, or since the first answer. */
  leads: boolean;
  term: number | undefined;
  answered = 0;

  constructor(endpoint: Endpoint, leads: boolean, metadata: Metadata, patienceMs: number, host: SessionHost) {
    this.endpoint = endpoint;
    this.leads = leads;
    this.#patienceMs = patienceMs;
    this.#host = host;
    this.#call = endpoint.client.makeBidiStreamRequest(
      appendStream.path,
      (frame: Buffer) => frame,
      appendStream.responseDeserialize,
      metadata,
      {},
    );
    this.#call.on('data', (response: journal.AppendStreamResponse) => this.#receive(response));
    this.#call.on('metadata', (headers: Metadata) => this.#host.headers(this, headers));
    this.#call.on('drain', () => {
      this.#blocked = false;
      this.#host.writable();
    });
    this.#call.on('error', (error: ServiceError) => this.#end(error, error));
    this.#call.on('status', (end: StatusObject) => this.#end(end, undefined));
  }

  get writable(): boolean {
    return !this.#over && !this.#blocked;
  }

  /** Sends the appends in one message. The caller checks the limits. */
  send(batch: readonly PendingAppend[]): void {
    const sentMs = performance.now();
    for (const pending of batch) {
      pending.inFlight = true;
      this.#unanswered.set(pending.correlationId, { pending, sentMs, overtaken: false });
    }
    this.#watchOldest();
    this.#blocked = !this.#call.write(encodeRequest(batch.map(({ item }) => item)));
  }

  /** Ends the requests, because another server gets them now. Answers are still processed, unless they are late. */
  finish(): void {
    this.#isFinished = true;
    this.#call.end();
    clearTimeout(this.#watch);
    this.#watch = undefined;
    this.#watchOldest();
  }

  /** Ignores the answer to an append. */
  forget(pending: PendingAppend): void {
    this.#unanswered.delete(pending.correlationId);
  }

  cancel(): void {
    this.#call.cancel();
  }

  #receive({ outcomes }: journal.AppendStreamResponse): void {
    for (const { correlationId, outcome } of outcomes) {
      const sent = this.#unanswered.get(correlationId);
      if (sent === undefined || outcome === undefined) continue;
      const { pending } = sent;
      const oldest = this.#oldest();
      if (oldest !== undefined && oldest !== sent) oldest.overtaken = true;
      this.#unanswered.delete(correlationId);
      this.#answeredMs = performance.now();
      pending.inFlight = false;
      this.answered += 1;
      this.#host.outcome(pending, outcome, this.endpoint.address);
    }
  }

  #oldest(): Sent | undefined {
    return this.#unanswered.values().next().value;
  }

  #watchOldest(): void {
    const oldest = this.#oldest();
    if (this.#watch !== undefined || this.#over || oldest === undefined) return;
    const sinceMs = oldest.overtaken ? oldest.sentMs : Math.max(oldest.sentMs, this.#answeredMs);
    const waitedMs = performance.now() - sinceMs;
    const patienceMs = this.#isFinished ? Math.min(STALL_MS, this.#patienceMs) : this.#patienceMs;
    if (waitedMs >= patienceMs) {
      const details = `no answer within ${String(patienceMs)} ms`;
      this.#end({ code: status.DEADLINE_EXCEEDED, details, metadata: new Metadata() }, undefined);
      this.#call.cancel();
      return;
    }
    const nextMs = Math.min(STALL_MS - (waitedMs % STALL_MS), patienceMs - waitedMs);
    this.#watch = setTimeout(() => {
      this.#watch = undefined;
      this.#watchOldest();
    }, nextMs);
    if (waitedMs >= STALL_MS) this.#host.stalled(this);
  }

  #end(end: StatusObject, cause: unknown): void {
    if (this.#over) return;
    this.#over = true;
    clearTimeout(this.#watch);
    const unanswered = [...this.#unanswered.values()].map(({ pending }) => pending);
    this.#unanswered.clear();
    for (const pending of unanswered) pending.inFlight = false;
    const early = { ...end, code: status.UNAVAILABLE, details: 'the server ended the stream' };
    const reason = end.code === status.OK ? early : end;
    this.#host.over(this, unanswered, failureOfStatus(reason, this.endpoint.address, cause));
  }
}
