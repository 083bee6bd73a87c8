/**
 * The configuration of all scopes right after one entry, with or without proposed changes on top. The journal only appends, so
 * later commits do not change a version, and a query can pause while it reads one.
 */
import { isWhole, wholeItem } from '../apply/modify.ts';
import { partsOf } from '../config/change-parts.ts';
import { inherits } from '../config/interface.ts';
import { scopeKey, type LayerScope } from '../config/layer.ts';
import { declaredBy, overriding, sameDeclared, VersionReader } from '../config/resolve.ts';
import { restoredKeys, type NamedKey } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import { defaultPolicy } from '../parse/policy.ts';
import { isNodeList, nodesIn, scopesIn } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import { byOrder, type GroupVersion } from '../tables/groups.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type {
  Change,
  ComputeNodeId,
  ConfigEntry,
  DeltaKind,
  EntryScope,
  NewConfigEntry,
  NodeGroup,
  Scope,
  StateDelta,
  VClusterId,
  VClusterPolicy,
} from '../types.ts';
import { LayeredConfig, VersionLayer, type DraftLayer, type LayerSource, type Statement } from './layers.ts';

/** An entry that is proposed, or that waits for approval. Its type is the one after the approval. */
export type Proposed = Pick<NewConfigEntry, 'entry_type' | 'parent' | 'scope' | 'state_delta'> &
  Pick<ConfigEntry, 'assignment' | 'change' | 'policy'>;

const NO_GROUPS: readonly string[] = [];
const NAMES_PER_STEP = 1_000;

const isNode = (scope: LayerScope): scope is { readonly Node: ComputeNodeId } =>
  scope !== 'Global' && 'Node' in scope;

export class ConfigVersion {
  readonly #source: LayerSource;
  /** Old logs have moves without an entry. Those up to this position count. */
  readonly #assignedAt: number;
  /** Nodes that were registered later do not count. */
  readonly #time: string | undefined;
  readonly #drafts = new Map<string, DraftLayer>();
  /** By the name alone, because a `scopeKey` for each of 100,000 nodes takes long. */
  readonly #nodeDrafts = new Map<ComputeNodeId, DraftLayer>();
  /** These are copied before a change. */
  readonly #sharedDrafts = new Set<DraftLayer>();
  readonly #moves = new Map<ComputeNodeId, VClusterId | null>();
  readonly #groups = new Map<string, GroupVersion>();
  readonly #policies = new Map<VClusterId, VClusterPolicy>();
  readonly #wide = new Map<string, VersionLayer>();
  #groupsOfNodes = new Map<ComputeNodeId, readonly string[]>();

