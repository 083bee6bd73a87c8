/**
 * Splits an account, a file of SSH keys or a sudoers file into the single things that it allows. A removal of access is the loss of such a
 * grant, so it does not count as done if a line is only rewritten and still allows the same.
 */
import { decodeUtf8 } from '../canonical.ts';
import { siteKey } from '../config/site-kinds.ts';
import { isAccount, type ItemFields } from '../moment/fields.ts';
import { isRecord } from '../parse/fields.ts';
import type { Tables } from '../tables/tables.ts';

/** The key of a named part of a file ends with `#` and that name. */
const SUDOERS = /^\/etc\/sudoers(?:\.d\/|#|$)/u;
const KEY_FILE = /\/authorized_keys2?(?:\.d)?(?:[/#]|$)/u;
const PUBLIC_KEY = /(?:^|\s)(?:sk-)?(?:ssh|ecdsa)-\S+\s+([\w+/=]+)/u;
const NO_SHELL = /\/(?:nologin|false)$/u;
/** An account that the journal does not declare can come from the image or from LDAP. */
const UNDECLARED_LOGIN = 'undeclared login';

/** Maps the ID of each grant to words such as `the login of dave`. */
export type Grants = ReadonlyMap<string, string>;

export type NewContents = ReadonlyMap<string, { readonly content?: Uint8Array | undefined }>;

export const grantsAccess = ({ key }: { readonly key: string }): boolean =>
  isAccount('files', key) || SUDOERS.test(key) || KEY_FILE.test(key);

export const isShut = ({ absent, locked }: ItemFields): boolean => absent === true || locked === true;

const listOf = (value: unknown): readonly string[] => (value ? [value].flat().map(String) : []);

/** Returns null for a missing file, and undefined for a content that is not public. `proposed`: the contents that are not stored yet. */
export function textOf(
  { contents }: Tables,
  hash: string | null,
  proposed?: NewContents,
): string | null | undefined {
  if (hash === null) return null;
  const bytes = contents.access(hash) === 'public' ? contents.get(hash) : proposed?.get(hash)?.content;
  // Other characters than ASCII cannot be decoded safely, and names of accounts have none.
  return bytes && decodeUtf8(bytes.map((byte) => Math.min(byte, 0x7f)));
}

export function fieldsIn(text: string | null): ItemFields {
  try {
    const json: unknown = JSON.parse(text ?? '{}');
    return isRecord(json) ? json : {};
  } catch {
    // Nodes do not get a malformed account.
    return {};
  }
}

/** In sudoers, `#` also begins a user ID and an include. */
const linesOf = (text: string): readonly string[] =>
  text
    .replaceAll(/\\\r?\n/gu, ' ')
    .split('\n')
    .map((line) => line.trim().replaceAll(/\s+/gu, ' '))
    .filter((line) => /^(?:[^#]|#(?:\d|include))/u.test(line));

/** A key is one grant, and the key with its options is another, so that a new restriction counts too. The comment is no part of either. */
function grantsOfKey(line: string): readonly string[] {
  const found = PUBLIC_KEY.exec(line);
  if (found === null) return [`line ${line}`];
  return [`key ${found[1] ?? ''}`, `line ${line.slice(0, found.index + found[0].length)}`];
}

/** Each user of a rule has each of its hosts, target users and commands. An alias has only its members, and `Defaults` allow nothing. */
function grantsOfRule(line: string): readonly string[] {
  if (line.startsWith('Defaults')) return [];
  const compact = line.replace(/ #(?!\d).*/u, '').replaceAll(/ ?([,=:]) ?/gu, '$1');
  const [, alias, members = ''] = /^(\w+_Alias \w+)=(.*)/u.exec(compact) ?? [];
  if (alias !== undefined) return members.split(',').map((member) => `${alias} ${member}`);
  const [, users, hosts = '', rule = ''] = /^(\S+) ([^=\s]+)=(.*)/u.exec(compact) ?? [];
  if (users === undefined) return [`line ${compact}`];
  const targets = Array.from(rule.matchAll(/\(([^):]*)/gu), ([, names = '']) => names.split(',')).flat();
  const commands = rule.replaceAll(/\([^)]*\) ?|\b[A-Z_]+:/gu, '').split(',');
  const allowed = commands.filter((command) => !command.startsWith('!'));
  const parts = [
    ...hosts.split(',').map((host) => `on ${host}`),
    ...(targets.length === 0 ? ['root'] : targets).map((target) => `as ${target}`),
    ...allowed.map((command) => `runs ${command}`),
    ...(allowed.length === commands.length ? ['has no exceptions'] : []),
    ...(rule.includes('NOPASSWD:') ? ['needs no password'] : []),
  ];
  return users.split(',').flatMap((user) => parts.map((part) => `rule ${user} ${part}`));
}

/** In a rule of sudo, `ALL` includes each host, target user or command. */
export const allows = (grants: Grants, id: string): boolean =>
  grants.has(id) || grants.has(id.replace(/^(rule \S+ (?:on|as|runs)) .*/u, '$1 ALL'));

/** Returns the other place that can declare the same membership: the group for a user's field, and the user for a group's field. */
export function counterpartOf(
  path: string,
  id: string,
): { readonly path: string; readonly id: string } | undefined {
  const [, field, other = ''] = /^(group|member) (.*)/u.exec(id) ?? [];
  const { key } = siteKey({ kind: 'files', key: path });
  if (field === undefined || !isAccount('files', path)) return undefined;
  return field === 'group'
    ? { path: `/etc/pact/groups/${other}`, id: `member ${key}` }
    : { path: `/etc/pact/users/${other}`, id: `group ${key}` };
}

function grantsOfUser(name: string, text: string | null): Grants {
  const fields = fieldsIn(text);
  const grants = new Map<string, string>();
  if (isShut(fields)) return grants;
  grants.set(UNDECLARED_LOGIN, `the login of ${name}`);
  if (text === null) return grants;
  grants.set('login', `the login of ${name}`);
  if (!listOf(fields['shell']).some((shell) => NO_SHELL.test(shell)))
    grants.set('shell', `the shell of ${name}`);
  if (listOf(fields['password_variable'] ?? fields['password']).some((password) => password !== '*'))
    grants.set('password', `the password of ${name}`);
  for (const id of listOf(fields['ssh_keys']).flatMap(grantsOfKey)) grants.set(id, `an SSH key of ${name}`);
  for (const group of listOf(fields['groups'])) grants.set(`group ${group}`, `${name} in group ${group}`);
  return grants;
}

/** Returns what a version of a file allows. Null stands for a missing file. */
export function grantsIn(path: string, text: string | null): Grants {
  const { kind, key } = siteKey({ kind: 'files', key: path });
  if (kind === 'users') return grantsOfUser(key, text);
  if (kind === 'unix_groups') {
    const fields = fieldsIn(text);
    const members = isShut(fields) ? [] : listOf(fields['members']);
    return new Map(members.map((user) => [`member ${user}`, `${user} in group ${key}`]));
  }
  const ids = linesOf(text ?? '').flatMap(SUDOERS.test(path) ? grantsOfRule : grantsOfKey);
  return new Map(ids.map((id) => [id, `a line of ${path}`]));
}

/** Returns the grants that only `before` has. The loss of a login stands for all other losses of its account. */
export function lostGrants(before: Grants, after: Grants): Grants {
  const lost = [...before].filter(([id]) => !allows(after, id));
  const login = lost.find(([id]) => id === 'login') ?? lost.find(([id]) => id === UNDECLARED_LOGIN);
  return new Map(login === undefined ? lost : [login]);
}

export const secretWords = (path: string): string => `perhaps a line of the secret file ${path}`;

/** Returns the words for the access that a new version of any file removes. Null stands for a missing file, and undefined for a secret one. */
export function accessLostBy(
  path: string,
  before: string | null | undefined,
  after: string | null | undefined,
): readonly string[] {
  if (!grantsAccess({ key: path })) return [];
  if (before === undefined || after === undefined) return before === null ? [] : [secretWords(path)];
  return [...new Set(lostGrants(grantsIn(path, before), grantsIn(path, after)).values())];
}
