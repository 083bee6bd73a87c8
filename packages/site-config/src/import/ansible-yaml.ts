/** Reads Ansible inventories in YAML, and the JSON of `ansible-inventory --list`. */
import { SiteConfigError } from '../errors.ts';
import { text } from '../input/fields/values.ts';
import { FORMATS_READ } from './ansible-ini.ts';
import type { AnsibleInventory } from './ansible.ts';
import { isEmpty, isList, isTable, tableOf, type Table } from './source.ts';

/** Hosts and children are a table in YAML, a list in JSON, or one name. */
function namesIn(value: unknown, where: string, isPrinted: boolean): readonly (readonly [string, unknown])[] {
  if (isPrinted && isList(value)) return value.map((name) => [text('n1')(name, where), null]);
  return typeof value === 'string' && value !== '' ? [[value, null]] : Object.entries(tableOf(value, where));
}

/** Reads groups with `hosts`, `vars` and `children`. */
export function readAnsibleYaml({ _meta: meta, ...groups }: Table, inventory: AnsibleInventory): void {
  if (typeof groups['plugin'] === 'string')
    throw new SiteConfigError(
      'invalidInput',
      'configures a plugin of Ansible: import the output of "ansible-inventory --list"',
    );
  const readGroup = (name: string, given: unknown): void => {
    // A script can print the hosts of a group alone.
    const value = meta !== undefined && isList(given) ? { hosts: given } : given;
    if (!isEmpty(value) && !isTable(value))
      throw new SiteConfigError(
        'invalidInput',
        `${name}: expected a group with hosts, vars or children. ${FORMATS_READ}`,
      );
    const { hosts, vars, children, ...unknown } = tableOf(value, name);
    const [field] = Object.keys(unknown);
    if (field !== undefined)
      throw new SiteConfigError(
        'invalidInput',
        `${name}: unknown field "${field}": a group has hosts, vars and children`,
      );
    inventory.addGroupVariables(name, tableOf(vars, `${name}: vars`));
    for (const [pattern, variables] of namesIn(hosts, `${name}: hosts`, meta !== undefined))
      inventory.addHosts(name, pattern, tableOf(variables, `${name}: hosts: ${pattern}`));
    for (const [child, group] of namesIn(children, `${name}: children`, meta !== undefined)) {
      inventory.addChild(name, child);
      readGroup(child, group);
    }
  };
  for (const [name, group] of Object.entries(groups)) readGroup(name, group);
  // With `--export`, the groups keep their variables.
  const isMerged = !Object.values(groups).some((group) => isTable(group) && 'vars' in group);
  for (const [name, given] of Object.entries(
    tableOf(tableOf(meta, '_meta')['hostvars'], '_meta: hostvars'),
  )) {
    const variables = tableOf(given, `_meta: hostvars: ${name}`);
    if (isMerged) inventory.addMergedHost(name, variables);
    else inventory.addHosts('all', name, variables);
  }
}
