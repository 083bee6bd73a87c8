/** The connections of a client to the members, and what it does after a failed call. */
import type { Client, ServiceError } from '@grpc/grpc-js';
import { firstConnected, isConnecting } from './connect.ts';

/** A member and the connection to it. */
export interface PooledConnection<Stub extends Client = Client> {
  readonly address: string;
  readonly client: Stub;
}

/** Keeps one connection per address. A subclass decides the order in which calls try the members. */
export class ConnectionPool<Stub extends Client = Client> {
  readonly #connections = new Map<string, PooledConnection<Stub>>();
  readonly #open: (address: string) => Stub;
  readonly #headStartMs: number | undefined;

  constructor(open: (address: string) => Stub, headStartMs?: number) {
    this.#open = open;
    this.#headStartMs = headStartMs;
  }

  /** Returns the connection to a member, and opens it if necessary. */
  at(address: string): PooledConnection<Stub> {
    const connection = this.#connections.get(address) ?? { address, client: this.#open(address) };
    this.#connections.set(address, connection);
    return connection;
  }

  /**
   * Returns the first of these members that accepts a connection. If none does, returns the first one that refused, so
   * that the call fails with its reason. Returns undefined if no member responded within `timeoutMs`.
   */
  async connect(
    addresses: readonly string[],
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<PooledConnection<Stub> | undefined> {
    const members = addresses.map((address) => this.at(address));
    const connected = await firstConnected(members, timeoutMs, signal, this.#headStartMs);
    return connected ?? members.find((member) => !isConnecting(member));
  }

  close(): void {
    for (const { client } of this.#connections.values()) client.close();
  }
}

export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'details' in error;
}
