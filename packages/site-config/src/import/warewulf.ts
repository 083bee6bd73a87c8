/** Reads `nodes.conf` of Warewulf 4. */
import { NESTING_MAX } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import { text } from '../input/fields/values.ts';
import {
  isEmpty,
  isList,
  isTable,
  Omissions,
  settingsOf,
  tableOf,
  type ImportedItem,
  type Settings,
  type Source,
  type Table,
} from './source.ts';
import { argumentsIn, isSecret, kernelSettings, SECRETS, settingsIn, variableOf } from './variables.ts';
import { deviceSettings } from './warewulf-devices.ts';

const GROUP_FIELDS = ['hosts', 'children', 'vars'];

/** Warewulf adds this profile to each new node. */
const DEFAULT_PROFILE = 'default';

const IPMI = 'IPMI settings';
const OTHERS = 'settings that only Warewulf uses';

/** An Ansible inventory can have a group with the name `nodes`. */
export function isWarewulf(document: Table): boolean {
  const { nodeprofiles, nodes } = document;
  return isTable(nodeprofiles) || (isTable(nodes) && !GROUP_FIELDS.some((field) => field in nodes));
}

/** The merged profiles of the nodes with the same list of profiles. */
interface Profiles {
  readonly names: readonly string[];
  readonly fields: Table;
  readonly settings: Settings;
}

export function readWarewulf(
  { nodeprofiles, nodes: declared, ...others }: Table,
  omitted: Omissions,
): Source {
  omitted.add(OTHERS, ...Object.keys(others));
  const profiles = new Map(
    Object.entries(tableOf(nodeprofiles, 'nodeprofiles')).map(([name, fields]) => [
      name,
      upgraded(fields, name),
    ]),
  );
  // Another profile or the node can complete a profile, so only the merged fields show what is omitted.
  const declaredBy = (fields: Table, owner: string): Settings =>
    settingsOf(itemsOf(fields, owner, new Omissions()));
  const own = new Map(Array.from(profiles, ([name, fields]) => [name, declaredBy(fields, name)]));
  const lists = new Map<string, Profiles>();
  const nodes = Object.entries(tableOf(declared, 'nodes')).map(([name, value]) => {
    const fields = upgraded(value, name);
    const list = JSON.stringify(fields['profiles'] ?? []);
    let shared = lists.get(list);
    if (shared === undefined) {
      const names = withoutNegated(profileNames(fields['profiles'], profiles));
      omitted.add('profiles that do not exist', ...names.filter((profile) => !profiles.has(profile)));
      const all = names.reduce<Table>((wider, profile) => merged(wider, profiles.get(profile) ?? {}), {});
      lists.set(list, (shared = { names, fields: all, settings: declaredBy(all, name) }));
    }
    const whole = merged(shared.fields, fields);
    const specific = shared.names.findLast((profile) => profile !== DEFAULT_PROFILE) ?? shared.names.at(-1);
    return {
      name,
      groups: shared.names,
      candidates: specific === undefined ? [] : [specific],
      shared: shared.settings,
      settings: settingsOf([...itemsOf(whole, name, omitted), ...deviceSettings(whole, name, omitted)]),
    };
  });
  // Each node has its own order. The last place of a profile is the best guess for all of them.
  const places = new Map<string, number>();
  for (const { names } of lists.values())
    for (const [at, name] of names.entries()) places.set(name, Math.max(at, places.get(name) ?? 0));
  const used = [...own].filter(([name]) => places.has(name));
  omitted.add('profiles that no node uses', ...[...own.keys()].filter((name) => !places.has(name)));
  return { nodes, groups: new Map(used.sort(([a], [b]) => (places.get(a) ?? 0) - (places.get(b) ?? 0))) };
}

/** Returns the fields of a node or a profile as the present version spells them. */
function upgraded(value: unknown, owner: string): Table {
  const { keys, tags, kernel, 'kernel args': oldArgs, ...fields } = tableOf(value, owner);
  const { args = oldArgs, ...others } = tableOf(kernel, `${owner}: kernel`);
  return {
    ...fields,
    kernel: { ...others, args: textsIn(args, `${owner}: kernel: args`) },
    tags: { ...tableOf(keys, `${owner}: keys`), ...tableOf(tags, `${owner}: tags`) },
  };
}

