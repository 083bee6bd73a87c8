/** Reads Ansible inventories in YAML, and the JSON of `ansible-inventory --list`. */
import { isMap } from '@pact-journal/boot-files/internal/ansible';
import { SiteConfigError } from '../errors.ts';
import { text } from '../input/fields/values.ts';
import { FORMATS_READ } from './ansible-ini.ts';
import type { AnsibleInventory } from './ansible.ts';
import { asTexts, fieldsOf } from './ansible-values.ts';
import { isEmpty, isList, type Table } from './source.ts';

/** Hosts and children are a table in YAML, a list in JSON, or one name. */
function namesIn(value: unknown, where: string, isPrinted: boolean): readonly (readonly [string, unknown])[] {
  if (isPrinted && isList(value)) return value.map((name) => [text('n1')(asTexts(name), where), null]);
  return typeof value === 'string' && value !== '' ? [[value, null]] : Object.entries(fieldsOf(value, where));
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
    const value = meta !== undefined && isList(given) ? new Map([['hosts', given]]) : given;
    if (!isEmpty(value) && !isMap(value))
      throw new SiteConfigError(
        'invalidInput',
        `${name}: expected a group with hosts, vars or children. ${FORMATS_READ}`,
      );
    const { hosts, vars, children, ...unknown } = fieldsOf(value, name);
    const [field] = Object.keys(unknown);
    if (field !== undefined)
      throw new SiteConfigError(
        'invalidInput',
        `${name}: unknown field "${field}": a group has hosts, vars and children`,
      );
    inventory.addGroupVariables(name, fieldsOf(vars, `${name}: vars`));
    for (const [pattern, variables] of namesIn(hosts, `${name}: hosts`, meta !== undefined))
      inventory.addHosts(name, pattern, fieldsOf(variables, `${name}: hosts: ${pattern}`));
    for (const [child, group] of namesIn(children, `${name}: children`, meta !== undefined)) {
      inventory.addChild(name, child);
      readGroup(child, group);
    }
  };
  for (const [name, group] of Object.entries(groups)) readGroup(name, group);
  // With `--export`, the groups keep their variables.
  const isMerged = !Object.values(groups).some((group) => isMap(group) && group.has('vars'));
  for (const [name, given] of Object.entries(
    fieldsOf(fieldsOf(meta, '_meta')['hostvars'], '_meta: hostvars'),
  )) {
    const variables = fieldsOf(given, `_meta: hostvars: ${name}`);
    if (isMerged) inventory.addMergedHost(name, variables);
    else inventory.addHosts('all', name, variables);
  }
}
