/**
 * A `Moment` for a plan, which reads all nodes and can have many proposed entries. It builds its indexes in steps. Later commits
 * do not change it, so a query can pause while it reads one.
 */
import { isWhole, wholeItem } from '../apply/modify.ts';
import { partsOf } from '../parse/change-parts.ts';
import type { LayerWriter } from '../config/fold.ts';
import { isNode, NO_GROUPS } from '../config/layers-of.ts';
import type { MomentLayer } from '../moment/layer.ts';
import { Moment, type Proposed } from '../moment/moment.ts';
import { mapKinds } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import { isNodeList, nodesIn, scopeKey } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import { byOrder, type GroupVersion } from '../tables/groups.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type {
  ComputeNodeId,
  ConfigEntry,
  EntrySeq,
  NodeGroup,
  Scope,
  StateDelta,
  VClusterId,
  VClusterPolicy,
} from '../types.ts';
import { policyAt, withFields } from '../intent/policies.ts';

const NAMES_PER_STEP = 1_000;

/** The part of a proposed entry for one scope. */
interface Part {
  readonly write: LayerWriter;
  readonly delta: StateDelta | null;
  readonly sequence: EntrySeq;
}

export class ConfigVersion extends Moment {
  /** Old logs have moves without an entry. Those up to this position count. */
  readonly #assignedAt: number;
  /** Nodes that were registered later do not count. */
  readonly #time: string | undefined;
  readonly #wideParts = new Map<string, readonly Part[]>();
  /** By the name alone, because a `scopeKey` for each of 100,000 nodes takes long. */
  readonly #nodeParts = new Map<ComputeNodeId, readonly Part[]>();
  #partCount = 0;
  readonly #moves = new Map<ComputeNodeId, VClusterId | null>();
  readonly #groups = new Map<string, GroupVersion>();
  readonly #policies = new Map<VClusterId, VClusterPolicy>();
  #groupsOfNodes = new Map<ComputeNodeId, readonly string[]>();

  private constructor(tables: Tables, sequence: number, assignedAt: number) {
    super(tables, sequence);
    this.#assignedAt = assignedAt;
    this.#time = assignedAt < tables.entries.length ? tables.entries.get(assignedAt).timestamp : undefined;
    for (const name of tables.groups.names()) this.#groups.set(name, tables.groups.at(name, sequence));
  }

  /** Returns the version right after an entry, or the one at the time of this call. */
  static after(tables: Tables, sequence?: number): Steps<ConfigVersion> {
    const { length } = tables.entries;
    return new ConfigVersion(tables, sequence ?? length - 1, sequence ?? length).#indexGroups();
  }

  /** Returns the version right before an entry. */
  static *before(tables: Tables, { assignment, change, scope, sequence }: ConfigEntry): Steps<ConfigVersion> {
    const version = new ConfigVersion(tables, sequence - 1 - (change?.policies?.length ?? 0), sequence);
    for (const { from, nodes } of change?.moves ??
      (assignment ? [{ ...assignment, nodes: nodesIn(scope) }] : []))
      yield* version.#move(nodes, from);
    return yield* version.#indexGroups();
  }

