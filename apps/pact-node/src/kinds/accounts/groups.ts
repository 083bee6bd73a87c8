/** Unix groups, and memberships in them. */
import type { UnixGroup } from '@pact-journal/boot-files/internal/translation';
import type { Host } from '../../system/host.ts';
import { NotApplied, unless, type ItemKind } from '../kind.ts';
import {
  accountTool,
  FROM_DIRECTORY,
  isFromEarlierSysusers,
  refuseIfItCanBeRemote,
  refuseUsedId,
  remoteRows,
  rowsOf,
} from './database.ts';

type GroupRow = readonly string[];

export const membersOf = (row: GroupRow | undefined): readonly string[] => row?.[3]?.match(/[^,]+/gu) ?? [];

/** Creates or deletes a group, so that it exists only if it had this row. */
export async function restoreGroup(host: Host, name: string, row: GroupRow | null): Promise<void> {
  if (rowsOf(host, 'group').has(name) === (row !== null)) return;
  // A user can leave this primary group later in the run.
  if (row === null) return accountTool(host, 'groupdel', ['--force', '--', name]);
  await accountTool(host, 'groupadd', ['--gid', row[2] ?? '', '--', name]);
  for (const member of membersOf(row)) await accountTool(host, 'gpasswd', ['--add', member, '--', name]);
}

/** Arguments: the name, and the fields as JSON. */
export const groupKind: ItemKind<
  { readonly group: UnixGroup & { readonly name: string } },
  { readonly row: GroupRow | undefined; readonly isRemote: boolean },
  GroupRow | null
> = {
  declare: ({ args: [name = '', json = ''] }) => ({ group: { ...(JSON.parse(json) as UnixGroup), name } }),
  async observer({ host }, all) {
    const remote = await remoteRows(
      host,
      'group',
      all.map(({ group }) => group.name),
    );
    return ({ group: { name } }) => ({
      row: rowsOf(host, 'group').get(name) ?? remote.get(name),
      isRemote: remote.has(name),
    });
  },
  isComparable: ({ host }) => host.isRoot,
  fields: {
    group({ name, gid, absent = false }, { row }) {
      if (absent || row === undefined)
        return unless(
          absent === (row === undefined),
          `the group ${name} ${absent ? 'exists' : 'is missing'}`,
        );
      return unless(
        gid === undefined || String(gid) === row[2],
        `the group ${name} has the ID ${String(row[2])}`,
      );
    },
  },
  circumstances: ({ declared: { group }, observed: { row, isRemote } }) =>
    isRemote ? {} : { present: [[`group ${group.name}`, row ?? null]] },
  async put({
    declared: {
      group: { name, gid, system, absent },
    },
    observed: { row, isRemote },
    scene,
  }) {
    const { host, state } = scene;
    if (isRemote) throw new NotApplied(FROM_DIRECTORY);
    if (absent === true) return accountTool(host, 'groupdel', ['--', name]);
    const original = state.originals.get(`group ${name}`) as GroupRow | null;
    if (original !== null) {
      await restoreGroup(host, name, original);
      if (gid !== undefined && String(gid) !== original[2])
        throw new Error(`the ID conflicts with the node: the group ${name} has ${String(original[2])}`);
      if (row === undefined) return;
    }
    if (gid === undefined && system !== true) refuseIfItCanBeRemote(scene, 'gid');
    refuseUsedId(host, 'group', name, gid?.toString());
    const id = gid === undefined ? [] : ['--gid', String(gid)];
    if (rowsOf(host, 'group').has(name)) await accountTool(host, 'groupmod', [...id, '--', name]);
    else await accountTool(host, 'groupadd', [...id, ...(system === true ? ['--system'] : []), '--', name]);
  },
  async restore({ declared: { group }, scene: { host } }, [original]) {
    if (original !== undefined && host.isRoot) await restoreGroup(host, group.name, original);
  },
};

const isMember = (host: Host, [user = '', group = '']: readonly string[]): boolean =>
  membersOf(rowsOf(host, 'group').get(group)).includes(user);

/** Arguments: the user, the group, and the ID of a file in sysusers.d. */
export const memberKind: ItemKind<
  { readonly names: readonly [user: string, group: string] },
  boolean,
  boolean
> = {
  declare: ({ args: [user = '', group = ''] }) => ({ names: [user, group] }),
  async observer({ host }, all) {
    const remote = await remoteRows(host, 'group', [...new Set(all.map(({ names }) => names[1]))]);
    return ({ names }) => isMember(host, names) || membersOf(remote.get(names[1])).includes(names[0]);
  },
  isComparable: ({ host }) => host.isRoot,
  fields: { names: ([user, group], isIn) => unless(isIn, `${user} is not in the group ${group}`) },
  circumstances: ({ item, declared: { names }, observed, scene }) => ({
    present: [[`member ${names.join(' ')}`, observed && !isFromEarlierSysusers(scene, item.args[2])]],
  }),
  put: ({
    declared: {
      names: [user, group],
    },
    scene,
  }) => accountTool(scene.host, 'gpasswd', ['--add', user, '--', group]),
  async restore({ declared: { names }, scene: { host } }, [wasMember]) {
    if (wasMember === false && isMember(host, names))
      await accountTool(host, 'gpasswd', ['--delete', names[0], '--', names[1]]);
  },
};
