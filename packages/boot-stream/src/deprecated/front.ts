import type { AddressInfo, Socket } from 'node:net';
import { peerName, RpcServer } from '@pact-journal/rpc-server';
import type * as rpc from '@pact-journal/rpc-server';
import { statusOf } from '../server/status.ts';
import { Forwarder, FRONT_PEER_KEY } from './forwarder.ts';
import { frontMethods } from './front-methods.ts';
import type { FrontCaller } from './front-methods.ts';
import type { Admission, Admitted, BootFrontOptions, BootFrontStats, FrontTls } from './front-types.ts';

const ANYBODY: Admitted = { type: 'admitted', metadata: {}, expiresAtMs: Infinity };

/**
 * Serves boots and subscriptions, and forwards all other calls to a server of grpc-js.
 *
 * @deprecated Use `bootMethods` with an `RpcServer` of `@pact-journal/rpc-server`.
 */
export class BootFront {
  readonly #options: BootFrontOptions;
  readonly #server: RpcServer<FrontCaller>;
  readonly #forwarder: Forwarder;
  /** The metadata that forwarded calls get for each connection. */
  readonly #peers = new WeakMap<Socket, Readonly<Record<string, string>>>();

  constructor(options: BootFrontOptions) {
    this.#options = options;
    this.#forwarder = new Forwarder(options.grpcServer);
    this.#server = new RpcServer<FrontCaller>({
      ...listenerOptions(options),
      methods: frontMethods(options),
      statusOf,
      admit: (head) => this.#admit(head),
      forward: (stream, headers, caller, breakOff) => {
        const metadata =
          caller === undefined ? {} : { ...this.#peers.get(caller.socket), ...caller.metadata };
        return this.#forwarder.forward(stream, headers, metadata, breakOff);
      },
    });
  }

  /** Listens on a TCP port. Rejects if the address cannot be bound. */
  listen(host: string, port: number): Promise<AddressInfo> {
    return this.#server.listen(host, port);
  }

  /** Ends the subscriptions, waits at most `graceMs` for other calls, and closes all connections. Idempotent. */
  async close(graceMs = 5_000): Promise<void> {
    this.#options.bootServer.close();
    await this.#server.close(graceMs);
    await this.#forwarder.close();
  }

  /** Uses these certificates for new connections. Only for a front with `tls`. */
  renewTls(tls: Pick<FrontTls, 'key' | 'cert' | 'ca' | 'minVersion'>): void {
    this.#server.renewTls(tls);
  }

  stats(): BootFrontStats {
    return { ...this.#server.stats(), forwardedStreams: this.#forwarder.openStreams };
  }

  #admit(head: rpc.CallHead): rpc.Admission<FrontCaller> | Promise<rpc.Admission<FrontCaller>> {
    const { admit, peerMetadata } = this.#options;
    const { socket } = head;
    if (!this.#peers.has(socket))
      this.#peers.set(socket, { ...peerMetadata?.(socket), [FRONT_PEER_KEY]: peerName(socket) });
    const identified = (admission: Admission): rpc.Admission<FrontCaller> =>
      admission.type === 'refused'
        ? admission
        : { ...admission, identity: { metadata: admission.metadata, socket } };
    const admission = admit === undefined ? ANYBODY : admit(head);
    if (!(admission instanceof Promise)) return identified(admission);
    return admission.then(identified, (error: unknown) => ({ type: 'refused', status: statusOf(error) }));
  }
}

function listenerOptions(options: BootFrontOptions): Omit<rpc.RpcServerOptions<FrontCaller>, 'methods'> {
  const { perAddress, onFlood } = options;
  return withoutUndefined({
    tls: options.tls,
    maxConnections: options.connectionsMax,
    perAddress: perAddress && { ...perAddress, maxConnections: perAddress.connectionsMax },
    maxStreamsPerConnection: options.streamsPerConnectionMax,
    keepAliveIntervalMs: options.keepAliveIntervalMs,
    keepAliveTimeoutMs: options.keepAliveTimeoutMs,
    maxSessionMemoryBytes: options.sessionMemoryBytesMax,
    maxHeaderBytes: options.headerSizeBytesMax,
    handshakeTimeoutMs: options.handshakeTimeoutMs,
    idleTimeoutMs: options.idleTimeoutMs,
    stallTimeoutMs: options.stallTimeoutMs,
    onFlood: (address: string, reason: string) => {
      if (reason === 'flood' || reason === 'stalled') onFlood?.(address, reason);
    },
    onHandshakeFailure: (error: Error) => options.onHandshakeFailure?.(error),
  });
}

type Defined<Values> = { [Key in keyof Values]?: Exclude<Values[Key], undefined> };

function withoutUndefined<Values extends object>(values: Values): Defined<Values> {
  return Object.fromEntries(
    Object.entries(values).filter(([, value]) => value !== undefined),
  ) as Defined<Values>;
}
