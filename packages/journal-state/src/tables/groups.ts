import type { ComputeNodeId, NodeGroup } from '../types.ts';

/** Groups of nodes. The table follows from the entries. */
export class GroupTable {
  readonly #groups = new Map<string, readonly ComputeNodeId[]>();
  #hasChanged = false;

  get size(): number {
    return this.#groups.size;
  }

  /** True if there has ever been a group. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  get(name: string): readonly ComputeNodeId[] | undefined {
    return this.#groups.get(name);
  }

  /** Returns all groups, sorted by name. */
  all(): readonly { readonly name: string; readonly nodes: readonly ComputeNodeId[] }[] {
    return Array.from(this.#groups, ([name, nodes]) => ({ name, nodes })).sort((a, b) =>
      a.name < b.name ? -1 : 1,
    );
  }

  set({ name, nodes }: NodeGroup): void {
    this.#hasChanged = true;
    if (nodes === null) this.#groups.delete(name);
    else this.#groups.set(name, [...nodes]);
  }

  /** Takes removed nodes out of their groups. Groups without nodes end. */
  forget(removed: readonly ComputeNodeId[]): void {
    if (this.#groups.size === 0) return;
    const gone = new Set(removed);
    for (const [name, nodes] of this.#groups) {
      const left = nodes.filter((id) => !gone.has(id));
      if (left.length === 0) this.#groups.delete(name);
      else if (left.length < nodes.length) this.#groups.set(name, left);
    }
  }
}
