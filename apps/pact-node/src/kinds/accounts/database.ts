/** Reads the local accounts, and runs the tools that change them. */
import { failedWith } from '../../messages.ts';
import { cached, groupedBy, type Scene } from '../../scene.ts';
import { createFile, readLines, statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, inBatches } from '../../system/programs.ts';
import { touch } from '../paths/labels.ts';

type AccountTable = 'passwd' | 'group' | 'shadow' | 'gshadow';
type AccountRows = ReadonlyMap<string, readonly string[]>;

export const FROM_DIRECTORY = failedWith('the account comes from a directory service, so it is left alone');

/** As in the C library, the first line of a name counts, but a user gets the group from any of its lines. */
function rowsIn(table: AccountTable, lines: readonly string[]): AccountRows {
  const rows = new Map<string, string[]>();
  for (const row of lines.map((line) => line.split(':'))) {
    const first = rows.get(row[0] ?? '');
    if (first === undefined) rows.set(row[0] ?? '', row);
    else if (table === 'group') first[3] = [...new Set([first[3], row[3]].join().match(/[^,]+/gu))].join();
  }
  return rows;
}

const knownTables = cached<Host, Map<AccountTable, readonly [stamp: string, AccountRows]>>(() => new Map());

/** Returns the present fields of each local account, by its name. */
export function rowsOf(host: Host, table: AccountTable): AccountRows {
  const stat = statOf(`${host.root}/etc/${table}`);
  const [stamp, known] = [[stat?.ino, stat?.ctimeMs, stat?.size].join(), knownTables(host).get(table)];
  const rows = known?.[0] === stamp ? known[1] : rowsIn(table, readLines(`${host.root}/etc/${table}`));
  knownTables(host).set(table, [stamp, rows]);
  return rows;
}

/** Returns the named accounts that only a service such as LDAP has. */
export async function remoteRows(
  host: Host,
  table: AccountTable,
  names: readonly string[],
): Promise<AccountRows> {
  const local = rowsOf(host, table);
  let text = '';
  for (const batch of inBatches(host.isLive ? names.filter((name) => !local.has(name)) : []))
    text += (await host.programs.run('getent', [table, '--', ...batch])).stdout;
  return rowsIn(table, text.split('\n'));
}

/** Returns the names that have several lines in a table. The account tools refuse to change these. */
export function duplicatesIn({ root }: Host, table: AccountTable): readonly string[] {
  const lines = readLines(`${root}/etc/${table}`).filter((line) => /^[^#+-].*:/u.test(line));
  return [...groupedBy(lines, (line) => line.split(':', 1).join())].flatMap(([name, own]) =>
    own.length > 1 ? name : [],
  );
}

/** Throws if another account has this ID. */
export function refuseUsedId(
  host: Host,
  table: 'passwd' | 'group',
  name: string,
  id: string | undefined,
): void {
  const [other] = [...rowsOf(host, table).values()].find((row) => row[2] === id && row[0] !== name) ?? [];
  if (id !== undefined && other !== undefined)
    throw new Error(
      `the ID conflicts with the node: ${table === 'group' ? 'the group' : 'the user'} ${other} has ${id}`,
    );
}

export const isNewUser = ({ state }: Pick<Scene, 'state'>, name: string): boolean =>
  (state.originals.get(`user ${name}`) as { readonly account: unknown } | undefined)?.account === null;

export const forgetRows = (host: Host): void => knownTables(host).clear();

export async function accountTool(host: Host, tool: string, args: readonly string[]): Promise<void> {
  for (const name of ['passwd', 'group', 'shadow', 'gshadow', 'subuid', 'subgid'])
    for (const suffix of ['', '-']) touch(host, `/etc/${name}${suffix}`);
  // A root can be an empty folder.
  for (const file of ['passwd', 'group', 'shadow'].map((name) => `${host.root}/etc/${name}`)) {
    if (host.root === '' || statOf(file) !== undefined) continue;
    createFile(file, (calls, descriptor) =>
      calls.fchmod(descriptor, file.endsWith('shadow') ? 0o600 : 0o644),
    );
  }
  const result = await host.programs.run(
    tool,
    [...(host.root === '' ? [] : ['--root', host.root]), ...args],
    {
      isForSystem: true,
    },
  );
  forgetRows(host);
  if (result.status !== 0) throw new Error(failureOf(result));
}

/** An earlier version of this program kept no record of the accounts that a file in sysusers.d has created. */
export function isFromEarlierSysusers({ state: { records } }: Scene, fileId: string | undefined): boolean {
  return records.get(fileId ?? '')?.progress === 'done' && !records.has(`note-${String(fileId)}`);
}
