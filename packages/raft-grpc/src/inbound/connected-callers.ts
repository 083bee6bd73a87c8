import type { NodeId } from '@pact-journal/raft-core';

interface Caller {
  readonly address: string;
  streams: number;
  readonly whenGone: Set<() => void>;
}

/**
 * The nodes that are connected, each with its address. If two processes had the same id, each would get only a part of the
 * answers. So the first one keeps the id until it is gone.
 */
export class ConnectedCallers {
  readonly #callers = new Map<NodeId, Caller>();

  /** Counts a stream of a node. Returns a function that must be called at its end. */
  add(id: NodeId, address: string): () => void {
    const caller = this.#callers.get(id) ?? { address, streams: 0, whenGone: new Set() };
    this.#callers.set(id, caller);
    caller.streams += 1;
    return () => {
      caller.streams -= 1;
      if (caller.streams > 0) return;
      this.#callers.delete(id);
      for (const listener of caller.whenGone) listener();
    };
  }

  has(id: NodeId): boolean {
    return this.#callers.has(id);
  }

  /** Resolves when the node has no stream, or after the timeout. */
  untilGone(id: NodeId, timeoutMs: number): Promise<void> {
    const listeners = this.#callers.get(id)?.whenGone;
    if (listeners === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        listeners.delete(finish);
        resolve();
      };
      const timer = setTimeout(finish, timeoutMs).unref();
      listeners.add(finish);
    });
  }

  /** Returns the address of another process with this id, or undefined. */
  findOther(id: NodeId, address: string): string | undefined {
    const other = this.#callers.get(id)?.address;
    return address === '' || other === address ? undefined : other;
  }
}
