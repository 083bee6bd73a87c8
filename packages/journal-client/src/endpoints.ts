import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { firstConnected, firstRelease, isConnecting, REQUEST_ID_KEY } from '@pact-journal/journal-proto';
import { JournalClientError } from './errors.ts';
import type { ResolvedClientOptions } from './options.ts';

/** Each command of a person opens a connection. A delay of 100 ms is too short to notice if the first server is lost. */
const HEAD_START_MS = 100;

/** A server and the connection to it. */
export interface Endpoint {
  readonly address: string;
  readonly client: Client;
}

/** The configured servers, in the order in which calls try them. The last one that answered comes first. */
export class Endpoints {
  readonly #options: ResolvedClientOptions;
  readonly #open = new Map<string, Endpoint>();
  #order: string[];
  #closed = false;

  constructor(options: ResolvedClientOptions) {
    this.#options = options;
    this.#order = [...options.endpoints];
  }

  get addresses(): readonly string[] {
    return this.#order;
  }

  /** Returns the connection to a server, and opens it if necessary. Throws `closed`. */
  at(address: string): Endpoint {
    if (this.#closed) throw new JournalClientError('closed', 'the client was closed');
    let endpoint = this.#open.get(address);
    if (endpoint === undefined) {
      const isLocal = address.startsWith('unix:');
      const client = new Client(address, isLocal ? credentials.createInsecure() : this.#options.credentials, {
        'grpc.max_receive_message_length': this.#options.maxMessageBytes,
        'grpc.max_send_message_length': this.#options.maxMessageBytes,
        'grpc.initial_reconnect_backoff_ms': 50,
        'grpc.min_reconnect_backoff_ms': 50,
        'grpc.max_reconnect_backoff_ms': 1_000,
        // Detects a server that lost its power.
        'grpc.keepalive_time_ms': 10_000,
        'grpc.keepalive_timeout_ms': 5_000,
        'grpc.enable_retries': 0,
        ...this.#options.channelOptions,
      });
      endpoint = { address, client };
      this.#open.set(address, endpoint);
    }
    return endpoint;
  }

  /**
   * Returns the first of these servers that accepts a connection. If none does, returns the first one that refused, so
   * that the call fails with its reason. Returns undefined if no server responded within `timeoutMs`.
   */
  async connect(
    addresses: readonly string[],
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Endpoint | undefined> {
    const servers = addresses.map((address) => this.at(address));
    const connected = await firstConnected(servers, timeoutMs, signal, HEAD_START_MS);
    return connected ?? servers.find((server) => !isConnecting(server));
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
    metadata.set(firstRelease.READS_JSON_KEY, '1');
    const token = await this.#options.token();
    if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
    if (requestId !== undefined) metadata.set(REQUEST_ID_KEY, requestId);
    return metadata;
  }

  close(): void {
    this.#closed = true;
    for (const { client } of this.#open.values()) client.close();
    this.#open.clear();
  }
}
