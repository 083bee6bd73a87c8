/** Reads and sets the fields of a user. No change touches the user's files. */
import { dirname } from 'node:path';
import type { UnixUser } from '@pact-journal/boot-files/internal/translation';
import type { Scene } from '../../scene.ts';
import { exists, listFolder, statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { accountTool, remoteRows, rowsOf } from './database.ts';
import { USER } from './items.ts';
import { removedOn } from './removed.ts';
import { rowIn } from './rows.ts';
import { editTables } from './tables.ts';

/** The long options of useradd and usermod. An expired account is locked for keys too, unlike one with a locked password. */
export const OPTIONS = ['uid', 'gid', 'comment', 'home', 'shell', 'expiredate'] as const;
export type UserFields = Partial<Record<(typeof OPTIONS)[number], string | undefined>>;

export type NamedUser = UnixUser & { readonly name: string; readonly sysusersFile: string | undefined };

export const FIRST_UID = 1_000;
const LAST_UID = 60_000;

export function fieldsOf(
  host: Host,
  name: string,
  row = rowsOf(host, 'passwd').get(name),
): UserFields | undefined {
  const [, , uid, gid, comment, home, shell] = row ?? [];
  return row && { uid, gid, comment, home, shell, expiredate: rowsOf(host, 'shadow').get(name)?.[7] ?? '' };
}

export const differing = (wanted: UserFields, present: UserFields = {}): readonly (keyof UserFields)[] =>
  OPTIONS.filter((option) => wanted[option] !== undefined && wanted[option] !== present[option]);

export function defaultsOf(host: Host, { name, system }: NamedUser): UserFields {
  const nologin = exists(`${host.root}/usr/sbin/nologin`) ? '/usr/sbin/nologin' : '/sbin/nologin';
  const login =
    system === true ? { home: '/', shell: nologin } : { home: `/home/${name}`, shell: '/bin/bash' };
  return { ...login, gid: rowsOf(host, 'group').get(name)?.[2] ?? name, comment: '', expiredate: '' };
}

/** Home directories outlive their accounts, so a new user must not get the ID of another one's files. */
export function freeUid({ host, bundle }: Scene, home: string): string {
  const used = [
    ...[...rowsOf(host, 'passwd').values(), ...rowsOf(host, 'group').values()].map((row) => Number(row[2])),
    ...USER.all(bundle.items).flatMap(({ fields }) => fields.uid ?? []),
  ];
  const [folder, former] = [dirname(host.root + home), statOf(host.root + home)?.uid ?? 0];
  const ofRemoved = removedOn(host).map(({ rows }) => Number(rows.passwd?.[0]?.[2] ?? 0));
  if (former >= FIRST_UID && !used.includes(former)) return String(former);
  const owners = listFolder(folder).map((name) => statOf(`${folder}/${name}`)?.uid ?? 0);
  return String(
    [...used, ...owners, ...ofRemoved].reduce(
      (next, id) => (id >= next && id < LAST_UID ? id + 1 : next),
      FIRST_UID,
    ),
  );
}

/** usermod would also give the user's files to the new IDs. */
async function setIds(scene: Scene, name: string, { uid, gid }: UserFields): Promise<void> {
  await editTables(scene, (tables) => {
    const row = rowIn(tables, 'passwd', name) ?? [];
    row.splice(2, 2, uid ?? row[2] ?? '', gid ?? row[3] ?? '');
  });
}

/** Throws if a new primary group does not exist. */
export async function withKnownGid(host: Host, name: string, wanted: UserFields): Promise<UserFields> {
  const { gid: group } = wanted;
  if (group === undefined || group === fieldsOf(host, name)?.gid) return wanted;
  const local = [...rowsOf(host, 'group').values()].find((row) => row[0] === group || row[2] === group);
  const gid = (local ?? [...(await remoteRows(host, 'group', [group])).values()][0])?.[2];
  if (gid === undefined) throw new Error(`the group ${group} does not exist`);
  return { ...wanted, gid };
}

/** `additions`: more options for a new user. */
export async function setFields(
  scene: Scene,
  name: string,
  wanted: UserFields,
  additions: readonly string[] = [],
): Promise<void> {
  const { host } = scene;
  const present = fieldsOf(host, name);
  // sshd can take the usual `!` for a lock.
  if (present === undefined)
    await accountTool(host, 'useradd', [
      '--no-create-home',
      '--no-log-init',
      '--password',
      '*',
      ...additions,
      ...differing(wanted).flatMap((option) => [`--${option}`, wanted[option] ?? '']),
      '--',
      name,
    ]);
  // usermod refuses some changes while the user has processes, and a lock must not fail with them.
  else
    for (const option of differing(wanted, present).toReversed())
      if (option === 'uid' || option === 'gid') await setIds(scene, name, { [option]: wanted[option] });
      else await accountTool(host, 'usermod', [`--${option}`, wanted[option] ?? '', '--', name]);
}