  private constructor(tables: Tables, sequence: number, assignedAt: number) {
    const isDraftedAbove: LayerSource['isDraftedAbove'] = (scope, kind, key) =>
      this.#scopesOf(scope)
        .slice(0, -1)
        .some((wider) => this.#drafts.get(scopeKey(wider))?.get(kind)?.has(key));
    this.#source = { tables, sequence, reader: new VersionReader(tables.entries), isDraftedAbove };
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
    const version = new ConfigVersion(tables, sequence - 1, sequence);
    for (const { from, nodes } of change?.moves ??
      (assignment ? [{ ...assignment, nodes: nodesIn(scope) }] : []))
      yield* version.#move(nodes, from);
    return yield* version.#indexGroups();
  }

  assignment(id: ComputeNodeId): VClusterId | undefined {
    const { nodes } = this.#source.tables;
    return (
      (this.#moves.has(id) ? this.#moves.get(id) : nodes.assignmentAt(id, this.#assignedAt)) ?? undefined
    );
  }

  /** Returns the groups of a node. The one whose values win comes last. */
  groupsOf(id: ComputeNodeId): readonly string[] {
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
    const { tables, sequence } = this.#source;
    const setBy = tables.policies.history(id).findLast((each) => each <= sequence);
    const stored = setBy === undefined ? undefined : tables.entries.get(setBy).policy;
    return this.#policies.get(id) ?? stored ?? defaultPolicy(id);
  }

  /** Returns the names of all nodes that the journal has ever had. See `hasNode`. */
  *knownNodes(): Generator<ComputeNodeId, void, undefined> {
    for (const { node_id } of this.#source.tables.nodes.records()) yield node_id;
  }

  /** Returns true if the node is assigned or registered, or has own values. Templates see these nodes. */
  hasNode(id: ComputeNodeId): boolean {
    if (this.assignment(id) !== undefined) return true;
    const registered = this.#source.tables.nodes.get(id)?.enrollment?.registered_at;
    if (registered !== undefined && registered <= (this.#time ?? registered)) return true;
    const own = this.layer({ Node: id });
    return own.allKeys().some(({ kind, key }) => typeof (own.get(kind, key) ?? '') === 'object');
  }

  config(scope: LayerScope): LayeredConfig {
    return new LayeredConfig(this.#scopesOf(scope).map((each) => this.layer(each)));
  }

  /** All nodes get the same object for a wider scope. */
  layer(scope: LayerScope): VersionLayer {
    if (isNode(scope)) return new VersionLayer(this.#source, scope, this.#nodeDrafts.get(scope.Node));
    const name = scopeKey(scope);
    const layer = this.#wide.get(name) ?? new VersionLayer(this.#source, scope, this.#drafts.get(name));
    this.#wide.set(name, layer);
    return layer;
  }

  /** Applies an entry to this version only, as `ConfigFold` would. It does not check the rules. */
  *propose({ assignment, change, entry_type, parent, policy, scope, state_delta }: Proposed): Steps {
    if (policy !== undefined) this.#policies.set(policy.vcluster_id, policy);
    else if (change !== undefined) yield* this.#proposeChange(change);
    else if (entry_type === 'Rollback') yield* this.#rollBack(scopesIn(scope), parent ?? -1, state_delta);
    else if (state_delta !== null) yield* this.#declareAll(scope, state_delta);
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

  *#proposeChange(change: Change): Steps {
    for (const { nodes, to } of change.moves) yield* this.#move(nodes, to);
    if (change.groups.length > 0) yield* this.#setGroups(change.groups);
    const { undoes } = change;
    const then =
      undoes === undefined
        ? undefined
        : yield* ConfigVersion.after(this.#source.tables, Math.max(0, undoes - 1));
    for (const { scope, delta } of partsOf(change)) {
      // Nothing was declared before the first entry, so its inverse has only Unset items.
      if (then === undefined || undoes === 0) this.#declare(scope, delta);
      else
        this.#restore(
          scope,
          then,
          DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key }) => ({ kind, key }))),
        );
      yield;
    }
  }

  /** Nodes without a draft get the same one if the delta does not depend on their values. */
  *#declareAll(scope: EntryScope, delta: StateDelta): Steps {
    if (!isNodeList(scope)) return this.#declare(scope, delta);
    const isSame = DELTA_KINDS.every((kind) =>
      delta[kind].every((item) => item.action !== 'Unset' && isWhole(kind, item)),
    );
    let shared: DraftLayer | undefined;
    for (const [at, Node] of scope.Nodes.entries()) {
      const canShare = isSame && !this.#nodeDrafts.has(Node);
      if (canShare && shared !== undefined) this.#nodeDrafts.set(Node, shared);
      else {
        this.#declare({ Node }, delta);
        if (canShare) shared = this.#nodeDrafts.get(Node);
        if (shared !== undefined) this.#sharedDrafts.add(shared);
      }
      if (!canShare || at % NAMES_PER_STEP === 0) yield;
    }
  }

  #declare(scope: LayerScope, delta: StateDelta): void {
    const sequence = entrySeq(this.#source.sequence + 1);
    for (const kind of DELTA_KINDS)
      for (const given of delta[kind]) {
        const { action, key } = given;
        if (action === 'Unset' && this.layer(scope).get(kind, key) === undefined) continue;
        const item = isWhole(kind, given)
          ? given
          : wholeItem(kind, given, this.config(scope).item(kind, key));
        this.#set(
          scope,
          kind,
          key,
          action === 'Remove' && kind === 'files' ? 'forbidden' : declaredBy(item, sequence),
        );
      }
  }

  #restore(scope: LayerScope, then: ConfigVersion, keys: readonly NamedKey[]): void {
    const [now, old] = [this.layer(scope), then.layer(scope)];
    for (const { kind, key } of keys) {
      const [is, was] = [now.version(kind, key), old.version(kind, key)];
      if ((is?.setBy ?? -1) !== (was?.setBy ?? -1) || (is?.isKept ?? false) !== (was?.isKept ?? false))
        this.#set(scope, kind, key, old.get(kind, key));
    }
  }

