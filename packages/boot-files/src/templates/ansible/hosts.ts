/** Presents the nodes of the journal as Ansible's hosts and groups. */
import { isList } from '../filter-limits.ts';
import { fail, Float, isMap, LazyDict, Printable, type Dict } from './data.ts';

/** The variable in which an import records empty groups, and the order of groups and hosts unless they are sorted. */
export const GROUP_ORDER = 'ansible_group_order';

/**
 * The variable in which an import records what the text of a variable does not show: `string`, `float`, `none` or `unquoted`.
 * With `omitted`, Ansible has a value that the journal lacks, so `default` must not replace it.
 */
export const VALUE_TYPES = 'ansible_value_types';

/** The variable in which an import records the names whose values depend on a role. Ansible's `hostvars` knows no roles. */
export const FROM_ROLES = 'ansible_from_roles';

const PRINTABLE = /^(?:\d{4}-\d\d-\d\d|-?[1-9]\d{15,})$/u;
const unquotedValues = new WeakMap<object, unknown>();

/** Restores the dates, long integers and integer keys that the journal stores as strings. */
export function withoutQuotes(value: unknown): unknown {
  if (typeof value === 'string' && PRINTABLE.test(value))
    return Number.isSafeInteger(Number(value)) ? Number(value) : new Printable(value);
  if (!isList(value) && !isMap(value)) return value;
  const result =
    unquotedValues.get(value) ??
    (isList(value)
      ? value.map(withoutQuotes)
      : new Map(
          Array.from(value, ([key, each]) => [
            /^(?:0|-?[1-9]\d{0,14})$/u.test(String(key)) ? Number(key) : key,
            withoutQuotes(each),
          ]),
        ));
  unquotedValues.set(value, result);
  return result;
}

function retyped(name: string, declared: (name: string) => unknown): unknown {
  const value = declared(name);
  if (
    typeof value === 'string' &&
    !PRINTABLE.test(value) &&
    !/^(?:-?\d+(?:\.\d+)?(?:e[-+]\d+)?)?$/u.test(value)
  )
    return value;
  const types = declared(VALUE_TYPES);
  const type = isMap(types) ? types.get(name) : undefined;
  if (type === 'unquoted') return withoutQuotes(value);
  if (value === undefined)
    return type === 'omitted' ? fail(`the import has left out the variable ${name}: declare it`) : value;
  if (typeof value === 'number' || typeof value === 'boolean')
    return type === 'string' ? String(value) : value;
  if (value === '') return type === 'none' ? null : value;
  return type === 'float' && typeof value === 'string' ? new Float(Number(value)) : value;
}

const FACT =
  /^ansible_(?:(?:distribution|processor|mem|swap|kernel|machine|bios|board|product|system|virtualization|python|selinux|user_|all_ipv|default_ipv|ssh_host_key_(?!checking)|eth\d|en[ops]\d|ib\d|bond\d)\w*|architecture|os_family|pkg_mgr|service_mgr|hostname|nodename|fqdn|domain|dns|interfaces|mounts|devices|lsb|lo|local|env|date_time|cmdline|apparmor|fips|facts)$/u;

/** Returns true if Ansible gathers this variable from the running host. */
export const isFact = (name: string): boolean => FACT.test(name) && name !== 'ansible_python_interpreter';

/** Variables that Ansible sets while it runs. */
export const OF_PLAYBOOK =
  /^(?:omit|play_hosts|playbook_dir|role_(?:names?|path|uuid)|inventory_(?:dir|file)|template_(?:host|uid|path|fullpath|destpath|run_date|mtime)|ansible_(?:play_\w+|playbook_python|collection_name|config_file|forks|search_path|date_time|version|check_mode|diff_mode|run_tags|skip_tags|(?:dependent_)?role_names?|inventory_sources|verbosity))$/u;
/** Without a variable of such a name, Ansible finds a built-in function or object. */
const PREDEFINED = /^(?:range|dict|namespace|lipsum|cycler|joiner|lookup|query|q|now|undef|environment)$/u;

export const CONNECTION_SETTING =
  /^ansible_(?!ssh_host$|ssh_host_key_\w+_public)(?:ssh|scp|sftp|become|su|sudo|winrm|psrp|paramiko|httpapi|network|shell|user$|port|pass\w*|connection|private_key|pipelining|timeout|remote|host_key|group_priority|\w+_interpreter)(?:_|$)/u;
/** An import turns these into settings. Settings with any other name also stay a variable. */
export const ONLY_SETTINGS = /^(?:sysctl|mounts|fstab)$/u;
/** The journal cannot tell whether the inventory had such a variable. */
export const isNeverImported = (name: string): boolean =>
  CONNECTION_SETTING.test(name) || ONLY_SETTINGS.test(name);

