import { credentials, Metadata } from '@grpc/grpc-js';
import type { ChannelCredentials, ChannelOptions } from '@grpc/grpc-js';
import { stream } from '@pact-journal/journal-proto';
import { ConnectionPool, type PooledConnection } from '@pact-journal/journal-proto/internal/pool';
import { BootStreamError } from '../errors.ts';

/** The addresses of the members, and how to connect to them. */
export interface EndpointsOptions {
  /** The members, as `host:port`. At least one. */
  readonly endpoints: readonly string[];
  /** Default: no TLS. */
  readonly credentials?: ChannelCredentials;
  /** Options of grpc-js for each connection. */
  readonly channelOptions?: ChannelOptions;
  /** A bearer token for every call. */
  readonly token?: string;
}

/** A member and the connection to it. */
export type MemberConnection = PooledConnection<stream.BootConfigServiceClient>;

/**
 * The members that a client can call. The client chooses the first one at random, so that many nodes spread over all
 * members. It keeps a member that works.
 */
export class MemberConnections extends ConnectionPool<stream.BootConfigServiceClient> {
  /** In the order in which the client tries them. */
  readonly #endpoints: string[];
  readonly #token: string | undefined;
  #preferred: number;

  constructor(options: EndpointsOptions) {
    if (options.endpoints.length === 0)
      throw new BootStreamError('invalidRequest', 'name at least one endpoint');
    const channelCredentials = options.credentials ?? credentials.createInsecure();
    super(
      (address) =>
        new stream.BootConfigServiceClient(address, channelCredentials, {
          'grpc.max_receive_message_length': 4 * 1024 * 1024,
          'grpc.use_local_subchannel_pool': 1,
          'grpc.keepalive_time_ms': 30_000, // a member that lost power does not close its connections
          'grpc.max_reconnect_backoff_ms': 10_000, // after a power cut, nodes wait for the journal
          ...options.channelOptions,
        }),
    );
    this.#endpoints = [...new Set(options.endpoints)].map((address) => this.at(address).address);
    this.#token = options.token;
    this.#preferred = Math.floor(Math.random() * this.#endpoints.length);
  }

  get count(): number {
    return this.#endpoints.length;
  }

  /**
   * Returns the nth member to try, from 0. If a member does not accept the connection in a fraction of a second, the
   * next one that does takes its place. Fails with `unavailable` if none has answered after `timeoutMs`.
   */
  async next(attempt: number, timeoutMs: number, signal: AbortSignal | undefined): Promise<MemberConnection> {
    const { length } = this.#endpoints;
    const at = (this.#preferred + attempt) % length;
    const candidates = [...this.#endpoints.slice(at), ...this.#endpoints.slice(0, at)];
    const endpoint = await this.connect(candidates, timeoutMs, signal);
    if (signal?.aborted === true) throw new BootStreamError('cancelled', 'the caller gave up');
    const [planned] = candidates;
    if (endpoint === undefined || planned === undefined) {
      const reason = 'no connection established, no response in time';
      throw new BootStreamError('unavailable', `${candidates.join(', ')}: ${reason}`);
    }
    // Another call may have changed the order in the meantime.
    this.#endpoints[this.#endpoints.indexOf(endpoint.address)] = this.#endpoints[at] ?? planned;
    this.#endpoints[at] = endpoint.address;
    return endpoint;
  }

  /** Returns the metadata for a call. */
  metadata(): Metadata {
    const metadata = new Metadata();
    if (this.#token !== undefined) metadata.set('authorization', `Bearer ${this.#token}`);
    return metadata;
  }

  prefer(endpoint: MemberConnection): void {
    this.#preferred = this.#endpoints.indexOf(endpoint.address);
  }
}
