/** Reads Ansible inventories. */
import { SiteConfigError } from '../errors.ts';
import { NodeBudget } from '../input/name-ranges.ts';
import { expandHosts } from './ansible-hosts.ts';
import {
  isTable,
  tableOf,
  type Omissions,
  type ImportedItem,
  type Source,
  type Table,
  type Variables,
} from './source.ts';
import { isSecret, SECRETS, settingsIn } from './variables.ts';

const CONNECTION = 'connection settings of Ansible';
const OTHERS = 'variables that contain neither kernel parameters nor mounts';

/** Groups that Ansible adds itself. They are no virtual clusters. */
const IMPLICIT: ReadonlySet<string> = new Set(['all', 'ungrouped']);

interface Group {
  readonly name: string;
  readonly parents: Set<string>;
  readonly variables: Map<string, readonly ImportedItem[]>;
}

interface Host {
  readonly groups: Set<string>;
  readonly variables: Map<string, readonly ImportedItem[]>;
}

/** Collects groups and hosts, which a file can mention several times. */
export class AnsibleInventory {
  readonly #groups = new Map<string, Group>();
  readonly #hosts = new Map<string, Host>();
  readonly #budget = new NodeBudget();
  readonly #omitted: Omissions;

  constructor(omitted: Omissions) {
    this.#omitted = omitted;
  }

  group(name: string): Group {
    let group = this.#groups.get(name);
    if (group === undefined)
      this.#groups.set(name, (group = { name, parents: new Set(), variables: new Map() }));
    return group;
  }

  addChild(parent: string, child: string): void {
    this.group(parent);
    this.group(child).parents.add(parent);
  }

  /** Adds the hosts of a pattern such as `n[001:512]` to a group. */
  addHosts(group: string, pattern: string, variables: Table): void {
    this.group(group);
    const read = this.#read(variables);
    for (const name of expandHosts(pattern, this.#budget)) {
      if (name === 'localhost') {
        this.#omitted.add('localhost, which is no compute node');
        continue;
      }
      const host = this.#hosts.get(name) ?? { groups: new Set(), variables: new Map() };
      host.groups.add(group);
      this.#hosts.set(name, host);
      for (const [variable, items] of read) host.variables.set(variable, items);
    }
  }

  addGroupVariables(group: string, variables: Table): void {
    for (const [variable, items] of this.#read(variables)) this.group(group).variables.set(variable, items);
  }

  /** Returns the variables with kernel parameters or mounts, and counts the others. */
  #read(variables: Table): Variables {
    const read = new Map<string, readonly ImportedItem[]>();
    for (const [name, value] of Object.entries(variables)) {
      const isOwn = name.startsWith('ansible_');
      const items = isOwn ? undefined : settingsIn(name, value, this.#omitted);
      if (items !== undefined) read.set(name, items);
      else this.#omitted.add(isSecret(name, value) ? SECRETS : isOwn ? CONNECTION : OTHERS);
    }
    return read;
  }

  toSource(): Source {
    const depths = this.#depths();
    const order = (a: string, b: string): number =>
      (depths.get(a) ?? 0) - (depths.get(b) ?? 0) || (a < b ? -1 : 1);
    const merged = new Map<string, Pick<Source['nodes'][number], 'groups' | 'candidates' | 'shared'>>();
    const nodes = [...this.#hosts].map(([name, { groups, variables }]) => {
      const key = JSON.stringify([...groups].sort());
      let shared = merged.get(key);
      if (shared === undefined) {
        const all = [...this.#withParents(groups)].sort(order);
        const parents = new Set(all.flatMap((group) => [...this.group(group).parents]));
        shared = {
          groups: all,
          candidates: all.filter((group) => !IMPLICIT.has(group) && !parents.has(group)),
          shared: new Map(all.flatMap((group) => [...this.group(group).variables])) satisfies Variables,
        };
        merged.set(key, shared);
      }
      return { name, ...shared, own: variables };
    });
    return { system: 'Ansible', nodes };
  }

  #withParents(names: Iterable<string>): ReadonlySet<string> {
    const all = new Set(['all', ...names]);
    for (const name of all) for (const parent of this.group(name).parents) all.add(parent);
    return all;
  }

  /** Returns the distance of each group from `all`. Variables of deeper groups win. */
  #depths(): ReadonlyMap<string, number> {
    const depths = new Map<string, number>();
    const depthOf = (name: string, below: readonly string[]): number => {
      if (name === 'all') return 0;
      if (below.includes(name))
        throw new SiteConfigError(
          'invalidInput',
          `the group "${name}" contains itself: remove it from its children`,
        );
      const known = depths.get(name);
      if (known !== undefined) return known;
      const parents = [...this.group(name).parents].map((parent) => depthOf(parent, [...below, name]));
      const depth = 1 + Math.max(0, ...parents);
      depths.set(name, depth);
      return depth;
    };
    for (const name of this.#groups.keys()) depthOf(name, []);
    return depths;
  }
}

/** Ansible reads `hosts: n1` as a table with one name. */
const namesIn = (value: unknown, where: string): Table =>
  typeof value === 'string' && value !== '' ? { [value]: null } : tableOf(value, where);

/** Reads an inventory in YAML: groups with `hosts`, `vars` and `children`. */
export function readAnsibleYaml(document: Table, omitted: Omissions): Source {
  const inventory = new AnsibleInventory(omitted);
  const readGroup = (name: string, value: unknown): void => {
    if (value !== '' && value !== null && !isTable(value))
      throw new SiteConfigError('invalidInput', `${name}: expected a group with hosts, vars or children`);
    const { hosts, vars, children, ...unknown } = tableOf(value, name);
    const [field] = Object.keys(unknown);
    if (field !== undefined)
      throw new SiteConfigError(
        'invalidInput',
        `${name}: unknown field "${field}": a group has hosts, vars and children`,
      );
    inventory.addGroupVariables(name, tableOf(vars, `${name}: vars`));
    for (const [pattern, variables] of Object.entries(namesIn(hosts, `${name}: hosts`)))
      inventory.addHosts(name, pattern, tableOf(variables, `${name}: hosts: ${pattern}`));
    for (const [child, group] of Object.entries(namesIn(children, `${name}: children`))) {
      inventory.addChild(name, child);
      readGroup(child, group);
    }
  };
  for (const [name, group] of Object.entries(document)) readGroup(name, group);
  return inventory.toSource();
}