const textsIn = (value: unknown, where: string): readonly string[] =>
  (isList(value) ? value : [value])
    .filter((entry) => !isEmpty(entry))
    .map((entry) => text('default')(entry, where));

/** `~name` removes a name from a list, wherever it is. */
const withoutNegated = (list: readonly string[]): readonly string[] =>
  list.filter((name) => !name.startsWith('~') && !list.includes(`~${name}`));

/** Returns the profiles with those that they include, the least specific first. */
function profileNames(
  list: unknown,
  profiles: ReadonlyMap<string, Table>,
  seen = new Set<string>(),
  level = 1,
): readonly string[] {
  return textsIn(list, 'profiles').flatMap((name) => {
    if (name.startsWith('~')) return [name];
    if (seen.has(name)) return [];
    if (level > NESTING_MAX)
      throw new SiteConfigError(
        'invalidInput',
        `the profile "${name}" is in a chain of more than ${String(NESTING_MAX)} nested profiles`,
      );
    seen.add(name);
    return [...profileNames(profiles.get(name)?.['profiles'], profiles, seen, level + 1), name];
  });
}

/** Tables are merged, lists are appended, and an empty field changes nothing. Only a tag can be emptied. */
function merged(wider: Table, narrower: Table): Table {
  const fields = new Map(Object.entries(wider));
  for (const [name, value] of Object.entries(narrower)) {
    const present = fields.get(name);
    if (isTable(present) && isTable(value))
      fields.set(name, name === 'tags' ? { ...present, ...value } : merged(present, value));
    else if (isList(present) && isList(value)) fields.set(name, [...present, ...value]);
    else if (!isEmpty(value) || present === undefined) fields.set(name, value);
  }
  return Object.fromEntries(fields);
}

/** Reads everything except the network devices. */
function itemsOf(fields: Table, owner: string, omitted: Omissions): readonly ImportedItem[] {
  return Object.entries(fields).flatMap(([name, value]): readonly ImportedItem[] => {
    if (isEmpty(value) || ['profiles', 'network devices', 'primary network'].includes(name)) return [];
    const read = Object.hasOwn(READERS, name) ? READERS[name] : undefined;
    if (read === undefined) return omit(name.startsWith('ipmi ') ? IPMI : OTHERS, name, omitted);
    const where = `${owner}: ${name}`;
    return Object.entries(tableOf(value, where)).flatMap(([key, entry]) =>
      read(key, entry, `${where}: ${key}`, omitted),
    );
  });
}

function omit(reason: string, field: string, omitted: Omissions): readonly never[] {
  omitted.add(isSecret(field, '') || /^ipmi.username$|^asset key$/u.test(field) ? SECRETS : reason, field);
  return [];
}

type Reader = (key: string, entry: unknown, where: string, omitted: Omissions) => readonly ImportedItem[];

/** For the entries of each table. */
const READERS: Readonly<Record<string, Reader>> = {
  kernel: (key, entry, where, omitted) =>
    key === 'args'
      ? kernelSettings(withoutNegated(withoutNegated(textsIn(entry, where)).flatMap(argumentsIn)), omitted)
      : omit(OTHERS, `kernel.${key}`, omitted),
  ipmi: (key, _entry, _where, omitted) => omit(IPMI, `ipmi.${key}`, omitted),
  tags: (key, entry, where, omitted) =>
    variableOf(key, text('r17')(entry ?? '', where), `tags.${key}`, omitted),
  resources: (key, entry, _where, omitted) => {
    const mounts = key === 'fstab' && isList(entry) && entry.every(isTable) ? entry.map(withType) : entry;
    return settingsIn(key, mounts, omitted) ?? omit(OTHERS, `resources.${key}`, omitted);
  },
  filesystems: (device, entry, where, omitted) => {
    // The other fields are for mkfs.
    const { path, format, mount_options, ...others } = tableOf(entry, where);
    for (const field of Object.keys(others)) omit(OTHERS, `filesystems.${field}`, omitted);
    return (
      settingsIn('mounts', { [device]: { device, path: path ?? 'none', format, mount_options } }, omitted) ??
      []
    );
  },
};

const withType = (mount: Table): Table => (isEmpty(mount['vfstype']) ? { ...mount, vfstype: 'nfs' } : mount);
