import type { NodeId } from '@pact-journal/raft-core';

/**
 * The nodes that are connected, each with its address. If two processes had the same id, each would get only a part of the
 * answers. So the first one keeps the id until it is gone.
 */
export class ConnectedCallers {
  readonly #callers = new Map<NodeId, { readonly address: string; streams: number }>();

  /** Counts a stream of a node. Returns a function that must be called at its end. */
  add(id: NodeId, address: string): () => void {
    const caller = this.#callers.get(id) ?? { address, streams: 0 };
    this.#callers.set(id, caller);
    caller.streams += 1;
    return () => {
      caller.streams -= 1;
      if (caller.streams === 0) this.#callers.delete(id);
    };
  }

  has(id: NodeId): boolean {
    return this.#callers.has(id);
  }

  /** Returns the address of another process with this id, or undefined. */
  findOther(id: NodeId, address: string): string | undefined {
    const other = this.#callers.get(id)?.address;
    return address === '' || other === address ? undefined : other;
  }
}
