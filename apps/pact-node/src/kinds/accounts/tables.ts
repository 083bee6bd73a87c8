/**
 * Edits the tables of accounts as vipw does. usermod and userdel cannot do only that: they change the owner of a user's files, and run
 * scripts of the image that delete crontabs.
 */
import { once } from 'node:events';
import type { Scene } from '../../scene.ts';
import { exists, listFolder, removeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { readSystemFile, rewriteSystemFile } from '../paths/places.ts';
import { forgetRows } from './database.ts';

/** They are written in this order. So an interrupted edit leaves the account as it was in `passwd` or `group`, and is repeated. */
export const TABLES = ['shadow', 'gshadow', 'subuid', 'subgid', 'group', 'passwd'] as const;
export type TableName = (typeof TABLES)[number];

/** The fields of each line. Each character is one byte. */
export type AccountTables = Record<TableName, string[][]>;

export const tablesFrom = (rowsOf: (table: TableName) => string[][]): AccountTables =>
  Object.fromEntries(TABLES.map((table) => [table, rowsOf(table)])) as AccountTables;

/** Node cannot take the lock that PAM and all account tools share. vipw holds it until its editor has read the end of our input. */
async function withAccountsLocked(
  { root, isLive, programs }: Host,
  work: () => Promise<void>,
): Promise<void> {
  if (!isLive) return work();
  // A killed vipw leaves its copy of the table, which has a new name each time.
  const stale = listFolder(`${root}/etc`).filter((name) => /^\.vipw\.\w{6}$/u.test(name));
  const editor = 'edit() { rm -f -- "$1"; echo is-locked; read line; }; edit';
  // SELinux lets vipw use only pipes.
  const vipw = programs.start('sh', ['-c', 'cat | { vipw; echo ended; } 2>&1 | cat'], {
    detached: true,
    env: { ...process.env, LC_ALL: 'C', VISUAL: editor },
  });
  const closed = once(vipw, 'close');
  let output = '';
  try {
    await new Promise<void>((resolve, reject) => {
      vipw.stdout?.setEncoding('utf8').on('data', (text: string) => {
        output += text;
        if (/^is-locked$/mu.test(output)) resolve();
        else if (output.endsWith('ended\n')) reject(new Error(output.split('\n', 1).join()));
      });
      closed.then(() => reject(new Error('vipw cannot lock the accounts')), reject);
    });
    for (const name of stale) removeFile(`${root}/etc/${name}`);
    await work();
  } finally {
    vipw.stdin?.end();
    await closed;
  }
}

const textOf = (rows: readonly (readonly string[])[]): string =>
  rows.map((row) => `${row.join(':')}\n`).join('');

/** `edit` changes the rows in place. A table that the node lacks stays missing. */
export async function editTables(scene: Scene, edit: (tables: AccountTables) => void): Promise<void> {
  const { root, isLive, programs } = scene.host;
  const fileOf = (table: TableName): string => `${root}/etc/${table}`;
  await withAccountsLocked(scene.host, async () => {
    const present = TABLES.filter((table) => exists(fileOf(table)));
    const tables = tablesFrom((table) =>
      present.includes(table)
        ? (readSystemFile(scene.host, `/etc/${table}`)?.match(/[^\n]*\n|[^\n]+/gu) ?? []).map((line) =>
            line.replace('\n', '').split(':'),
          )
        : [],
    );
    const before = new Map(present.map((table) => [table, textOf(tables[table])]));
    edit(tables);
    for (const table of present.filter((each) => textOf(tables[each]) !== before.get(each))) {
      await rewriteSystemFile(scene, `/etc/${table}`, textOf(tables[table]));
      forgetRows(scene.host);
    }
  });
  if (isLive && programs.has('nscd'))
    for (const cache of ['passwd', 'group']) await programs.run('nscd', ['--invalidate', cache]);
  if (isLive && programs.has('sss_cache')) await programs.run('sss_cache', ['--users', '--groups']);
}