  override assignment(id: ComputeNodeId): VClusterId | undefined {
    const { nodes } = this.tables;
    return (
      (this.#moves.has(id) ? this.#moves.get(id) : nodes.assignmentAt(id, this.#assignedAt)) ?? undefined
    );
  }

  override groupsOf(id: ComputeNodeId): readonly string[] {
    return this.#groupsOfNodes.get(id) ?? NO_GROUPS;
  }

  /** Returns one line that is equal for nodes with the same virtual cluster and groups. @internal */
  positionOf(id: ComputeNodeId): string {
    const [vcluster = '', groups] = [this.assignment(id), this.groupsOf(id)];
    return groups.length === 0 ? vcluster : `${vcluster}\t${groups.join('\t')}`;
  }

  group(name: string): Pick<GroupVersion, 'nodes' | 'order'> {
    return this.#groups.get(name) ?? { nodes: [], order: 0 };
  }

  policy(id: VClusterId): VClusterPolicy {
    return this.#policies.get(id) ?? policyAt(this.tables, id, this.at);
  }

  /** Returns the names of all nodes that the journal has ever had. See `hasNode`. */
  *knownNodes(): Generator<ComputeNodeId, void, undefined> {
    for (const { node_id } of this.tables.nodes.records()) yield node_id;
  }

  /** Returns true if the node is assigned or registered, or has own values. Templates see these nodes. */
  hasNode(id: ComputeNodeId): boolean {
    if (this.assignment(id) !== undefined) return true;
    const registered = this.tables.nodes.get(id)?.enrollment?.registered_at;
    if (registered !== undefined && registered <= (this.#time ?? registered)) return true;
    return this.layer({ Node: id }).itemCount > 0;
  }

  /** Puts an entry on top of this version. It does not check whether the journal would accept it. */
  *propose(entry: Proposed): Steps {
    const { assignment, change, policy, scope } = entry;
    for (const { nodes, to } of change?.moves ?? []) yield* this.#move(nodes, to);
    if (change !== undefined && change.groups.length > 0) yield* this.#setGroups(change.groups);
    for (const { fields, vcluster_id: id } of change?.policies ?? [])
      this.#policies.set(id, withFields(this.policy(id), fields));
    if (policy === undefined) yield* this.#addParts(entry);
    else this.#policies.set(policy.vcluster_id, policy);
    this.forgetDrafts();
    if (assignment === undefined) return;
    for (const id of nodesIn(scope)) {
      this.#moves.set(id, assignment.to);
      if (assignment.removed === true) this.#groupsOfNodes.delete(id);
      yield;
    }
  }

  *#move(nodes: readonly ComputeNodeId[], to: VClusterId | null): Steps {
    for (const [at, id] of nodes.entries()) {
      this.#moves.set(id, to);
      if (at % NAMES_PER_STEP === 0) yield;
    }
  }

  protected override writeTo(layer: MomentLayer): void {
    const { scope } = layer;
    const parts = isNode(scope) ? this.#nodeParts.get(scope.Node) : this.#wideParts.get(scopeKey(scope));
    for (const { write, delta, sequence } of parts ?? []) write(layer, delta, sequence);
  }

  /** Each part has its own sequence, so that the drafts keep the order of the parts. Nodes with the same delta share one. */
  *#addParts(entry: Proposed): Steps {
    const write = this.writerOf(entry);
    let last: readonly Part[] = [];
    let count = 0;
    for (const { scope, delta } of entry.change === undefined
      ? this.#wholeParts(entry)
      : partsOf(entry.change)) {
      const isNew = last[0]?.delta !== delta || !isNode(scope);
      if (isNew) last = [{ write, delta, sequence: entrySeq(this.at + (this.#partCount += 1)) }];
      const [parts, name] = isNode(scope)
        ? [this.#nodeParts, scope.Node]
        : [this.#wideParts, scopeKey(scope)];
      parts.set(name, parts.get(name)?.concat(last) ?? last);
      if (isNew || (count += 1) % NAMES_PER_STEP === 0) yield;
    }
  }

  /** Completes the Modify items, as the approval of a request does. */
  *#wholeParts({
    scope: named,
    state_delta: delta,
  }: Proposed): Iterable<Pick<Part, 'delta'> & { readonly scope: Scope }> {
    const isComplete =
      delta === null || DELTA_KINDS.every((kind) => delta[kind].every((item) => isWhole(kind, item)));
    const wholeIn = (scope: Scope): StateDelta | null =>
      isComplete
        ? delta
        : mapKinds((kind) =>
            delta[kind].map((item) =>
              isWhole(kind, item) ? item : wholeItem(kind, item, this.config(scope).item(kind, item.key)),
            ),
          );
    if (!isNodeList(named)) yield { scope: named, delta: wholeIn(named) };
    else for (const Node of named.Nodes) yield { scope: { Node }, delta: wholeIn({ Node }) };
  }

  *#setGroups(groups: readonly NodeGroup[]): Steps {
    for (const { name, nodes, order = this.group(name).order } of groups)
      this.#groups.set(name, { name, nodes: nodes ?? [], order, sequence: this.at + 1 });
    yield* this.#indexGroups();
  }

  *#indexGroups(): Steps<this> {
    const index = new Map<ComputeNodeId, readonly string[]>();
    for (const { name, nodes } of [...this.#groups.values()].sort(byOrder)) {
      // Nodes with the same groups share one list.
      const extended = new Map<readonly string[], readonly string[]>();
      for (const [at, id] of nodes.entries()) {
        const earlier = index.get(id) ?? NO_GROUPS;
        const names = extended.get(earlier) ?? [...earlier, name];
        extended.set(earlier, names);
        index.set(id, names);
        if (at % NAMES_PER_STEP === 0) yield;
      }
    }
    this.#groupsOfNodes = index;
    return this;
  }
}
