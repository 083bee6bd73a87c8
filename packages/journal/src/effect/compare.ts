/**
 * Compares two versions of the configuration, node by node. Nodes with the same virtual cluster and groups share most of the
 * work, so the work for one node follows its own keys and its templates.
 */
import { HOSTNAME_PATH } from '@pact-journal/boot-files';
import { fileSpecOf, unitOf } from '@pact-journal/boot-files/internal/translation';
import { DELTA_KINDS, formatScope } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER, type MomentLayer, type Steps } from '@pact-journal/journal-state/internal/config';
import type { ComputeNodeId, DeltaKind, GroupScope, NamedKey, Scope } from '@pact-journal/journal-state';
import { FileComparer } from './files.ts';
import { Findings, type Cohort } from './findings.ts';
import { compareKey, nameOf, sameValue, withRelated, type KeyDifference, type Places } from './keys.ts';
import type { RendererSource } from './rendering.ts';
import type { Side } from './side.ts';

type Keys = Map<string, NamedKey>;

/** Returns the sides of a node if it has its own. Nodes with the same sides get the same array. */
export type SidesOfNode = (id: ComputeNodeId) => Steps<readonly [before: Side, after: Side] | undefined>;

/** What a change names. */
export interface Touched {
  readonly scopes: readonly (Scope | GroupScope)[];
  readonly nodes: readonly ComputeNodeId[];
  /** True if nodes move, or groups get other nodes. */
  readonly rearranges: boolean;
  /** False if the change certainly leaves the interfaces and variables of these nodes alone. */
  readonly mayChangeInputs: boolean;
  /** See `Reader` for these two. */
  readonly focus?: Scope | undefined;
  readonly readsGroup?: ((name: string) => boolean) | undefined;
  readonly sidesOf?: SidesOfNode | undefined;
}

/** The nodes with the same virtual clusters and groups on both sides. */
interface NodeClass {
  /** The keys that can change through the shared layers. */
  readonly keys: Keys;
  /** The keys that can change, and whose result can differ between the nodes even without own values. */
  readonly personal: Keys;
  /** The other templates. They change only with the values of their node. */
  readonly templates: Keys;
  /** True if all of the nodes give other values to their templates. */
  readonly hasNewInputs: boolean;
  readonly findings: readonly KeyDifference[];
  /** The changed files, by the units that they name. A node's own state of a unit decides if it restarts. */
  readonly byUnit: ReadonlyMap<string, readonly NamedKey[]>;
  /** By the keys among `keys` that own values of the nodes affect. */
  readonly cohorts: Map<string, Cohort>;
}

/** What a node itself declares on both sides. */
interface OwnLayers {
  readonly old: MomentLayer;
  readonly now: MomentLayer;
  readonly keys: readonly NamedKey[];
}

/** A compared node whose findings do not depend on its name. The next nodes share them while they are alike. */
interface Precedent extends OwnLayers {
  readonly shared: NodeClass;
  /** The kinds whose values the comparison has read. */
  readonly kinds: readonly DeltaKind[];
  /** The nodes with the same findings of the class. */
  readonly cohort: Cohort | undefined;
  readonly findings: readonly KeyDifference[];
  readonly followers: Cohort;
}

/** Values of other kinds can differ between the nodes, such as their addresses, unless they change. */
const isAlike = (precedent: Precedent, { old, now, keys }: OwnLayers): boolean =>
  keys.length === precedent.keys.length &&
  keys.every(({ kind, key }, at) => {
    const other = precedent.keys[at];
    if (other?.kind !== kind || other.key !== key) return false;
    return precedent.kinds.includes(kind)
      ? old.agrees(precedent.old, kind, key) && now.agrees(precedent.now, kind, key)
      : !now.differs(old, kind, key);
  });

const isTemplateInput = ({ kind, key }: NamedKey): boolean =>
  kind === 'network' || (kind === 'files' && key.startsWith(VARIABLES_FOLDER));

const changesInputs = (old: MomentLayer, now: MomentLayer): boolean =>
  now.allKeys(old).some((named) => isTemplateInput(named) && now.differs(old, named.kind, named.key));

