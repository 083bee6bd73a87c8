import { status } from '@grpc/grpc-js';
import type { Client, ClientDuplexStream, StatusObject } from '@grpc/grpc-js';
import { plain } from '../codec/snapshot.ts';
import { RaftTransportServiceDefinition } from '../gen/raft/v1/raft.ts';
import type { CallRequest, CallResponse } from '../gen/raft/v1/raft.ts';
import { asError, ask } from './snapshot-client.ts';

type Failure = Pick<StatusObject, 'code' | 'details'>;
interface Line {
  readonly stream: ClientDuplexStream<CallRequest, CallResponse>;
  settle?: (outcome: CallResponse | Failure) => void;
}

/** More simultaneous calls are unary. */
const STREAMS_MAX = 4;
const { call, calls } = RaftTransportServiceDefinition;

/** Makes calls on one connection. A stream has one call at a time and is reused, because a new one costs more than a call. */
export class CallStreams {
  readonly client: Client;
  readonly #idle = new Set<Line>();
  #busy = 0;
  #isClosed = false;

  constructor(client: Client) {
    this.client = client;
  }

  /** Fails with a `RaftGrpcError`. */
  async call(
    request: CallRequest,
    timeoutMs: number,
    doing: string,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    if (this.#busy >= STREAMS_MAX)
      return plain((await ask(this.client, call, request, timeoutMs, doing, signal)).data);
    const outcome = await this.#exchange(request, timeoutMs, signal);
    if ('data' in outcome) return plain(outcome.data);
    throw asError(outcome, signal, doing);
  }

  /** Calls in progress continue. */
  close(): void {
    this.#isClosed = true;
    for (const { stream } of this.#idle) stream.cancel();
    this.client.close();
  }

  #exchange(request: CallRequest, timeoutMs: number, signal?: AbortSignal): Promise<CallResponse | Failure> {
    const [line = this.#open()] = this.#idle;
    this.#idle.delete(line);
    this.#busy += 1;
    return new Promise((resolve) => {
      const abort = (): void => line.stream.cancel();
      const late = { code: status.DEADLINE_EXCEEDED, details: `no answer within ${timeoutMs} ms` };
      const timer = setTimeout(() => line.settle?.(late), timeoutMs);
      signal?.addEventListener('abort', abort);
      line.settle = (outcome) => {
        line.settle = () => this.#idle.delete(line);
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
        this.#busy -= 1;
        if ('data' in outcome && !this.#isClosed) this.#idle.add(line);
        else abort();
        resolve(outcome);
      };
      line.stream.write(request);
    });
  }

  #open(): Line {
    const stream = this.client.makeBidiStreamRequest(
      calls.path,
      calls.requestSerialize,
      calls.responseDeserialize,
    );
    const line: Line = { stream };
    for (const event of ['data', 'error', 'status'])
      stream.on(event, (outcome: CallResponse | Failure) => line.settle?.(outcome));
    return line;
  }
}
