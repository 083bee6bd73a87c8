/**
 * Records OpenTelemetry spans if a collector is configured.
 *
 * The id of a commit's trace and the id of its root span follow from its request id. So all members add their spans to
 * the same trace without sending ids to each other, and all of them select the same traces.
 */
import { hash, randomBytes } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import type { IncomingCall } from '@pact-journal/rpc-server';
import { wasForwarded } from '@pact-journal/journal/internal/member';
import type { ServerConfig } from '../../config/index.ts';
import type { OverdueExport } from '../../confirmation-clock.ts';
import type { Logger } from '../lifecycle/log.ts';
import { collectorOf, type Span, type SpanAttributes } from './otlp.ts';
import { SpanQueue } from './span-queue.ts';

const REQUEST_ID_LENGTH_MAX = 128;

export class Tracing {
  readonly #queue: SpanQueue;
  readonly #sampleShare: number;

  constructor(config: ServerConfig, version: string, log: Logger) {
    this.#queue = new SpanQueue(collectorOf(config, version), log);
    this.#sampleShare = config.tracing.samplePercent / 100;
  }

  /** Records an operation that has just ended. With a request id, it is a part of that call. Never waits. */
  ended(name: string, durationMs: number, requestId: string | undefined, attributes: SpanAttributes): void {
    this.#record({ name, durationMs, attributes }, requestId, false);
  }

  /** Records a call, or one item of a stream. The client's call is the root, unless the client must repeat it. */
  called(
    call: Pick<IncomingCall, 'header' | 'path'>,
    requestId: string | undefined,
    code: status,
    durationMs: number,
  ): void {
    const attributes = { 'rpc.method': call.path, code: status[code] };
    const isRoot = !wasForwarded(call) && code !== status.UNAVAILABLE;
    this.#record({ name: 'call', durationMs, attributes }, requestId, isRoot);
  }

  /** Returns undefined unless spans have waited too long for the collector. */
  overdue(): OverdueExport | undefined {
    return this.#queue.overdue();
  }

  /** Sends the remaining spans within a few seconds. Never rejects. */
  close(): Promise<void> {
    return this.#queue.close();
  }

  #record(
    facts: Pick<Span, 'name' | 'durationMs' | 'attributes'>,
    requestId: string | undefined,
    isRoot: boolean,
  ): void {
    // See https://www.w3.org/TR/trace-context/#trace-id for the sizes.
    const ids = requestId === undefined ? randomHex(24) : hash('sha256', requestId, 'hex');
    if (Number.parseInt(ids.slice(0, 8), 16) / 2 ** 32 >= this.#sampleShare) return;
    const rootId = ids.slice(32, 48);
    this.#queue.add({
      ...facts,
      endMs: Date.now(),
      // A refused call can have an id of any length.
      requestId: requestId?.slice(0, REQUEST_ID_LENGTH_MAX),
      traceId: ids.slice(0, 32),
      ...(isRoot || requestId === undefined
        ? { spanId: rootId }
        : { spanId: randomHex(8), parentSpanId: rootId }),
    });
  }
}

const randomHex = (sizeBytes: number): string => randomBytes(sizeBytes).toString('hex');
