/** Adapts the arguments of `BootServer.boot` and `BootServer.subscribe` in the first release. */
import type { CallStatus, Frame } from '@pact-journal/rpc-server';
import type { BootResponse } from '../server/response.ts';
import type { BootConditions } from '../server/validate.ts';

/** @deprecated Use `ResponseStream` of `@pact-journal/rpc-server`. */
export interface ServerCall {
  sendHeaders(more?: Readonly<Record<string, string>>): void;
  /** Queues one message. Returns false if enough is queued. */
  write(frame: Frame): boolean;
  /** Sends the frames in `closing`, then the status. */
  end(status: CallStatus, closing?: readonly Uint8Array[]): void;
  abort(): void;
  /** The owner of the call calls this when the queue has room again. */
  onDrain: (() => void) | undefined;
  /** The owner of the call calls this once when the call has ended. */
  onClose: (() => void) | undefined;
  readonly closed: boolean;
  readonly share: unknown;
}

export function responseOf(call: BootResponse | ServerCall): BootResponse {
  if ('onceClosed' in call) return call;
  return {
    share: call.share,
    get closed() {
      return call.closed;
    },
    get onDrain() {
      return call.onDrain;
    },
    set onDrain(listener) {
      call.onDrain = listener;
    },
    onceClosed: (listener) => {
      const earlier = call.onClose;
      call.onClose = () => {
        earlier?.();
        listener();
      };
    },
    sendHeaders: (more) => call.sendHeaders(more),
    write: (frame) => call.write(frame),
    end: (status, closing) => call.end(status, closing),
    abort: () => call.abort(),
  };
}

/** A number is the lowest sequence. In the first release, every client applied the node delta itself. */
export function conditionsOf(conditions: BootConditions | number | undefined): BootConditions {
  if (typeof conditions === 'object') return conditions;
  return { minSequence: conditions, knownOverlay: undefined, appliesDelta: true };
}
