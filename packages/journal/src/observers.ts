/** What a member tells the program around it. */
import type { status } from '@grpc/grpc-js';
import type { IncomingCall } from '@pact-journal/rpc-server';

type LogLine = (fields: object, message: string) => void;

/** A pino logger fits. */
export interface MemberLog extends Readonly<Record<'debug' | 'info' | 'warn' | 'error', LogLine>> {
  isLevelEnabled(level: 'debug'): boolean;
}

export interface SpanRecorder {
  /** Records an operation that has just ended. With a request id, it is a part of that call. */
  ended(
    name: string,
    durationMs: number,
    requestId: string | undefined,
    attributes: Readonly<Record<string, string | number>>,
  ): void;
  /** Records a call, or one item of a stream. */
  called(
    call: Pick<IncomingCall, 'header' | 'path'>,
    requestId: string | undefined,
    code: status,
    durationMs: number,
  ): void;
}
