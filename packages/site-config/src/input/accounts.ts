/** The tables `users` and `unix_groups`. The journal stores each account as a file with JSON. */
import {
  accountAt,
  GROUPS_FOLDER,
  problemOfAccount,
  USERS_FOLDER,
} from '@pact-journal/boot-files/internal/translation';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { PASSWORDS } from '@pact-journal/journal-state/internal/items';
import { SiteConfigError } from '../errors.ts';
import {
  boolean,
  isTable,
  listOf,
  namesOf,
  parseFields,
  refuse,
  required,
  text,
  wholeNumber,
  type FieldTypes,
  type Table,
  type ValueParser,
} from './fields/values.ts';
import { accountText } from '@pact-journal/journal-state/internal/commands';

const id = wholeNumber('a number such as 4001');

const primaryGroup: ValueParser<string | number> = (value, where) => {
  const name = required('users')(value, where);
  return /^\d+$/u.test(name) ? id(name, where) : name;
};

/** The name of a variable has no dot. */
export const passwordPath = (user: string): string =>
  PASSWORDS + user.replaceAll('-', '--').replaceAll('.', '-_');

/** Returns the table of that variable. No error quotes the value. */
const password: ValueParser<Table> = (value, where) => {
  // A content is secret in all files that have it, so the tab keeps a `*` apart from other variables.
  if (typeof value === 'string') return { content: `${value}\t\n`, secret: true };
  if (isTable(value) && Object.keys(value).join() === 'source') return { ...value, secret: true };
  throw new SiteConfigError('invalidInput', `${where}: expected a hash in quotes, or { source = "FILE" }`);
};

export const ACCOUNT_TABLES = ['users', 'unix_groups'] as const;
export type AccountTable = (typeof ACCOUNT_TABLES)[number];

export const ACCOUNT_FIELDS: Readonly<Record<AccountTable, FieldTypes>> = {
  users: {
    uid: id,
    group: primaryGroup,
    groups: namesOf(required('sudo')),
    shell: required('/bin/bash'),
    home: required('/home/alice'),
    comment: text('Operator'),
    ssh_keys: listOf((key, where) => required('ssh-ed25519 AAAA...')(key, where).trim()),
    system: boolean,
    locked: boolean,
    create_home: boolean,
    password,
    password_variable: text('root_password'),
    absent: boolean,
  },
  unix_groups: {
    gid: id,
    members: namesOf(required('alice')),
    exclusive: boolean,
    system: boolean,
    absent: boolean,
  },
};

export const isAccountTable = (name: string): name is AccountTable => Object.hasOwn(ACCOUNT_FIELDS, name);

/** Refuses a bad name, which could lead out of the folder, and fields that no node can apply. */
export function accountPath(table: AccountTable, name: string, where: string, fields: Table = {}): string {
  const problem = problemOfAccount(table === 'users' ? 'user' : 'group', name, fields);
  if (problem !== undefined) throw new SiteConfigError('invalidInput', `${where}: ${problem}`);
  return `${table === 'users' ? USERS_FOLDER : GROUPS_FOLDER}${name}`;
}

/** `files`: the table of the files in the same scope. */
export function filesOfAccounts(
  table: AccountTable,
  accounts: unknown,
  place: string,
  files: Table,
): readonly { readonly path: string; readonly file: Table; readonly where: string }[] {
  if (!isTable(accounts)) return refuse(accounts, place, 'a table of names and their fields');
  return Object.entries(accounts).flatMap(([name, given]) => {
    const where = `${place} ${name}`;
    if (!isTable(given)) return refuse(given, where, 'a table of fields, or {} for none');
    const { password: secret, ...fields }: Record<string, unknown> = parseFields(
      ACCOUNT_FIELDS[table],
      given,
      where,
    );
    const variable = passwordPath(name);
    if (isTable(secret) && 'password_variable' in fields)
      throw new SiteConfigError(
        'invalidInput',
        `${where}: password and password_variable exclude each other: remove one`,
      );
    if (isTable(secret)) fields['password_variable'] = variable.slice(VARIABLES_FOLDER.length);
    const path = accountPath(table, name, where, fields);
    if (Object.hasOwn(files, path))
      throw new SiteConfigError('invalidInput', `${where}: the file ${path} declares it too: remove one`);
    return [
      { path, where, file: { content: accountText(fields) } },
      ...(isTable(secret) ? [{ path: variable, where: `${where}: password`, file: secret }] : []),
    ];
  });
}

export interface StoredAccount {
  readonly table: AccountTable;
  readonly name: string;
  readonly fields: Table;
  /** True if the fields lead to exactly this content. */
  readonly isExact: boolean;
}

/** Returns undefined unless the file is a valid account. */
export function accountIn(path: string, content: Uint8Array | undefined): StoredAccount | undefined {
  const account = accountAt(path);
  if (account === undefined || content === undefined || tooDeepAt(content) !== undefined) return undefined;
  const [table, stored] = [
    account.type === 'user' ? 'users' : 'unix_groups',
    Buffer.from(content).toString(),
  ] as const;
  try {
    const fields = JSON.parse(stored) as Table;
    const [again] = filesOfAccounts(table, { [account.name]: fields }, '', {});
    return { table, name: account.name, fields, isExact: again?.file['content'] === stored };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof SiteConfigError) return undefined;
    throw error;
  }
}