/** For `hostvars`. Ansible knows `localhost` even if the inventory lacks it. */
export const unknownHost = (name: string): undefined =>
  /^(?:localhost|127\.0\.0\.1|::1)$/u.test(name)
    ? fail('localhost is not a node: declare its values as variables')
    : undefined;

export interface AnsibleHost {
  readonly name: string;
  readonly address: string | undefined;
  readonly groups: readonly string[];
  readonly vcluster: string | undefined;
}

function groupNames({ groups, vcluster }: AnsibleHost): readonly string[] {
  const names = [...new Set(vcluster === undefined ? groups : [...groups, vcluster])].filter(
    (name) => name !== 'all',
  );
  return names.length === 0 ? ['ungrouped'] : names.sort();
}

/** Ansible always has its facts, so `default` must not hide that one is missing. */
const unknownFact = (name: string): never => fail(`the fact ${name} is unknown: declare it as a variable`);

/** Returns the variables of a host. A declared variable overrides a fact. */
export function hostVariables(host: AnsibleHost, declared: (name: string) => unknown): LazyDict {
  const builtIn = (name: string): unknown => {
    switch (name) {
      case 'inventory_hostname':
      case 'ansible_nodename':
      case 'ansible_fqdn':
        return host.name;
      case 'inventory_hostname_short':
      case 'ansible_hostname':
        return /^[\d.]+$/u.test(host.name) ? host.name : host.name.split('.')[0];
      case 'ansible_domain':
        return host.name.split('.').slice(1).join('.');
      case 'group_names':
        return groupNames(host);
      case 'groups':
      case 'hostvars':
        return fail(`${name} is no variable of one host: use it directly`);
      case 'ansible_managed':
        return 'Ansible managed';
      case 'ansible_default_ipv4':
        return new LazyDict((key) =>
          key === 'address' && host.address?.includes('.') === true ? host.address : unknownFact(name),
        );
      case 'ansible_facts':
        return new LazyDict((key) => get(`ansible_${key}`) ?? unknownFact(`ansible_${key}`));
      default:
        if (OF_PLAYBOOK.test(name) || PREDEFINED.test(name))
          fail(`Ansible defines ${name} itself: declare it as a variable, or use another name`);
        if (isNeverImported(name)) fail(`an import does not keep the variable ${name}: declare it`);
        return isFact(name) ? unknownFact(name) : undefined;
    }
  };
  const get = (name: string): unknown => {
    const value = retyped(name, declared);
    return value === undefined ? builtIn(name) : value;
  };
  return new LazyDict(get);
}

/** Returns what `hostvars` has for a host. */
export const inventoryVariables = (host: AnsibleHost, declared: (name: string) => unknown): LazyDict =>
  hostVariables(host, (name) => {
    const fromRoles = declared(FROM_ROLES);
    return isMap(fromRoles) && fromRoles.has(name)
      ? fail(
          `${name} depends on a role, and hostvars has no variables of roles: read it directly, or move it into the inventory and import again`,
        )
      : declared(name);
  });

export const outsideOfScope = (): never =>
  fail(
    'groups or hostvars needs nodes outside of this virtual cluster: declare the template in the global scope',
  );

const groupsOfSite = new WeakMap<readonly AnsibleHost[], Dict>();

/** For a template that sees only some of `allHosts`. It can read the groups that have no other hosts. */
export function completeGroups(visible: Dict, allHosts: readonly AnsibleHost[]): LazyDict {
  const whole = groupsOfSite.get(allHosts) ?? hostGroups(allHosts, undefined);
  groupsOfSite.set(allHosts, whole);
  const size = (hosts: unknown): number => (isList(hosts) ? hosts.length : 0);
  return new LazyDict(
    (name) => (size(visible.get(name)) < size(whole.get(name)) ? outsideOfScope() : visible.get(name)),
    outsideOfScope,
  );
}

/** Returns the names of the hosts by group. Hosts that `order` does not list come last. */
export function hostGroups(hosts: readonly AnsibleHost[], order: unknown): Dict {
  const recorded: Dict = isMap(order) ? order : new Map();
  const groups = new Map(
    ['all', 'ungrouped', ...recorded.keys(), ...[...new Set(hosts.flatMap(groupNames))].sort()].map(
      (name) => [name, new Set<unknown>()],
    ),
  );
  for (const host of hosts) for (const name of ['all', ...groupNames(host)]) groups.get(name)?.add(host.name);
  return new Map(
    Array.from(groups, ([name, members]) => {
      const first = recorded.get(name);
      return [
        name,
        [...new Set([...(isList(first) ? first : []), ...members])].filter((each) => members.has(each)),
      ];
    }),
  );
}
