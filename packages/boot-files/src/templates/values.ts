/** The nodes and variables that templates see, for one version of the journal. */
import {
  addressIn,
  TemplateError,
  VARIABLES_FOLDER,
  toEnd,
  type Steps,
} from '@pact-journal/journal-state/internal/config';
import type { ComputeNodeId, EffectiveItem, JournalState, VClusterId } from '@pact-journal/journal-state';
import type { InventoryQueries } from '@pact-journal/journal-state/internal/history';
import { excessOfValues } from '@pact-journal/journal-state/internal/items';
import { fileSpecOf, type Item } from '../system-file.ts';
import { fail } from './ansible/data.ts';
import { parseExactly } from './ansible/formats.ts';
import { parseData, UnreadableContent } from './syntax.ts';

export type TemplateInventory = Pick<
  InventoryQueries,
  'groupsOf' | 'isGlobalFile' | 'items' | 'nodes' | 'templateRevision'
>;

export interface TemplateJournal extends Pick<
  JournalState,
  'assignment' | 'effectiveConfig' | 'effectiveItem' | 'fileContent' | 'contentAccess'
> {
  /** True if the contents can be unchecked, as in a preview. Then the limits for new contents apply. */
  readonly isDraft?: boolean;
  readonly inventory?: TemplateInventory;
}

/** All that a run of a Liquid template reads. */
export interface ValueJournal extends Pick<
  TemplateJournal,
  'assignment' | 'contentAccess' | 'fileContent' | 'isDraft'
> {
  effectiveItem(scope: { readonly Node: ComputeNodeId }, kind: 'files', path: string): Item | undefined;
}

export type ValueInventory = Pick<TemplateInventory, 'groupsOf' | 'items' | 'nodes'>;

type Table = Readonly<Record<string, unknown>>;

/** What other nodes can see of a node. Most templates need few fields, so they are computed on demand. */
export interface VisibleNode {
  readonly name: ComputeNodeId;
  readonly vcluster: VClusterId | undefined;
  readonly address: string | undefined;
  readonly interfaces: Table;
  readonly groups: readonly string[];
  readonly variables: Table;
}

/** The nodes that a template sees, in natural order. */
export class Roster {
  readonly nodes: readonly VisibleNode[];
  #groups: Table | undefined;

  constructor(nodes: readonly VisibleNode[]) {
    this.nodes = nodes;
  }

  /** The same nodes by group. */
  get groups(): Table {
    if (this.#groups !== undefined) return this.#groups;
    const members = new Map<string, VisibleNode[]>();
    for (const node of this.nodes)
      for (const name of node.groups) {
        const list = members.get(name) ?? [];
        list.push(node);
        members.set(name, list);
      }
    return (this.#groups = Object.fromEntries(
      toEnd(naturally([...members.keys()])).map((name) => [name, members.get(name)]),
    ));
  }
}

const READABLE_BY_ALL = 0o004;
const NODES_PER_PAUSE = 250;

export class Values {
  readonly #journal: ValueJournal;
  readonly #inventory: ValueInventory;
  readonly #rosters = new Map<VClusterId | undefined, Roster>();
  /** By syntax and hash. */
  readonly #variables = new Map<string, unknown>();
  readonly #missing: Set<string>;
  /** A loop often reads the address of a node, and then its interfaces. */
  #lastNetwork:
    { readonly name: ComputeNodeId; readonly items: ReadonlyMap<string, EffectiveItem> } | undefined;
  /** Neighbors in a list usually have the same variables. */
  #lastVariables: { readonly items: ReadonlyMap<string, Item>; readonly table: Table } | undefined;
  #lastHost: { readonly node: ComputeNodeId; readonly items: ReadonlyMap<string, Item> } | undefined;

  /** `missing`: collects the hashes of variables whose contents the journal lacks. */
  constructor(journal: ValueJournal, inventory: ValueInventory, missing: Set<string>) {
    this.#missing = missing;
    this.#journal = journal;
    this.#inventory = inventory;
  }

