import { CODES, RpcError } from '../status.ts';
import type { CallConnection, CallStream } from './call-stream.ts';

/** The default limit for all connections of one caller together, in bytes. */
export const CALLER_MEMORY_BYTES = 256 * 1024 * 1024;

export interface MemoryLimits {
  /** The limit for one connection, in bytes. */
  readonly maxConnectionBytes: number;
  /** The limit for all connections of one caller together, in bytes. */
  readonly maxCallerBytes: number;
}

/**
 * Counts the memory of incomplete requests and unsent responses, per connection and per caller. Shared messages do not
 * count.
 */
export class RequestMemory {
  readonly #limits: MemoryLimits;
  readonly #connections = new Map<CallConnection, number>();
  readonly #callers = new Map<unknown, number>();

  constructor(limits: MemoryLimits) {
    this.#limits = limits;
  }

  /** Returns the counter of one call. */
  open(stream: CallStream, caller: unknown): CallMemory {
    return new CallMemory(stream, (session, bytes) => this.#add(session, caller, bytes));
  }

  #add(session: CallConnection, caller: unknown, bytes: number): boolean {
    const ofConnection = (this.#connections.get(session) ?? 0) + bytes;
    const ofCaller = (this.#callers.get(caller) ?? 0) + bytes;
    const { maxConnectionBytes, maxCallerBytes } = this.#limits;
    if (bytes > 0 && (ofConnection > maxConnectionBytes || ofCaller > maxCallerBytes)) return false;
    store(this.#connections, session, ofConnection);
    store(this.#callers, caller, ofCaller);
    return true;
  }
}

function store<Key>(counts: Map<Key, number>, key: Key, bytes: number): void {
  if (bytes === 0) counts.delete(key);
  else counts.set(key, bytes);
}

/** Returns the error for a connection or a caller that has reached its limit. */
export function noRoom(): RpcError {
  const message = 'this caller has too much waiting: read the answers and finish the requests first';
  return new RpcError(CODES.resourceExhausted, message);
}

/** Counts the memory of one call. */
export class CallMemory {
  readonly #stream: CallStream;
  readonly #add: (session: CallConnection, bytes: number) => boolean;
  #session: CallConnection | undefined;
  #bytes = 0;

  constructor(stream: CallStream, add: (session: CallConnection, bytes: number) => boolean) {
    this.#stream = stream;
    this.#add = add;
  }

  /** Sets the memory of the call. Returns false and changes nothing if that exceeds a limit. */
  hold(bytes: number): boolean {
    if (bytes === this.#bytes) return true;
    if (this.#session === undefined) {
      // A closed stream keeps no data.
      if (this.#stream.destroyed) return true;
      this.#session = this.#stream.session;
      if (this.#session === undefined) return true;
      this.#stream.once('close', () => {
        this.hold(0);
        this.#session = undefined;
      });
    }
    if (!this.#add(this.#session, bytes - this.#bytes)) return false;
    this.#bytes = bytes;
    return true;
  }
}
