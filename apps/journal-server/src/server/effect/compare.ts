/**
 * Compares two versions of the configuration, node by node. Nodes with the same virtual cluster and groups share most of the
 * work, so the work for one node follows its own keys and its templates.
 */
import { HOSTNAME_PATH } from '@pact-journal/boot-files';
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import { formatScope, VARIABLES_FOLDER } from '@pact-journal/journal-state';
import type { ComputeNodeId, GroupScope, NamedKey, Scope, VersionLayer } from '@pact-journal/journal-state';
import { FileComparer } from './files.ts';
import { Findings, type Cohort } from './findings.ts';
import { compareKey, nameOf, sameValue, withRelated, type KeyDifference, type Places } from './keys.ts';
import type { Side, Stepwise } from './side.ts';

type Keys = Map<string, NamedKey>;

/** What a change names. */
export interface Touched {
  readonly scopes: readonly (Scope | GroupScope)[];
  readonly nodes: readonly ComputeNodeId[];
  /** True if nodes move, or groups get other nodes. */
  readonly rearranges: boolean;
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
  /** By the keys among `keys` that own values of the nodes affect. */
  readonly cohorts: Map<string, Cohort>;
}

const isTemplateInput = ({ kind, key }: NamedKey): boolean =>
  kind === 'network' || (kind === 'files' && key.startsWith(VARIABLES_FOLDER));

function addAll(keys: Keys, more: readonly NamedKey[]): void {
  for (const named of more) keys.set(nameOf(named), named);
}

const isTemplate = (places: Places, { kind, key }: NamedKey): boolean =>
  kind === 'files' &&
  places.some(({ config }) => fileSpecOf(config.item(kind, key) ?? { value: null }).template === true);

export class SideComparison {
  readonly findings = new Findings();
  readonly #before: Side;
  readonly #after: Side;
  readonly #touched: Touched;
  readonly #files: FileComparer;
  readonly #classes = new Map<string, NodeClass>();
  readonly #changed = new Map<VersionLayer, readonly NamedKey[]>();
  /** Neighbors mostly have the same class. */
  #lastClass: { readonly position: readonly unknown[]; readonly shared: NodeClass } | undefined;
  #cohortCount = 0;
  /** True if templates can have another output, although they are unchanged. */
  #hasNewInputs: boolean;

  constructor(before: Side, after: Side, touched: Touched) {
    this.#before = before;
    this.#after = after;
    this.#touched = touched;
    this.#files = new FileComparer(touched.nodes);
    this.#hasNewInputs = touched.rearranges;
  }

