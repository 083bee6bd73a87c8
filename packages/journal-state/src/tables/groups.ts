import { SegmentLog } from '../past/segment-log.ts';
import { namesNode } from '../parse/scope.ts';
import { Past } from '../past/past.ts';
import type { ComputeNodeId, NodeGroup } from '../types.ts';
import { GroupHistory } from './group-history.ts';
import type { GroupHistoryState, GroupVersion } from './group-history.ts';

export type { GroupVersion };

/** A group, or the names of those that exist, in the order of their creation. */
type GroupsRow = GroupHistoryState | { readonly present: readonly string[]; readonly revision: number };

/** Groups of nodes, with their history. The table follows from the entries. */
export class GroupTable {
  readonly #past: Past;
  readonly #log: SegmentLog;
  readonly #versions = new Map<string, GroupHistory>();
  readonly #present = new Map<string, GroupVersion>();
  /** The names of each node's groups. Built on demand, because every boot needs them. */
  #ofNodes: Map<ComputeNodeId, string[]> | undefined;
  /** Increases with each change. */
  revision = 0;

  constructor(past = new Past()) {
    this.#past = past;
    this.#log = past.log('index/groups', new SegmentLog());
  }

  get size(): number {
    return this.#present.size;
  }

  /** True if there has ever been a group. */
  get hasChanged(): boolean {
    return this.#versions.size > 0;
  }

  get(name: string): readonly ComputeNodeId[] | undefined {
    return this.#present.get(name)?.nodes;
  }

  /** Returns the names of all groups that have ever existed. */
  names(): Iterable<string> {
    return this.#versions.keys();
  }

  /** Returns a group right after an entry, or now. */
  at(name: string, sequence = Infinity): GroupVersion {
    return (
      this.#versions.get(name)?.at(sequence) ?? {
        name,
        nodes: [],
        order: 0,
        sequence: -1,
      }
    );
  }

  /** Returns the entries that have changed the nodes of a group, the newest first. A change of the order alone does not count. */
  *changesOf(name: string): Generator<number, void, undefined> {
    let after: GroupVersion | undefined;
    for (const version of this.#versions.get(name)?.newestFirst() ?? []) {
      const { nodes } = version;
      if (after && (after.nodes.length !== nodes.length || after.nodes.some((id, at) => id !== nodes[at])))
        yield after.sequence;
      after = version;
    }
    if (after !== undefined) yield after.sequence;
  }

  /** Returns the groups that an entry has set, or has taken removed nodes from, sorted by name. */
  setBy(sequence: number): readonly string[] {
    return [...this.#versions.keys()].filter((name) => this.at(name, sequence).sequence === sequence).sort();
  }

  /** Returns the entries that have set a group which contained the node before or afterward. */
  historyOf(nodeId: ComputeNodeId): readonly number[] {
    return [...this.#versions.values()].flatMap((history) => {
      const versions = Array.from(history.newestFirst(), ({ nodes, sequence }) => ({
        isIn: namesNode({ Nodes: nodes }, nodeId),
        sequence,
      })).reverse();
      return versions.flatMap(({ isIn, sequence }, at) => (isIn || versions[at - 1]?.isIn ? sequence : []));
    });
  }

  /** Returns all groups, sorted by name. */
  all(): readonly (NodeGroup & { readonly nodes: readonly ComputeNodeId[] })[] {
    return Array.from(this.#present.values(), ({ name, nodes, order }) =>
      order === 0 ? { name, nodes } : { name, nodes, order },
    ).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the groups of a node right after an entry, or now. The one whose values win comes last. */
  of(nodeId: ComputeNodeId, sequence?: number): readonly string[] {
    if (sequence === undefined) return (this.#ofNodes ??= this.#index()).get(nodeId) ?? [];
    return Array.from(this.#versions.keys(), (name) => this.at(name, sequence))
      .filter(({ nodes }) => namesNode({ Nodes: nodes }, nodeId))
      .sort(byOrder)
      .map(({ name }) => name);
  }

  #index(): Map<ComputeNodeId, string[]> {
    const index = new Map<ComputeNodeId, string[]>();
    for (const { name, nodes } of [...this.#present.values()].sort(byOrder))
      for (const id of nodes) index.set(id, [...(index.get(id) ?? []), name]);
    return index;
  }

  /** Returns the nodes whose layers would change: those that join or leave, or all of them if the order changes. */
  changedBy(group: NodeGroup): readonly ComputeNodeId[] {
    const present = this.at(group.name);
    const [before, after] = [new Set(present.nodes), new Set(group.nodes)];
    const isReordered = group.order !== undefined && group.order !== present.order;
    return [...new Set([...before, ...after])].filter(
      (id) => isReordered || before.has(id) !== after.has(id),
    );
  }

  /** Without an order, the group keeps the one that it has. */
  set({ name, nodes, order = this.at(name).order }: NodeGroup, sequence = 0): void {
    const version = { name, nodes: [...(nodes ?? [])], order, sequence };
    const history = this.#versions.get(name);
    if (history === undefined) this.#versions.set(name, new GroupHistory(this.#past, this.#log, version));
    else history.add(version);
    if (nodes === null) this.#present.delete(name);
    else this.#present.set(name, version);
    this.#ofNodes = undefined;
    this.revision += 1;
  }

  /** Takes removed nodes out of their groups. Groups without nodes end. */
  forget(removed: readonly ComputeNodeId[], sequence = 0): void {
    if (this.#present.size === 0) return;
    const gone = new Set(removed);
    for (const { name, nodes } of [...this.#present.values()]) {
      const left = nodes.filter((id) => !gone.has(id));
      if (left.length < nodes.length) this.set({ name, nodes: left.length === 0 ? null : left }, sequence);
    }
  }

  capturePresent(): Iterable<GroupsRow> {
    const groups = Array.from(this.#versions.values(), (history) => history.freeze());
    return [...groups, { present: [...this.#present.keys()], revision: this.revision }];
  }

  restorePresent(row: GroupsRow): void {
    if ('newest' in row) {
      this.#versions.set(row.newest.name, new GroupHistory(this.#past, this.#log, row.newest).restore(row));
      return;
    }
    for (const name of row.present) this.#present.set(name, this.at(name));
    this.revision = row.revision;
  }
}

type Ordered = Pick<GroupVersion, 'name' | 'order'>;

export const byOrder = (a: Ordered, b: Ordered): number => a.order - b.order || (a.name < b.name ? -1 : 1);