  /** Returns the nodes of a virtual cluster, or all nodes. */
  *roster(vclusterId: VClusterId | undefined): Steps<Roster> {
    const known = this.#rosters.get(vclusterId);
    if (known !== undefined) return known;
    const names = this.#inventory.nodes(vclusterId);
    yield;
    const nodes: VisibleNode[] = [];
    for (const name of yield* naturally(names))
      if (nodes.push(this.node(name)) % NODES_PER_PAUSE === 0) yield;
    const roster = new Roster(nodes);
    this.#rosters.set(vclusterId, roster);
    return roster;
  }

  node(name: ComputeNodeId): VisibleNode {
    return new LazyNode(name, this.#journal.assignment(name), this);
  }

  network(name: ComputeNodeId): ReadonlyMap<string, EffectiveItem> {
    if (this.#lastNetwork?.name !== name)
      this.#lastNetwork = { name, items: this.#inventory.items(name, 'network') };
    return this.#lastNetwork.items;
  }

  groups(name: ComputeNodeId): readonly string[] {
    return this.#inventory.groupsOf(name);
  }

  variableNames(name: ComputeNodeId): readonly string[] {
    const paths = [...this.#inventory.items(name, 'files', VARIABLES_FOLDER).keys()];
    return paths.map((path) => path.slice(VARIABLES_FOLDER.length));
  }

  /** Returns the variables whose files every user of the node can read. */
  publicVariables(name: ComputeNodeId): Table {
    const items = this.#inventory.items(name, 'files', VARIABLES_FOLDER);
    let last = this.#lastVariables;
    if (last === undefined || !areSame(last.items, items))
      last = this.#lastVariables = { items, table: this.#publicAmong(items) };
    // Liquid compares tables by their identity, so each node has its own.
    return { ...last.table };
  }

  #isPublic(item: Item): boolean {
    const { mode = READABLE_BY_ALL, template } = fileSpecOf(item);
    return this.accessOf(item) === 'public' && (mode & READABLE_BY_ALL) !== 0 && template === undefined;
  }

  /** Returns a variable of another node, for a template from Ansible. */
  hostVariable(node: ComputeNodeId, name: string): unknown {
    if (this.#lastHost?.node !== node)
      this.#lastHost = { node, items: this.#inventory.items(node, 'files', VARIABLES_FOLDER) };
    const item = this.#lastHost.items.get(VARIABLES_FOLDER + name);
    if (item === undefined) return undefined;
    return this.#isPublic(item) ? this.#valueOf(item, true) : fail('hostvars has only public variables');
  }

  #publicAmong(variables: ReadonlyMap<string, Item>): Table {
    const items = [...variables].filter(([, item]) => this.#isPublic(item));
    return Object.fromEntries(
      items.map(([path, item]) => [path.slice(VARIABLES_FOLDER.length), this.#valueOf(item)]),
    );
  }

  /** Returns a variable for a template of the node itself. Throws a `TemplateError` if the template must not contain it. */
  variable(name: string, item: Item | undefined, isSecretTemplate: boolean, isForAnsible = false): unknown {
    if (item === undefined) return undefined;
    if (fileSpecOf(item).template === true)
      throw new TemplateError(`the variable ${name} is a template itself: write its value`);
    if (this.accessOf(item) === 'secret' && !isSecretTemplate)
      throw new TemplateError(`the variable ${name} is secret: mark this template as secret too`);
    return this.#valueOf(item, isForAnsible);
  }

  /** Returns who can read a variable, and notes if its content is missing. */
  accessOf({ value }: Item): 'public' | 'secret' | undefined {
    if (value === null) return undefined;
    const access = this.#journal.contentAccess(value);
    if (access === undefined) this.#missing.add(value);
    return access;
  }

  #content(hash: string): Uint8Array | undefined {
    try {
      return this.#journal.fileContent(hash);
    } catch (cause) {
      throw new UnreadableContent(`cannot read ${hash}`, { cause });
    }
  }

  #valueOf(item: Item, isForAnsible = false): unknown {
    const { syntax = '' } = fileSpecOf(item);
    const key = `${syntax} ${String(isForAnsible)} ${String(item.value)}`;
    if (!this.#variables.has(key)) {
      const content = this.#content(item.value ?? '');
      const excess =
        syntax === 'json' && this.#journal.isDraft === true ? content && excessOfValues(content) : undefined;
      if (excess !== undefined) throw new TemplateError(excess);
      const readJson = isForAnsible
        ? (bytes: Uint8Array) => parseExactly(Buffer.from(bytes).toString())
        : parseData;
      const read =
        syntax === 'json'
          ? readJson
          : (bytes: Uint8Array) => typed(Buffer.from(bytes).toString().replace(/\n$/u, ''));
      this.#variables.set(key, content && read(content));
    }
    return this.#variables.get(key);
  }
}

function areSame(some: ReadonlyMap<string, Item>, others: ReadonlyMap<string, Item>): boolean {
  for (const [path, { value, spec }] of some) {
    const other = others.get(path);
    if (other?.value !== value || other.spec !== spec) return false;
  }
  return some.size === others.size;
}

/** Returns a boolean or a whole number if it prints as the same text. In Liquid, the text "false" would be true. */
function typed(text: string): unknown {
  if (text === 'true' || text === 'false') return text === 'true';
  return /^(?:0|-?[1-9]\d{0,14})$/u.test(text) ? Number(text) : text;
}

/** LiquidJS reads only own properties, so each node gets the getters of `LazyNode.#FIELDS`. */
class LazyNode implements VisibleNode {
  declare readonly address: string | undefined;
  declare readonly interfaces: Table;
  declare readonly groups: readonly string[];
  declare readonly variables: Table;
  readonly name: ComputeNodeId;
  readonly vcluster: VClusterId | undefined;
  readonly #values: Values;
  #address: string | undefined;
  #interfaces: Table | undefined;
  #variables: Table | undefined;

  static readonly #FIELDS: PropertyDescriptorMap & ThisType<LazyNode> = {
    address: getter((node) => (node.#address ??= addressIn(node.#values.network(node.name)))),
    interfaces: getter((node) => (node.#interfaces ??= interfacesIn(node.#values.network(node.name)))),
    groups: getter((node) => node.#values.groups(node.name)),
    variables: getter((node) => (node.#variables ??= node.#values.publicVariables(node.name))),
  };

  constructor(name: ComputeNodeId, vcluster: VClusterId | undefined, values: Values) {
    this.name = name;
    this.vcluster = vcluster;
    this.#values = values;
    Object.defineProperties(this, LazyNode.#FIELDS);
  }
}

function getter(read: (node: LazyNode) => unknown): PropertyDescriptor {
  return {
    enumerable: true,
    get(this: LazyNode) {
      return read(this);
    },
  };
}

function interfacesIn(network: ReadonlyMap<string, EffectiveItem>): Table {
  return Object.fromEntries(Array.from(network, ([name, { value }]) => [name, fieldsOf(name, value ?? '')]));
}

const FAMILIES = [
  ['ip', 'prefix'],
  ['ip6', 'prefix6'],
] as const;

/** `ip` and `ip6` are the first addresses without their prefix lengths. Other repeated attributes are joined by commas. */
function fieldsOf(name: string, value: string): Table {
  const given = new Map<string, string>();
  for (const attribute of value.match(/[^\s=]+=\S+/gu) ?? []) {
    const field = attribute.slice(0, attribute.indexOf('='));
    const text = attribute.slice(field.length + 1);
    given.set(field, given.has(field) ? `${String(given.get(field))},${text}` : text);
  }
  const fields: [string, unknown][] = [];
  for (const [field, text] of given) fields.push([field, typed(text)]);
  const addresses: string[] = [];
  for (const [ipField, prefixField] of FAMILIES) {
    const fixed =
      given
        .get(ipField)
        ?.split(',')
        .filter((each) => /[.:]/u.test(each)) ?? [];
    const [ip, prefix] = fixed[0]?.split('/') ?? [];
    fields.push([ipField, ip], [prefixField, prefix && Number(prefix)]);
    addresses.push(...fixed);
  }
  // The copy of the list has no spare capacity.
  fields.push(['name', name], ['addresses', [...addresses]]);
  return Object.fromEntries(fields);
}

/** Sorts `n2` before `n10`, in every locale. */
export function* naturally(names: readonly string[]): Steps<readonly string[]> {
  const keyed: { readonly name: string; readonly key: string }[] = [];
  for (const name of names) {
    const key = [name.replaceAll(/\d+/gu, (digits) => digits.padStart(20, '0')), name].join(' ');
    if (keyed.push({ name, key }) % NODES_PER_PAUSE === 0) yield;
  }
  return keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ name }) => name);
}
