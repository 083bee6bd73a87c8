/** Users, Unix groups and variables on the command line. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { DeltaKind, StateDelta } from '@pact-journal/journal-state';
import {
  accountIn,
  accountPath,
  deltaOfDocument,
  isAccountTable,
  variablePath,
  type AccountTable,
  type NewFiles,
  type Table,
} from '@pact-journal/site-config/internal/files';
import { CliError } from '../errors.ts';
import { presentFiles, type ChangedScope } from './present-files.ts';
import type { SiteKind } from '@pact-journal/journal-state/internal/effect';

/** Returns the kind and the key under which the journal stores an item. */
export function storedAs(kind: SiteKind, key: string): readonly [DeltaKind, string] {
  if (kind === 'variables') return ['files', variablePath(key, `${kind} ${key}`)];
  return isAccountTable(kind) ? ['files', accountPath(kind, key, `${kind} ${key}`)] : [kind, key];
}

/** Returns the stored fields that these options change. Deleting an account replaces all of it. */
export const namedFields = (given: Table): readonly string[] | undefined =>
  given['absent'] === true
    ? undefined
    : Object.keys(given).map((name) => (name === 'password' ? 'password_variable' : name));

/**
 * Returns the account in effect with the given fields, for checks and plans. An empty text removes a field. The journal takes
 * only the named fields from it.
 */
export async function accountDelta(
  journal: JournalClient,
  scope: ChangedScope,
  files: NewFiles,
  { table, name, given }: { readonly table: AccountTable; readonly name: string; readonly given: Table },
): Promise<StateDelta> {
  const [, path] = storedAs(table, name);
  const [previous = null, ...others] = new Set(
    (await presentFiles(journal, scope, path)).map((item) => item?.value ?? null),
  );
  if (others.length > 0)
    throw new CliError(
      'refused',
      `${table} ${name}: differs between these nodes: change them separately, or use "commit -f"`,
    );
  let present: Table | undefined;
  for await (const { content } of journal.contents(previous ? [previous] : [], {
    withPublic: true,
    withSecrets: false,
  }))
    present = accountIn(path, content)?.fields;
  if (previous !== null && present === undefined)
    throw new CliError('refused', `${table} ${name}: its present fields cannot be read: use "commit -f"`);
  // Locking a deleted user must not create it again.
  if (present?.['absent'] === true && given['absent'] !== true)
    throw new CliError(
      'refused',
      `${table} ${name}: is declared as absent: unset it first, or use "commit -f"`,
    );
  const kept = given['absent'] === true ? {} : present;
  const fields = Object.entries({
    ...kept,
    ...('password' in given && { password_variable: '' }),
    ...given,
  }).filter(([, value]) => String(value) !== '');
  const delta = deltaOfDocument(
    files.takeFrom({ [table]: { [name]: Object.fromEntries(fields) } }, '-', 'set'),
    'set',
  );
  // With `previous`, the journal refuses to overwrite a change that has arrived since.
  return scope !== 'Global' && 'Group' in scope
    ? delta
    : { ...delta, files: delta.files.map((item) => (item.key === path ? { ...item, previous } : item)) };
}