  *#rollBack(scopes: readonly Scope[], target: number, delta: StateDelta | null): Steps {
    const then = yield* ConfigVersion.after(this.#source.tables, target);
    const only = restoredKeys(delta);
    const byPosition = new Map<string, { readonly old: LayeredConfig; readonly lost: readonly NamedKey[] }>();
    for (const scope of scopes) {
      this.#restore(scope, then, only ?? this.layer(scope).allKeys());
      const position = isNode(scope) ? `${this.positionOf(scope.Node)}\n${then.positionOf(scope.Node)}` : '';
      let shared = byPosition.get(position);
      if (shared === undefined) {
        const [now, old] = [this.config(scope).inherited, then.config(scope).inherited];
        const lost = (only ?? [...now.layers, ...old.layers].flatMap((layer) => layer.allKeys())).filter(
          ({ kind, key }) => !sameDeclared(now.item(kind, key), old.item(kind, key)),
        );
        byPosition.set(position, (shared = { old, lost }));
      }
      const { old, lost } = shared;
      for (const { kind, key } of lost) {
        const [own, wanted] = [this.layer(scope).get(kind, key), old.item(kind, key)];
        if (own === undefined) this.#set(scope, kind, key, wanted ?? null);
        else if (kind === 'network' && own !== null && own !== 'forbidden' && inherits(own.value)) {
          const kept = overriding(wanted, own);
          const isNeeded = !sameDeclared(kept, this.config(scope).item(kind, key));
          if (isNeeded && !this.#source.reader.hasTtl(own.set_by)) this.#set(scope, kind, key, kept);
        }
      }
      yield;
    }
  }

  #set(scope: LayerScope, kind: DeltaKind, key: string, statement: Statement): void {
    const [drafts, name] = isNode(scope) ? [this.#nodeDrafts, scope.Node] : [this.#drafts, scopeKey(scope)];
    let draft: DraftLayer = drafts.get(name) ?? new Map<never, never>();
    if (this.#sharedDrafts.has(draft))
      draft = new Map(Array.from(draft, ([each, keys]) => [each, new Map(keys)]));
    drafts.set(name, draft.set(kind, (draft.get(kind) ?? new Map<never, never>()).set(key, statement)));
    if (!isNode(scope)) this.#wide.delete(name);
  }

  *#setGroups(groups: readonly NodeGroup[]): Steps {
    for (const { name, nodes, order = this.group(name).order } of groups)
      this.#groups.set(name, { name, nodes: nodes ?? [], order, sequence: this.#source.sequence + 1 });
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

  #scopesOf(scope: LayerScope): readonly LayerScope[] {
    if (scope === 'Global') return [scope];
    if (!('Node' in scope)) return ['Global', scope];
    const VCluster = this.assignment(scope.Node);
    const groups = this.groupsOf(scope.Node).map((Group) => ({ Group }));
    return ['Global', ...(VCluster === undefined ? [] : [{ VCluster }]), ...groups, scope];
  }
}