function addAll(keys: Keys, more: readonly NamedKey[]): void {
  for (const named of more) keys.set(nameOf(named), named);
}

const isTemplate = (places: Places, { kind, key }: NamedKey): boolean =>
  kind === 'files' &&
  places.some(({ config }) => fileSpecOf(config.item(kind, key) ?? { value: null }).template === true);

const unitsOf = (places: Places, { kind, key }: NamedKey): readonly string[] =>
  (kind === 'files' ? places : []).flatMap(({ config }) => {
    const { reload = [], restart = [] } = fileSpecOf(config.item(kind, key) ?? { value: null });
    return [...reload, ...restart].map(unitOf);
  });

const dependsOnName = (places: Places, named: NamedKey): boolean =>
  named.key === HOSTNAME_PATH || isTemplate(places, named);

export class SideComparison {
  readonly findings: Findings;
  readonly #before: Side;
  readonly #after: Side;
  readonly #touched: Touched;
  readonly #files: FileComparer;
  readonly #classes = new Map<string, NodeClass>();
  readonly #changed = new Map<MomentLayer, readonly NamedKey[]>();
  #precedent: Precedent | undefined;
  /** For the nodes with their own sides. They add to the same findings. */
  readonly #branches = new Map<readonly Side[], SideComparison>();
  /** True if templates can have another output, although they are unchanged. */
  #hasNewInputs: boolean;

  constructor(
    before: Side,
    after: Side,
    touched: Touched,
    renderer: RendererSource | undefined,
    parent?: SideComparison,
  ) {
    this.findings = parent?.findings ?? new Findings();
    this.#before = before;
    this.#after = after;
    this.#touched = touched;
    this.#files = parent ? parent.#files : new FileComparer(touched.nodes, renderer);
    this.#hasNewInputs = parent ? parent.#hasNewInputs : touched.rearranges;
  }

