import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { REQUEST_ID_KEY } from '@pact-journal/journal-proto';
import { ConnectionPool, type PooledConnection } from '@pact-journal/journal-proto/internal/pool';
import { JournalClientError } from './errors.ts';
import type { ResolvedClientOptions } from './options.ts';

/** Each command of a person opens a connection. A delay of 100 ms is too short to notice if the first server is lost. */
const HEAD_START_MS = 100;

/** A server and the connection to it. */
export type Endpoint = PooledConnection;

/** The configured servers, in the order in which calls try them. The last one that answered comes first. */
export class Endpoints extends ConnectionPool {
  readonly #options: ResolvedClientOptions;
  #order: string[];
  #closed = false;

  constructor(options: ResolvedClientOptions) {
    super((address) => openClient(address, options), HEAD_START_MS);
    this.#options = options;
    this.#order = [...options.endpoints];
  }

  get addresses(): readonly string[] {
    return this.#order;
  }

  /** Throws `closed`. */
  override at(address: string): Endpoint {
    if (this.#closed) throw new JournalClientError('closed', 'the client was closed');
    return super.at(address);
  }

  /** Moves a server that answered to the front. */
  prefer(address: string): void {
    if (this.#order[0] === address || !this.#order.includes(address)) return;
    this.#order = [address, ...this.#order.filter((other) => other !== address)];
  }

  /** Moves a server that did not answer to the end. */
  defer(address: string): void {
    if (this.#order.length < 2 || !this.#order.includes(address)) return;
    this.#order = [...this.#order.filter((other) => other !== address), address];
  }

  /** Returns the metadata of a call, with a current token. */
  async metadata(requestId?: string): Promise<Metadata> {
    const metadata = new Metadata();
    const token = await this.#options.token();
    if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
    if (requestId !== undefined) metadata.set(REQUEST_ID_KEY, requestId);
    return metadata;
  }

  override close(): void {
    this.#closed = true;
    super.close();
  }
}

function openClient(address: string, options: ResolvedClientOptions): Client {
  const isLocal = address.startsWith('unix:');
  return new Client(address, isLocal ? credentials.createInsecure() : options.credentials, {
    'grpc.max_receive_message_length': options.maxMessageBytes,
    'grpc.max_send_message_length': options.maxMessageBytes,
    'grpc.initial_reconnect_backoff_ms': 50,
    'grpc.min_reconnect_backoff_ms': 50,
    'grpc.max_reconnect_backoff_ms': 1_000,
    // Detects a server that lost its power.
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 5_000,
    'grpc.enable_retries': 0,
    ...options.channelOptions,
  });
}
