/** Merges the groups, hosts and variables of Ansible inventories. */
import { NESTING_MAX } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import { matching } from '../input/fields/values.ts';
import { NodeBudget } from '../input/name-ranges.ts';
import { expandHosts } from './ansible-hosts.ts';
import type { Definition } from './ansible-references.ts';
import { sourceOf, type MergedHost, type Variables } from './ansible-source.ts';
import { asTexts } from './ansible-values.ts';
import type { Omissions, Source, Table } from './source.ts';
import { RoleVariables } from './ansible-roles.ts';

/** Groups that Ansible adds itself. They are no virtual clusters. */
const IMPLICIT: ReadonlySet<string> = new Set(['all', 'ungrouped']);

interface Group {
  readonly parents: Set<string>;
  readonly children: Set<string>;
  readonly hosts: Set<string>;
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

const definitionsIn = (variables: Table): readonly (readonly [string, Definition])[] =>
  Object.entries(variables).map(([name, value]) => [name, { value }]);

const merge = (layers: readonly Variables[]): Variables => new Map(layers.flatMap((layer) => [...layer]));

/** Collects groups and hosts, which the files can mention several times. */
export class AnsibleInventory {
  readonly roles: RoleVariables = new RoleVariables();
  readonly #groups = new Map<string, Group>();
  readonly #hosts = new Map<string, Host>();
  /** The groups in the order of their sections. A list of children can name them earlier. */
  readonly #sections = new Set<string>();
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
      children: new Set(),
      hosts: new Set(),
      priority: 1,
      variables: new Map(),
      fromFiles: new Map(),
    };
    this.#groups.set(name, group);
    return group;
  }

  addChild(parent: string, child: string): void {
    this.group(parent).children.add(child);
    this.group(child).parents.add(parent);
  }

  /** Adds the hosts of a pattern such as `n[001:512]` to a group. */
  addHosts(group: string, pattern: string, variables: Table): void {
    this.group(group);
    const read = definitionsIn(variables);
    for (const name of expandHosts(pattern, this.#budget)) {
      if (name === 'localhost') {
        this.#omitted.add('hosts that are no compute nodes', name);
        continue;
      }
      const host = this.#hosts.get(name) ?? { groups: new Set(), variables: new Map(), isMerged: false };
      if (group !== 'all' || host.groups.size === 0) this.group(group).hosts.add(name);
      host.groups.add(group);
      this.#hosts.set(name, host);
      for (const [variable, definition] of read) host.variables.set(variable, definition);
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
    this.#sections.add(name);
    if (priority !== undefined)
      group.priority = Number(priorityOf(asTexts(priority), `${name}: ansible_group_priority`));
    for (const [variable, definition] of definitionsIn(variables)) group.variables.set(variable, definition);
  }

  /** Adds a file of `group_vars`. Ansible ignores a priority in it. */
  addGroupFile(name: string, variables: Table): void {
    for (const [variable, definition] of definitionsIn(variables))
      this.group(name).fromFiles.set(variable, definition);
  }

  /** `publicNames`: the variables that are no secrets. */
  toSource(publicNames: readonly string[] = []): Source {
    const order = this.#order();
    const [defaults, vars] = [this.roles.merged('defaults'), this.roles.merged('vars')];
    const merged = new Map<
      string,
      Pick<MergedHost, 'groups' | 'candidates' | 'inherited'> & { readonly ofGroups: Variables }
    >();
    const hosts = Array.from(this.#hosts, ([name, host]): MergedHost => {
      const key = JSON.stringify([...host.groups].sort());
      let known = merged.get(key);
      if (known === undefined) {
        const named = [...host.groups].filter((group) => !IMPLICIT.has(group));
        const groups = [...this.#withParents(named.length > 0 ? named : ['ungrouped'])].sort(order);
        const all = groups.map((group) => this.group(group));
        const parents = new Set(all.flatMap((group) => [...group.parents]));
        const layers = [...all.map(({ variables }) => variables), ...all.map(({ fromFiles }) => fromFiles)];
        const candidates = groups.filter((group) => !IMPLICIT.has(group) && !parents.has(group));
        const ofGroups = merge(layers);
        merged.set(
          key,
          (known = { groups, candidates, ofGroups, inherited: merge([defaults, ofGroups, vars]) }),
        );
      }
      const own = new Map([...host.variables].filter(([variable]) => !vars.has(variable)));
      const { ofGroups, ...shared } = known;
      return {
        ...shared,
        name,
        own,
        isMerged: host.isMerged,
        withoutRoles: (variable) => host.variables.get(variable) ?? ofGroups.get(variable),
      };
    });
    const names = [...new Set([...this.#sections, ...this.#groups.keys()])].filter(
      (name) => !IMPLICIT.has(name),
    );
    const ungrouped = hosts.filter(({ groups }) => groups.includes('ungrouped')).map(({ name }) => name);
    const roots = names.filter((name) => this.group(name).parents.size === 0);
    const members = new Map([
      [
        'all',
        [...new Set([...ungrouped, ...this.#hostsIn(['all', ...this.group('all').children, ...roots])])],
      ],
      ['ungrouped', ungrouped],
      ...names.map((name) => [name, this.#hostsIn([name])] as const),
    ]);
    const declared = new Map(
      names
        .sort(order)
        .map((name) => [name, merge([this.group(name).variables, this.group(name).fromFiles])]),
    );
    return sourceOf(
      { hosts, members, declared, hasRoles: defaults.size + vars.size > 0 },
      publicNames,
      this.#omitted,
    );
  }

  /** Ansible lists the hosts of a group first, and then the hosts of its children, level by level. */
  #hostsIn(names: readonly string[]): readonly string[] {
    const all = new Set(names);
    for (const name of all) for (const child of this.group(name).children) all.add(child);
    return [...new Set([...all].flatMap((name) => [...this.group(name).hosts]))];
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