  /** Compares all nodes and scopes that the change can affect. Nodes after `isLate` are only listed. `only`: compares just these nodes. */
  *ofChange(isLate: () => boolean, only?: readonly ComputeNodeId[]): Steps {
    const { focus = 'Global', mayChangeInputs, nodes, scopes, sidesOf } = this.#touched;
    const [before, after] = [this.#before.version, this.#after.version];
    for (const scope of scopes) this.#hasNewInputs ||= (yield* this.#changedIn(scope)).some(isTemplateInput);
    for (const Node of nodes) {
      if (this.#hasNewInputs) break;
      this.#hasNewInputs =
        (before.assignment(Node) === undefined && before.hasNode(Node) !== after.hasNode(Node)) ||
        (mayChangeInputs && changesInputs(before.layer({ Node }), after.layer({ Node })));
      yield;
    }
    const visit = (id: ComputeNodeId): Steps | readonly [] => {
      if (!this.#showsNode(id)) return [];
      if (!isLate()) return sidesOf ? this.#onOwnSides(id, sidesOf) : this.#ofNode(id);
      this.findings.skip(id);
      return [];
    };
    if (only === undefined && focus !== 'Global' && 'Node' in focus) {
      yield* visit(focus.Node);
      return;
    }
    const named = new Set<ComputeNodeId>();
    for (const id of only ?? nodes) {
      const { size } = named;
      if (named.add(id).size > size) yield* visit(id);
      yield;
    }
    if (only !== undefined) return;
    if (this.#hasNewInputs || scopes.length > 0)
      for (const id of after.knownNodes()) {
        if (!named.has(id) && (after.hasNode(id) || before.hasNode(id))) yield* visit(id);
        yield;
      }
    yield* this.#ofDeclarations(scopes.filter((scope) => this.#showsScope(scope)));
  }

  *#ofDeclarations(scopes: Touched['scopes']): Steps {
    for (const scope of scopes) {
      const places = this.#placesOf(scope);
      for (const key of yield* this.#changedIn(scope)) {
        const found = (yield* compareKey(this.#files, places, key)) ?? sameValue(places, key);
        if (found !== undefined) this.findings.addToScope(formatScope(scope), found);
        yield;
      }
    }
  }

  #showsNode(id: ComputeNodeId): boolean {
    const { focus = 'Global' } = this.#touched;
    if (!this.#before.isReadable(id) || !this.#after.isReadable(id)) return false;
    if (focus === 'Global') return true;
    return 'Node' in focus
      ? focus.Node === id
      : [this.#before, this.#after].some(({ version }) => version.assignment(id) === focus.VCluster);
  }

  #showsScope(scope: Scope | GroupScope): boolean {
    const { focus = 'Global', readsGroup } = this.#touched;
    if (scope === 'Global') return true;
    if (focus !== 'Global') return formatScope(scope) === formatScope(focus);
    return !('Group' in scope) || readsGroup?.(scope.Group) !== false;
  }

  /** Compares the whole configurations of two scopes, or one key. */
  *ofScopes(left: Scope, right: Scope, only?: NamedKey): Steps {
    const places = this.#placesOf(left, right);
    const keys: Keys = new Map();
    if (only !== undefined) addAll(keys, [only]);
    else for (const layer of places.flatMap(({ config }) => config.layers)) addAll(keys, layer.listedKeys());
    for (const key of keys.values()) {
      const found = yield* compareKey(this.#files, places, key);
      if (found !== undefined) this.findings.addToScope('', found, formatScope(left) === formatScope(right));
      yield;
    }
  }

  #placesOf(left: Scope | GroupScope, right = left): Places {
    const placeOf = (side: Side, scope: Scope | GroupScope): Places[0] => ({
      side,
      config: side.version.config(scope),
      ...(scope !== 'Global' && 'Node' in scope ? { node: scope.Node } : {}),
    });
    return [placeOf(this.#before, left), placeOf(this.#after, right)];
  }

  *#onOwnSides(id: ComputeNodeId, sidesOf: SidesOfNode): Steps {
    const sides = yield* sidesOf(id);
    if (sides !== undefined && !this.#branches.has(sides))
      this.#branches.set(sides, new SideComparison(...sides, this.#touched, undefined, this));
    const branch = sides && this.#branches.get(sides);
    // A rollout can have moved the node to a virtual cluster that the caller cannot read.
    yield* (branch !== undefined && branch.#showsNode(id) ? branch : this).#ofNode(id);
  }

  *#ofNode(Node: ComputeNodeId): Steps {
    const [before, after] = [this.#before.version, this.#after.version];
    const [from, to] = [before.positionOf(Node), after.positionOf(Node)];
    const name = from === to ? from : `${from}\n${to}`;
    let shared = this.#classes.get(name);
    if (shared === undefined)
      this.#classes.set(name, (shared = yield* this.#classOf(this.#placesOf({ Node }), from !== to)));
    const [old, now] = [before.layer({ Node }), after.layer({ Node })];
    const own = { old, now, keys: now.allKeys(old) };
    const precedent = this.#precedent;
    if (precedent?.shared !== shared || !isAlike(precedent, own)) {
      this.#precedent = yield* this.#compare(Node, shared, own);
      return;
    }
    precedent.cohort?.nodes.push(Node);
    if (precedent.followers.nodes.push(Node) === 1)
      for (const found of precedent.findings) {
        this.findings.add(found, precedent.followers);
        yield;
      }
  }

  *#compare(
    Node: ComputeNodeId,
    shared: NodeClass,
    { old, now, keys }: OwnLayers,
  ): Steps<Precedent | undefined> {
    const places = this.#placesOf({ Node });
    const own: Keys = new Map();
    const listed = now.listedKeys(old);
    const changed = new Set(listed.filter(({ kind, key }) => now.differs(old, kind, key)));
    const hasNewInputs = shared.hasNewInputs || [...changed].some(isTemplateInput);
    for (const named of listed) {
      if (changed.has(named)) addAll(own, withRelated(named));
      else if (shared.keys.size > 0)
        addAll(
          own,
          withRelated(named).filter((each) => shared.keys.has(nameOf(each))),
        );
      if (named.kind === 'services') addAll(own, shared.byUnit.get(unitOf(named.key)) ?? []);
      if (hasNewInputs ? isTemplate(places, named) : this.#followsOthers(places, named)) addAll(own, [named]);
    }
    let cohort: Cohort | undefined;
    if (shared.findings.length > 0) {
      const overridden = [...own.keys()].filter((name) => shared.keys.has(name)).sort();
      const name = overridden.join('\0');
      cohort = shared.cohorts.get(name) ?? this.findings.newCohort();
      shared.cohorts.set(name, cohort);
      if (cohort.nodes.push(Node) === 1)
        for (const found of shared.findings) {
          if (!own.has(nameOf(found.item))) this.findings.add(found, cohort);
          yield;
        }
    }
    addAll(own, [...shared.personal.values(), ...(hasNewInputs ? shared.templates.values() : [])]);
    const compared = [...own.values()];
    const findings: KeyDifference[] | undefined = compared.some((key) => dependsOnName(places, key))
      ? undefined
      : [];
    for (const key of compared) {
      const found = (yield* compareKey(this.#files, places, key)) ?? sameValue(places, key);
      if (found !== undefined) {
        this.findings.add(found, Node);
        findings?.push(found);
      }
      yield;
    }
    // Any file can be a template, and a service can displace a file.
    const readsFiles = hasNewInputs || this.#hasNewInputs || compared.some(({ kind }) => kind === 'files');
    const kinds = DELTA_KINDS.filter((kind) => readsFiles || compared.some((each) => each.kind === kind));
    const followers = this.findings.newCohort();
    return findings && { old, now, keys, shared, kinds, cohort, findings, followers };
  }

  *#classOf([from, to]: Places, isRearranged: boolean): Steps<NodeClass> {
    const places: Places = [
      { side: from.side, config: from.config.inherited },
      { side: to.side, config: to.config.inherited },
    ];
    const [old = [], now = []] = places.map(({ config }) => config.layers);
    const keys: Keys = new Map();
    const personal: Keys = new Map();
    const templates: Keys = new Map();
    for (const layers of [old, now])
      for (const [at, layer] of layers.entries()) {
        const isInPlace = [old[at], now[at]].every(
          (each) => each && formatScope(each.scope) === formatScope(layer.scope),
        );
        for (const named of isInPlace ? yield* this.#changedIn(layer.scope) : layer.listedKeys()) {
          addAll(keys, withRelated(named));
          yield;
        }
        for (const key of this.#hasNewInputs ? layer.keys('files') : []) {
          const named = { kind: 'files', key } as const;
          if (isTemplate(places, named))
            addAll(this.#followsOthers(places, named) ? personal : templates, [named]);
          yield;
        }
      }
    const findings: KeyDifference[] = [];
    const byUnit = new Map<string, NamedKey[]>();
    for (const key of keys.values()) {
      if (dependsOnName(places, key)) addAll(personal, [key]);
      const found = personal.has(nameOf(key)) ? undefined : yield* compareKey(this.#files, places, key);
      if (found !== undefined) findings.push(found);
      for (const unit of found === undefined ? [] : unitsOf(places, key))
        if (byUnit.get(unit)?.push(key) === undefined) byUnit.set(unit, [key]);
      yield;
    }
    const hasNewInputs = isRearranged || [...keys.values()].some(isTemplateInput);
    return { keys, personal, templates, hasNewInputs, findings, byUnit, cohorts: new Map<string, Cohort>() };
  }

  /** Returns true for a template whose output can change with another node. */
  #followsOthers([, { side, config }]: Places, { kind, key }: NamedKey): boolean {
    return this.#hasNewInputs && kind === 'files' && side.canReadOthers(config.item(kind, key));
  }

  /** Returns the keys for which a scope declares something else. */
  *#changedIn(scope: Scope | GroupScope): Steps<readonly NamedKey[]> {
    const [old, now] = [this.#before.version.layer(scope), this.#after.version.layer(scope)];
    const known = this.#changed.get(now);
    if (known !== undefined) return known;
    const changed: NamedKey[] = [];
    for (const named of now.listedKeys(old)) {
      if (now.differs(old, named.kind, named.key)) changed.push(named);
      yield;
    }
    if (scope === 'Global' || !('Node' in scope)) this.#changed.set(now, changed);
    return changed;
  }
}
