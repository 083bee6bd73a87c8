/** Serves boots and subscriptions in a server of grpc-js. */
import { Metadata } from '@grpc/grpc-js';
import type { ServerWritableStream, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';
import { FOLLOWS_KEY, stream } from '@pact-journal/journal-proto';
import { FRAME_PREFIX_BYTES } from '@pact-journal/rpc-server';
import type { CallStatus, Frame } from '@pact-journal/rpc-server';
import type { BootServer } from '../server/boot-server.ts';
import { statusOf } from '../server/status.ts';
import { parseConditions } from '../server/validate.ts';
import type { ServerCall } from './server-call.ts';

const asIs = (message: Buffer): Buffer => message;
const { streamBootConfig, subscribeConfigUpdates } = stream.BootConfigServiceDefinition;

/** @deprecated Use `bootMethods` with an `RpcServer` of `@pact-journal/rpc-server`. */
export const bootServiceDefinition: ServiceDefinition = {
  streamBootConfig: { ...streamBootConfig, responseSerialize: asIs },
  subscribeConfigUpdates: { ...subscribeConfigUpdates, responseSerialize: asIs },
};

/** @deprecated Use `bootMethods` with an `RpcServer` of `@pact-journal/rpc-server`. */
export function bootServiceHandlers(server: BootServer): UntypedServiceImplementation {
  return {
    streamBootConfig: (call: ServerWritableStream<stream.BootConfigRequest, Buffer>) => {
      const response = new GrpcJsResponse(call);
      try {
        const conditions = parseConditions((name) => response.header(name));
        server.boot(response, server.ofAssignedNode(call.request), conditions);
      } catch (error) {
        response.end(statusOf(error));
      }
    },
    subscribeConfigUpdates: (call: ServerWritableStream<stream.SubscribeRequest, Buffer>) => {
      const response = new GrpcJsResponse(call);
      server.subscribe(response, server.ofAssignedNode(call.request), {
        follows: response.header(FOLLOWS_KEY),
      });
    },
  };
}

class GrpcJsResponse implements ServerCall {
  onClose: (() => void) | undefined;
  onDrain: (() => void) | undefined;
  closed = false;
  readonly share: unknown;
  readonly #call: ServerWritableStream<unknown, Buffer>;
  #ended = false;

  constructor(call: ServerWritableStream<unknown, Buffer>) {
    this.#call = call;
    this.share = call.getPeer();
    call.on('drain', () => this.onDrain?.());
    for (const event of ['cancelled', 'finish', 'error']) call.on(event, () => this.#close());
  }

  /** Returns the first value of a key in the metadata of the request. */
  header(name: string): string | undefined {
    return this.#call.metadata.get(name)[0]?.toString();
  }

  sendHeaders(more: Readonly<Record<string, string>> = {}): void {
    this.#call.sendMetadata(metadataOf(more));
  }

  write(frame: Frame): boolean {
    if (this.closed || this.#ended) return true;
    let hasRoom = true;
    for (const message of messagesIn(frame)) hasRoom = this.#call.write(message);
    return hasRoom;
  }

  end({ code, message, trailers }: CallStatus, closing: readonly Uint8Array[] = []): void {
    if (this.closed || this.#ended) return;
    this.write(closing);
    this.#ended = true;
    const metadata = metadataOf(trailers);
    if (code === 0) this.#call.end(metadata);
    else this.#call.emit('error', { code, details: message, metadata });
  }

  abort(): void {
    this.#call.destroy();
    this.#close();
  }

  #close(): void {
    if (this.closed) return;
    this.closed = true;
    this.onClose?.();
  }
}

function metadataOf(values: Readonly<Record<string, string>>): Metadata {
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(values)) metadata.set(key, value);
  return metadata;
}

/** Returns the messages in the pieces of some frames, without their prefixes. */
function* messagesIn(pieces: readonly Uint8Array[]): Generator<Buffer, void> {
  const bytes = Buffer.concat(pieces);
  for (let at = 0; at < bytes.length;) {
    const end = at + FRAME_PREFIX_BYTES + bytes.readUInt32BE(at + 1);
    yield bytes.subarray(at + FRAME_PREFIX_BYTES, end);
    at = end;
  }
}
