/** Turns the merged variables of an inventory into the settings of each node and group. */
import { isDeepStrictEqual } from 'node:util';
import { FROM_ROLES, GROUP_ORDER, naturally, VALUE_TYPES } from '@pact-journal/boot-files/internal/ansible';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { References, type Definition, type InventoryHost } from './ansible-references.ts';
import { ansibleItems, hiddenType, publicVariable, remembering, secretTest } from './ansible-variables.ts';
import {
  settingsOf,
  type ImportedItem,
  type Omissions,
  type Settings,
  type Source,
  type SourceNode,
} from './source.ts';
import { RoleConflict } from './ansible-roles.ts';

export type Variables = Map<string, Definition>;

export interface MergedHost extends Pick<SourceNode, 'name' | 'groups' | 'candidates'> {
  readonly inherited: Variables;
  readonly own: Variables;
  readonly withoutRoles: InventoryHost['definition'];
  /** Ansible has merged the variables of its groups into its own. */
  readonly isMerged: boolean;
}

interface MergedInventory {
  readonly hosts: readonly MergedHost[];
  readonly hasRoles: boolean;
  /** The hosts of each group, in Ansible's order. */
  readonly members: ReadonlyMap<string, readonly string[]>;
  /** The variables of each group. The one whose values win comes last. */
  readonly declared: ReadonlyMap<string, Variables>;
}

function orderItems(members: MergedInventory['members']): readonly ImportedItem[] {
  const isSame = (some: readonly string[], others: readonly string[]): boolean =>
    some.every((name, at) => name === others[at]);
  const order = new Map(
    Array.from(members, ([group, names]) => [group, isSame(toEnd(naturally(names)), names) ? [] : names]),
  );
  const groups = [...members.keys()].filter((group) => group !== 'all' && group !== 'ungrouped');
  const isImplied =
    isSame(groups, groups.toSorted()) &&
    groups.every((group) => members.get(group)?.length !== 0) &&
    [...order.values()].every((names) => names.length === 0);
  return isImplied ? [] : [publicVariable(GROUP_ORDER, order)];
}

/** Returns `settingsOf`, but neighbors with the same items share one result. */
function sharing(): (items: readonly ImportedItem[]) => Settings {
  let last: { readonly items: readonly ImportedItem[]; readonly settings: Settings } | undefined;
  return (items) => {
    if (last?.items.length !== items.length || last.items.some((item, at) => item !== items[at]))
      last = { items, settings: settingsOf(items) };
    return last.settings;
  };
}

export function sourceOf(
  inventory: MergedInventory,
  publicNames: readonly string[],
  omitted: Omissions,
): Source {
  const hosts = inventory.hosts.map((host): MergedHost & InventoryHost => ({
    ...host,
    definition: (name) => host.own.get(name) ?? host.inherited.get(name),
  }));
  const isSecret = secretTest(publicNames);
  const hostvars = inventory.hasRoles
    ? new References(
        hosts.map((host) => ({ ...host, definition: host.withoutRoles })),
        inventory.members,
        isSecret,
      )
    : undefined;
  const references = new References(hosts, inventory.members, isSecret, hostvars);
  const itemsOf = remembering((name, value) => ansibleItems(name, value, isSecret(name, value), omitted));
  const typeOf = remembering((name, value) => hiddenType(name, value, itemsOf(name, value)) ?? false);
  const tableItem = remembering((name, json) =>
    publicVariable(name, new Map(JSON.parse(String(json)) as [string, unknown][])),
  );
  const order = orderItems(inventory.members);
  /** A definition can give each host another value. Its group gets the first one. */
  const firstItems = new Map<Definition | undefined, readonly ImportedItem[]>();
  const [sharedOf, allOf] = [sharing(), sharing()];
  const nodes = hosts.map((host): SourceNode => {
    const [shared, all, types] = [[...order], [...order], new Array<[string, string]>()];
    const fromRoles: [string, true][] = [];
    for (const name of new Set([...host.inherited.keys(), ...host.own.keys()])) {
      const value = references.value(host, name);
      if (value instanceof RoleConflict) references.warnings.add(value.message);
      const items = itemsOf(name, value);
      if (!firstItems.has(host.definition(name))) firstItems.set(host.definition(name), items);
      for (const item of items) all.push(item);
      if (host.isMerged || host.inherited.has(name)) for (const item of items) shared.push(item);
      if (name === 'ansible_ssh_host' && host.definition('ansible_host') === undefined)
        all.push(...itemsOf('ansible_host', value));
      if (
        hostvars !== undefined &&
        !isDeepStrictEqual(value, hostvars.value({ ...host, definition: host.withoutRoles }, name))
      )
        fromRoles.push([name, true]);
      const type = typeOf(name, value);
      if (type !== false) types.push([name, type]);
    }
    if (types.length > 0)
      for (const items of [shared, all]) items.push(tableItem(VALUE_TYPES, JSON.stringify(types.sort())));
    if (inventory.hasRoles)
      for (const items of [shared, all]) items.push(tableItem(FROM_ROLES, JSON.stringify(fromRoles.sort())));
    return {
      name: host.name,
      groups: host.groups,
      candidates: host.candidates,
      shared: sharedOf(shared),
      settings: allOf(all),
    };
  });
  const groups = Array.from(
    inventory.declared,
    ([name, variables]) =>
      [name, settingsOf([...variables.values()].flatMap((each) => firstItems.get(each) ?? []))] as const,
  );
  return { nodes, groups: new Map(groups), listsGroups: true, warnings: [...references.warnings] };
}
