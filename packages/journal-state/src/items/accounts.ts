/** Users and Unix groups. The journal stores each one as a file with a JSON object. */
import { VARIABLES_FOLDER } from '../config/template.ts';
import { textIn } from './text.ts';

export const USERS_FOLDER = '/etc/pact/users/';
export const GROUPS_FOLDER = '/etc/pact/groups/';
/** Begins the path of each variable with the hash of a password. */
export const PASSWORDS = `${VARIABLES_FOLDER}password-of-user-`;

export interface UnixUser {
  readonly uid?: number | undefined;
  readonly group?: string | number | undefined;
  readonly groups?: readonly string[];
  readonly shell?: string | undefined;
  readonly home?: string | undefined;
  readonly comment?: string | undefined;
  readonly ssh_keys?: readonly string[];
  readonly system?: boolean;
  readonly locked?: boolean;
  readonly create_home?: boolean;
  /** The name of the secret variable that has the hash of the password. */
  readonly password_variable?: string;
  readonly absent?: boolean;
}

export interface UnixGroup {
  readonly gid?: number | undefined;
  readonly members?: readonly string[];
  /** It has only the members that a declaration names. */
  readonly exclusive?: boolean;
  readonly system?: boolean;
  readonly absent?: boolean;
}

type AccountType = 'user' | 'group';
type Rule = readonly [isRight: (value: unknown) => boolean, expected: string];

export function accountAt(path: string): { readonly type: AccountType; readonly name: string } | undefined {
  if (path.startsWith(USERS_FOLDER)) return { type: 'user', name: path.slice(USERS_FOLDER.length) };
  return path.startsWith(GROUPS_FOLDER)
    ? { type: 'group', name: path.slice(GROUPS_FOLDER.length) }
    : undefined;
}

const matches =
  (pattern: RegExp): Rule[0] =>
  (value) =>
    typeof value === 'string' && pattern.test(value);
const listOf =
  (isRight: Rule[0]): Rule[0] =>
  (value) =>
    Array.isArray(value) && value.every(isRight);

export const isAccountName = matches(/^(?!\d+$)\w[\w.-]{0,31}$/u);
/** 65,535 and 2³² - 1 stand for "no ID" in system calls. */
export const isAccountId: Rule[0] = (value) =>
  typeof value === 'number' &&
  Number.isInteger(value) &&
  value >= 0 &&
  value < 2 ** 32 - 1 &&
  value !== 65_535;

/** As in /etc/shadow. `*` and `!` stand for no password. */
export const isPasswordHash = (text: string): boolean => /^(?:!?(?:\$[\w+,./=-]*){3,6}|[!*])$/u.test(text);

/** Returns true if the text of an account has a password, or makes a group exclusive. */
export const hasTakeoverField = (text: string): boolean =>
  /"(?:exclusive|password_variable)"\s*:/u.test(text);

/** A key consists of fields with their lengths, so a shortened one is recognized. */
function isPublicKey(line: unknown): boolean {
  if (typeof line !== 'string' || /^\s*#|\p{Cc}/u.test(line)) return false;
  const [, type, base64 = ''] = /(?:^| )((?:ssh|ecdsa|sk)-[\w@.-]+) +(AAAA[\w+/=]+)(?: |$)/u.exec(line) ?? [];
  const [digits = ''] = base64.replaceAll('_', '/').split('=', 1);
  // A single digit at the end has no whole byte.
  const key = atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits);
  const lengthAt = (start: number): number =>
    [0, 1, 2, 3].reduce((sum, byte) => sum * 256 + key.charCodeAt(start + byte), 0);
  let [at, fields] = [0, 0];
  for (; at + 4 <= key.length; fields += 1) at += 4 + lengthAt(at);
  return fields > 1 && at === key.length && key.slice(4, 4 + lengthAt(0)) === type;
}

const ID: Rule = [isAccountId, 'a number such as 2000'];
const FLAG: Rule = [(value) => typeof value === 'boolean', 'true or false'];
const PATH: Rule = [
  matches(/^(?!.*\/\.\.(?:\/|$))\/[^:\p{Cc}]{0,1000}$/u),
  'an absolute path without a colon',
];
const NAMES: Rule = [listOf(isAccountName), 'a list of names'];

const RULES: Readonly<Record<AccountType, Readonly<Record<string, Rule>>>> = {
  user: {
    uid: ID,
    group: [(value) => isAccountId(value) || isAccountName(value), 'the name or the number of a group'],
    groups: NAMES,
    shell: PATH,
    home: PATH,
    comment: [matches(/^[^:\p{Cc}]{0,1000}$/u), 'one line without a colon'],
    ssh_keys: [listOf(isPublicKey), 'a list of whole public keys, such as "ssh-ed25519 AAAA... laptop"'],
    system: FLAG,
    locked: FLAG,
    create_home: FLAG,
    password_variable: [matches(/^[\w-]+$/u), 'the name of a secret variable'],
    absent: FLAG,
  } satisfies Record<keyof UnixUser, Rule>,
  group: { gid: ID, members: NAMES, exclusive: FLAG, system: FLAG, absent: FLAG } satisfies Record<
    keyof UnixGroup,
    Rule
  >,
};

/** Returns the field and what is wrong, or undefined. It quotes no value, because the declaration can be secret. */
export function problemOfAccount(type: AccountType, name: string, json: unknown): string | undefined {
  if (!isAccountName(name)) return `expected the name of a ${type}: up to 32 letters, digits, _, . and -`;
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return 'expected a table of fields';
  for (const [field, value] of Object.entries(json)) {
    const rule = Object.hasOwn(RULES[type], field) ? RULES[type][field] : undefined;
    if (rule === undefined) return `${field}: unknown field: expected ${Object.keys(RULES[type]).join(', ')}`;
    if (value !== undefined && !rule[0](value)) return `${field}: expected ${rule[1]}`;
  }
  const { absent, locked, uid, gid } = json as UnixUser & UnixGroup;
  if (name === 'root' && (absent === true || locked === true))
    return 'every node needs root: it cannot be absent or locked';
  const id = uid ?? gid;
  return id !== undefined && (id === 0) !== (name === 'root')
    ? 'root has the ID 0, and no other account can'
    : undefined;
}

/** Returns undefined also for a path that is no account. */
export function problemOfAccountFile(path: string, content: Uint8Array): string | undefined {
  const account = accountAt(path);
  try {
    return account && problemOfAccount(account.type, account.name, JSON.parse(textIn(content)));
  } catch {
    return 'expected the fields of an account as JSON';
  }
}
