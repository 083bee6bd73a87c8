/** Merges the groups, hosts and variables of Ansible inventories. */
import { NESTING_MAX } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import { matching } from '../input/fields/values.ts';
import { NodeBudget } from '../input/name-ranges.ts';
import { expandHosts } from './ansible-hosts.ts';
import {
  settingsOf,
  type Omissions,
  type ImportedItem,
  type Settings,
  type Source,
  type SourceNode,
  type Table,
} from './source.ts';
import { ansibleVariable } from './ansible-variables.ts';
import { isSecret, SECRETS, settingsIn } from './variables.ts';

const CONNECTION = 'connection settings of Ansible';

/** Groups that Ansible adds itself. They are no virtual clusters. */
const IMPLICIT: ReadonlySet<string> = new Set(['all', 'ungrouped']);

/** Settings by the variable that contains them. A variable replaces all settings of a wider one with its name. */
type Variables = Map<string, readonly ImportedItem[]>;

interface Group {
  readonly parents: Set<string>;
  /** Decides between groups of the same depth. */
  priority: number;
  readonly variables: Variables;
  /** From `group_vars`. They win over the variables that the inventory itself gives to any group. */
  readonly fromFiles: Variables;
}

interface Host {
  readonly groups: Set<string>;
  readonly variables: Variables;
  /** Ansible has merged the variables of its groups into its own. */
  isMerged: boolean;
}

const priorityOf = matching((digits) => /^-?\d+$/u.test(digits), 'a whole number such as 10');

const flat = (...layers: readonly Variables[]): Settings =>
  settingsOf([...new Map(layers.flatMap((layer) => [...layer])).values()].flat());

/** Collects groups and hosts, which the files can mention several times. */
export class AnsibleInventory {
  readonly #groups = new Map<string, Group>();
  readonly #hosts = new Map<string, Host>();
  readonly #budget = new NodeBudget();
  readonly #omitted: Omissions;

  constructor(omitted: Omissions) {
    this.#omitted = omitted;
  }

  hasGroup(name: string): boolean {
    return this.#groups.has(name) || IMPLICIT.has(name);
  }

  hasHost(name: string): boolean {
    return this.#hosts.has(name);
  }

  group(name: string): Group {
    const group = this.#groups.get(name) ?? {
      parents: new Set(),
      priority: 1,
      variables: new Map(),
      fromFiles: new Map(),
    };
    this.#groups.set(name, group);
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
        this.#omitted.add('hosts that are no compute nodes', name);
        continue;
      }
      const host = this.#hosts.get(name) ?? { groups: new Set(), variables: new Map(), isMerged: false };
      host.groups.add(group);
      this.#hosts.set(name, host);
      for (const [variable, items] of read) host.variables.set(variable, items);
    }
  }

  /** Adds all variables of a host, as Ansible has merged them. */
  addMergedHost(name: string, variables: Table): void {
    this.addHosts('all', name, variables);
    const host = this.#hosts.get(name);
    if (host !== undefined) host.isMerged = true;
  }

  addGroupVariables(name: string, { ansible_group_priority: priority, ...variables }: Table): void {
    const group = this.group(name);
    if (priority !== undefined)
      group.priority = Number(priorityOf(priority, `${name}: ansible_group_priority`));
    for (const [variable, items] of this.#read(variables)) group.variables.set(variable, items);
  }

  /** Adds a file of `group_vars`. Ansible ignores a priority in it. */
  addGroupFile(name: string, variables: Table): void {
    for (const [variable, items] of this.#read(variables)) this.group(name).fromFiles.set(variable, items);
  }

  /** Returns the kernel parameters or mounts in each variable, or else the variable itself. */
  #read(variables: Table): Variables {
    const read: Variables = new Map();
    for (const [name, value] of Object.entries(variables)) {
      if (name.startsWith('ansible_') && name !== 'ansible_host')
        this.#omitted.add(isSecret(name, value) ? SECRETS : CONNECTION, name);
      // Also a variable that is left out replaces a wider one.
      else
        read.set(name, settingsIn(name, value, this.#omitted) ?? ansibleVariable(name, value, this.#omitted));
    }
    return read;
  }

  toSource(): Source {
    const order = this.#order();
    const merged = new Map<
      string,
      Omit<SourceNode, 'name' | 'settings'> & { readonly layers: readonly Variables[] }
    >();
    const nodes = Array.from(this.#hosts, ([name, host]): SourceNode => {
      const key = JSON.stringify([...host.groups].sort());
      let known = merged.get(key);
      if (known === undefined) {
        const groups = [...this.#withParents(host.groups)].sort(order);
        const all = groups.map((group) => this.group(group));
        const parents = new Set(all.flatMap((group) => [...group.parents]));
        const layers = [...all.map(({ variables }) => variables), ...all.map(({ fromFiles }) => fromFiles)];
        const candidates = groups.filter((group) => !IMPLICIT.has(group) && !parents.has(group));
        merged.set(key, (known = { groups, candidates, layers, shared: flat(...layers) }));
      }
      const { groups, candidates, layers, shared } = known;
      const settings = host.variables.size === 0 ? shared : flat(...layers, host.variables);
      return { name, groups, candidates, shared: host.isMerged ? settings : shared, settings };
    });
    const names = [...this.#groups.keys()].filter((name) => !IMPLICIT.has(name)).sort(order);
    return {
      nodes,
      groups: new Map(
        names.map((name) => [name, flat(this.group(name).variables, this.group(name).fromFiles)]),
      ),
    };
  }

  #withParents(names: Iterable<string>): ReadonlySet<string> {
    const all = new Set(['all', ...names]);
    for (const name of all) for (const parent of this.group(name).parents) all.add(parent);
    return all;
  }

  /** Sorts groups by their distance from `all`, then by priority, then by name. The later one wins. */
  #order(): (a: string, b: string) => number {
    const depths = new Map<string, number>();
    const depthOf = (name: string, below: readonly string[] = []): number => {
      if (name === 'all') return 0;
      if (below.includes(name))
        throw new SiteConfigError(
          'invalidInput',
          `the group "${name}" contains itself: remove it from its children`,
        );
      const known = depths.get(name);
      if (below.length + (known ?? 1) > NESTING_MAX)
        throw new SiteConfigError(
          'invalidInput',
          `the group "${name}" is in a chain of more than ${String(NESTING_MAX)} nested groups`,
        );
      if (known !== undefined) return known;
      const parents = [...this.group(name).parents].map((parent) => depthOf(parent, [...below, name]));
      const depth = 1 + Math.max(0, ...parents);
      depths.set(name, depth);
      return depth;
    };
    for (const name of this.#groups.keys()) depthOf(name);
    return (a, b) =>
      depthOf(a) - depthOf(b) || this.group(a).priority - this.group(b).priority || (a < b ? -1 : 1);
  }
}