  /** Compares all nodes and scopes that the change can affect. Nodes after `isLate` are only listed. `only`: compares just these nodes. */
  *ofChange(isLate: () => boolean, only?: readonly ComputeNodeId[]): Stepwise {
    const { nodes, scopes } = this.#touched;
    const [before, after] = [this.#before.version, this.#after.version];
    for (const scope of scopes) this.#hasNewInputs ||= (yield* this.#changedIn(scope)).some(isTemplateInput);
    for (const Node of nodes) {
      if (this.#hasNewInputs) break;
      const [old, now] = [before.layer({ Node }), after.layer({ Node })];
      this.#hasNewInputs =
        before.hasNode(Node) !== after.hasNode(Node) ||
        now.allKeys(old).some((named) => isTemplateInput(named) && now.differs(old, named.kind, named.key));
      yield;
    }
    const visit = (id: ComputeNodeId): Stepwise | readonly [] => {
      if (!this.#before.isReadable(id) || !this.#after.isReadable(id)) return [];
      if (!isLate()) return this.#ofNode(id);
      this.findings.skip(id);
      return [];
    };
    const named = new Set<ComputeNodeId>();
    for (const id of only ?? nodes) {
      if (!named.has(id)) yield* visit(id);
      named.add(id);
      yield;
    }
    if (only !== undefined) return;
    if (this.#hasNewInputs || scopes.length > 0)
      for (const id of after.knownNodes()) {
        if (!named.has(id) && (after.hasNode(id) || before.hasNode(id))) yield* visit(id);
        yield;
      }
    for (const scope of scopes) {
      const places = this.#placesOf(scope);
      for (const key of yield* this.#changedIn(scope)) {
        const found = (yield* compareKey(this.#files, places, key)) ?? sameValue(places, key);
        if (found !== undefined) this.findings.addToScope(formatScope(scope), found);
        yield;
      }
    }
  }

  /** Compares the whole configurations of two scopes. */
  *ofScopes(left: Scope, right: Scope): Stepwise {
    const places = this.#placesOf(left, right);
    const keys: Keys = new Map();
    for (const layer of places.flatMap(({ config }) => config.layers)) addAll(keys, layer.allKeys());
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

  *#ofNode(Node: ComputeNodeId): Stepwise {
    const places = this.#placesOf({ Node });
    const position = places.flatMap(({ side: { version } }) => [
      version.assignment(Node),
      version.groupsOf(Node),
    ]);
    const last = this.#lastClass;
    const isAlike = last !== undefined && position.every((each, at) => each === last.position[at]);
    const shared = isAlike ? last.shared : yield* this.#classOf(Node, places);
    this.#lastClass = { position, shared };
    const [old, now] = places.map(({ config }) => config.layers.at(-1));
    const own: Keys = new Map();
    const keys = now?.allKeys(old) ?? [];
    const changed = new Set(
      keys.filter(({ kind, key }) => old !== undefined && now?.differs(old, kind, key)),
    );
    const hasNewInputs = shared.hasNewInputs || [...changed].some(isTemplateInput);
    for (const named of keys) {
      if (changed.has(named)) addAll(own, withRelated(named));
      else if (shared.keys.size > 0)
        addAll(
          own,
          withRelated(named).filter((each) => shared.keys.has(nameOf(each))),
        );
      if (hasNewInputs ? isTemplate(places, named) : this.#followsOthers(places, named)) addAll(own, [named]);
    }
    if (shared.findings.length > 0) {
      const overridden = [...own.keys()].filter((name) => shared.keys.has(name)).sort();
      const name = overridden.join('\0');
      const cohort = shared.cohorts.get(name) ?? { number: (this.#cohortCount += 1), nodes: [] };
      shared.cohorts.set(name, cohort);
      if (cohort.nodes.push(Node) === 1)
        for (const found of shared.findings) {
          if (!own.has(nameOf(found.item))) this.findings.add(found, cohort);
          yield;
        }
    }
    addAll(own, [...shared.personal.values(), ...(hasNewInputs ? shared.templates.values() : [])]);
    for (const key of own.values()) {
      const found = (yield* compareKey(this.#files, places, key)) ?? sameValue(places, key);
      if (found !== undefined) this.findings.add(found, Node);
      yield;
    }
  }

  *#classOf(id: ComputeNodeId, [from, to]: Places): Stepwise<NodeClass> {
    const position = [from, to].map(({ side: { version } }) =>
      JSON.stringify([version.assignment(id), version.groupsOf(id)]),
    );
    const name = position.join();
    const known = this.#classes.get(name);
    if (known !== undefined) return known;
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
        for (const named of isInPlace ? yield* this.#changedIn(layer.scope) : layer.allKeys()) {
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
    for (const key of keys.values()) {
      if (key.key === HOSTNAME_PATH || isTemplate(places, key)) addAll(personal, [key]);
      const found = personal.has(nameOf(key)) ? undefined : yield* compareKey(this.#files, places, key);
      if (found !== undefined) findings.push(found);
      yield;
    }
    const hasNewInputs = position[0] !== position[1] || [...keys.values()].some(isTemplateInput);
    const created = { keys, personal, templates, hasNewInputs, findings, cohorts: new Map<string, Cohort>() };
    this.#classes.set(name, created);
    return created;
  }

  /** Returns true for a template whose output can change with another node. */
  #followsOthers([, { side, config }]: Places, { kind, key }: NamedKey): boolean {
    return this.#hasNewInputs && kind === 'files' && side.canReadOthers(config.item(kind, key));
  }

  /** Returns the keys for which a scope declares something else. */
  *#changedIn(scope: Scope | GroupScope): Stepwise<readonly NamedKey[]> {
    const [old, now] = [this.#before.version.layer(scope), this.#after.version.layer(scope)];
    const known = this.#changed.get(now);
    if (known !== undefined) return known;
    const changed: NamedKey[] = [];
    for (const named of now.allKeys(old)) {
      if (now.differs(old, named.kind, named.key)) changed.push(named);
      yield;
    }
    if (scope === 'Global' || !('Node' in scope)) this.#changed.set(now, changed);
    return changed;
  }
}
