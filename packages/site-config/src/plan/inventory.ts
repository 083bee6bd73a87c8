/** Decides which virtual cluster and which groups each node has after a site is applied. */
import { foldNames, LISTED_NODES_MAX } from '@pact-journal/journal-state';
import type { ComputeNodeId, NodeGroup, NodesMove, VClusterId } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { nodesNamed } from '../input/host-list.ts';
import type { SiteMembers } from '../input/site-layout.ts';
import type { Present } from './present.ts';

export class Inventory {
  readonly #present: Present;
  readonly #prune: boolean;
  readonly #ownNodes: ReadonlySet<ComputeNodeId>;
  readonly #groups = new Map<string, SiteMembers>();
  readonly #vclusters = new Map<VClusterId, SiteMembers>();
  readonly #resolved = new Map<SiteMembers, readonly ComputeNodeId[] | 'resolving'>();

  /** With `prune`, a virtual cluster that lists its nodes loses all others. The `ownNodes` leave in any case, unless they are listed. */
  constructor(
    members: readonly SiteMembers[],
    present: Present,
    prune: boolean,
    ownNodes: ReadonlySet<ComputeNodeId> = new Set(),
  ) {
    this.#ownNodes = ownNodes;
    this.#present = present;
    this.#prune = prune;
    for (const each of members)
      if ('Group' in each.scope) this.#groups.set(each.scope.Group, each);
      else this.#vclusters.set(each.scope.VCluster, each);
  }

  /** Replaces `@NAME` by the nodes that the group or the virtual cluster will have. Returns each node once, sorted. */
  nodesOf(names: readonly string[], where: string): readonly ComputeNodeId[] {
    return [
      ...new Set(names.flatMap((name) => nodesNamed(where, name, (group) => this.#selected(group, where)))),
    ].sort();
  }

  moves(): readonly NodesMove[] {
    const wanted = new Map<ComputeNodeId, VClusterId | null>();
    for (const [vcluster, members] of this.#vclusters)
      for (const node of this.#listed(members)) {
        const other = wanted.get(node);
        if (other !== undefined)
          throw new SiteConfigError(
            'invalidInput',
            `${members.where}: nodes: ${node} is in the virtual cluster ${String(other)} too: a node has only one, but any number of groups`,
          );
        wanted.set(node, vcluster);
      }
    if (this.#prune)
      for (const [node, from] of this.#present.assignments)
        if (from !== null && this.#vclusters.has(from) && !wanted.has(node)) wanted.set(node, null);
    for (const node of this.#ownNodes) if (!wanted.has(node)) wanted.set(node, null);
    const moves = new Map<string, NodesMove & { readonly nodes: ComputeNodeId[] }>();
    for (const [node, to] of wanted) {
      const from = this.#present.assignments.get(node) ?? null;
      const move = moves.get(JSON.stringify([from, to])) ?? { from, nodes: [], to };
      move.nodes.push(node);
      if (from !== to) moves.set(JSON.stringify([from, to]), move);
    }
    return [...moves.values()].flatMap((move) =>
      listsOf(move.nodes.sort()).map((nodes) => ({ ...move, nodes })),
    );
  }

  /** Returns the groups whose nodes or order change. */
  groups(): readonly NodeGroup[] {
    return [...this.#groups].flatMap(([name, members]): readonly NodeGroup[] => {
      const present = this.#present.groups.find((group) => group.name === name);
      const nodes = this.#selected(name, members.where);
      const order = members.order ?? present?.order ?? 0;
      const isSame =
        foldNames(nodes) === foldNames(present?.nodes ?? []) &&
        (present === undefined || order === (present.order ?? 0));
      return isSame ? [] : [{ name, nodes: nodes.length === 0 ? null : nodes, order }];
    });
  }

  #selected(name: string, where: string): readonly ComputeNodeId[] {
    const group = this.#groups.get(name);
    if (group?.nodes !== undefined) return this.#listed(group);
    const stored = this.#present.groups.find((each) => each.name === name);
    if (stored !== undefined || group !== undefined) return stored?.nodes ?? [];
    const vcluster = this.#vclusters.get(name);
    const assigned = [...this.#present.assignments].flatMap(([node, to]) => (to === name ? [node] : []));
    if (vcluster === undefined && assigned.length === 0)
      throw new SiteConfigError(
        'invalidInput',
        `${where}: @${name}: no group and no virtual cluster with this name has nodes`,
      );
    const elsewhere = [...this.#vclusters.values()].filter(
      (each) => each !== vcluster && this.#resolved.get(each) !== 'resolving',
    );
    const leaving = new Set(assigned.length === 0 ? [] : elsewhere.flatMap((each) => this.#listed(each)));
    const staying =
      vcluster !== undefined && this.#prune
        ? []
        : assigned.filter((node) => !leaving.has(node) && !this.#ownNodes.has(node));
    return [...staying, ...(vcluster === undefined ? [] : this.#listed(vcluster))];
  }

  #listed(members: SiteMembers): readonly ComputeNodeId[] {
    const known = this.#resolved.get(members);
    if (known === 'resolving')
      throw new SiteConfigError(
        'invalidInput',
        `${members.where}: nodes: the list refers to itself through @NAME`,
      );
    if (known !== undefined) return known;
    this.#resolved.set(members, 'resolving');
    const nodes = this.nodesOf(members.nodes ?? [], members.where);
    this.#resolved.set(members, nodes);
    return nodes;
  }
}

/** Splits nodes into lists that fit into an entry. */
export function listsOf(nodes: readonly ComputeNodeId[]): readonly (readonly ComputeNodeId[])[] {
  const count = Math.ceil(nodes.length / LISTED_NODES_MAX);
  return Array.from({ length: count }, (_, at) =>
    nodes.slice(at * LISTED_NODES_MAX, (at + 1) * LISTED_NODES_MAX),
  );
}
