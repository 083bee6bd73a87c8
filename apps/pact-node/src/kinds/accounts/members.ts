/** Memberships in Unix groups, and groups without other members. */
import { FILE, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { sysusersIn, type UnixGroup, type UnixUser } from '@pact-journal/boot-files/internal/translation';
import { contentOf } from '../../bundle/bundle.ts';
import type { Scene } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { NotApplied, STAGES, unless, type ItemKind } from '../kind.ts';
import { accountTool, FROM_DIRECTORY, isFromEarlierSysusers, remoteRows, rowsOf } from './database.ts';
import { membersOf } from './groups.ts';
import { EXCLUSIVE, MEMBER } from './items.ts';
import { isRightDropped } from './rights.ts';

const isMember = (host: Host, [user = '', group = '']: readonly string[]): boolean =>
  membersOf(rowsOf(host, 'group').get(group)).includes(user);

const gpasswd = (host: Host, verb: 'add' | 'delete', user: string, group: string): Promise<void> =>
  accountTool(host, 'gpasswd', [verb === 'add' ? '--add' : '--delete', user, '--', group]);

/** Returns true if the declaration continues without the membership, and that is no undo. */
async function isDropped(scene: Scene, item: ItemOf<typeof MEMBER>): Promise<boolean> {
  const [{ bundle, state }, { id, name, user, group, sysusersFile }] = [scene, item];
  const file = bundle.items.find((each) =>
    sysusersFile === undefined
      ? each.name === name && each.type === FILE.type && name === `files ${each.key}`
      : each.id === sysusersFile,
  );
  if (file === undefined) return false;
  const content = contentOf(bundle, file);
  if (sysusersFile === undefined) {
    const { absent, groups, members } = JSON.parse(content) as UnixUser & UnixGroup;
    if (absent === true || groups?.includes(group) === true || members?.includes(user) === true) return false;
  } else if (
    sysusersIn(content).some((line) => line.type === 'member' && line.name === user && line.group === group)
  )
    return false;
  return isRightDropped(scene, file, state.records.get(id)?.began);
}

export const memberKind: ItemKind<
  { readonly names: readonly [user: string, group: string] },
  boolean,
  boolean,
  ItemOf<typeof MEMBER>
> = {
  format: MEMBER,
  stage: STAGES.members,
  // An administrator needs the group before the packages.
  stageOf(item, { host }) {
    const { user = '', group = '' } = MEMBER.read(item) ?? {};
    return rowsOf(host, 'passwd').has(user) && rowsOf(host, 'group').has(group)
      ? STAGES.logins
      : STAGES.members;
  },
  staysIfLeftOut: () => true,
  declare: ({ user, group }) => ({ names: [user, group] }),
  async observer({ host }, all) {
    const remote = await remoteRows(host, 'group', [...new Set(all.map(({ names }) => names[1]))]);
    return ({ names }) => isMember(host, names) || membersOf(remote.get(names[1])).includes(names[0]);
  },
  isComparable: ({ host }) => host.isRoot,
  fields: { names: ([user, group], isIn) => unless(isIn, `${user} is not in the group ${group}`) },
  circumstances: ({ item, declared: { names }, observed, scene }) => ({
    present: [[`member ${names.join(' ')}`, observed && !isFromEarlierSysusers(scene, item.sysusersFile)]],
  }),
  put: ({ declared: { names }, scene }) => gpasswd(scene.host, 'add', ...names),
  async restore({ item, declared: { names }, scene }, [wasMember]) {
    if (isMember(scene.host, names) && (wasMember === false || (await isDropped(scene, item))))
      await gpasswd(scene.host, 'delete', ...names);
  },
};

interface Outsiders {
  readonly listed: readonly string[];
  /** The users who have it as their primary group. */
  readonly primary: readonly string[];
  readonly isRemote: boolean;
  readonly sideDoor: string | undefined;
}

/** Describes a way into the group that its list of members does not show. The node reports it, and leaves it alone. */
export function sideDoorOf(host: Host, group: string, users: readonly string[]): string | undefined {
  const row = rowsOf(host, 'group').get(group);
  const shadow = host.isRoot ? rowsOf(host, 'gshadow').get(group) : undefined;
  const isOutsider = (user: string): boolean => !users.includes(user) && !membersOf(row).includes(user);
  const administrator = shadow?.[2]?.split(',').find((user) => user !== '' && user !== 'root');
  if (administrator !== undefined)
    return `${administrator} can add members to the group ${group}: run gpasswd --administrators '' ${group}`;
  if (/^[^!*]../u.test(shadow?.[1] ?? row?.[1] ?? ''))
    return `the group ${group} has a password: run gpasswd --remove-password ${group}`;
  const hidden = membersOf(shadow).find(isOutsider);
  if (hidden !== undefined) return `/etc/gshadow lets ${hidden} join the group ${group}: run grpconv`;
  const [alias] =
    [...rowsOf(host, 'group').values()].find(
      (other) => row && other[2] === row[2] && membersOf(other).some(isOutsider),
    ) ?? [];
  return alias && `the group ${alias} has the ID of ${group}, and other members`;
}

export const exclusiveKind: ItemKind<
  { readonly group: string },
  Outsiders,
  readonly string[],
  ItemOf<typeof EXCLUSIVE>
> = {
  format: EXCLUSIVE,
  stage: STAGES.members,
  staysIfLeftOut: () => true,
  declare: ({ group }) => ({ group }),
  async observer({ host }, all) {
    const remote = await remoteRows(
      host,
      'group',
      all.map(({ group }) => group),
    );
    return (_, { group, users }) => {
      const row = rowsOf(host, 'group').get(group) ?? remote.get(group);
      const primary = [...rowsOf(host, 'passwd')].flatMap(([user, fields]) =>
        row && fields[3] === row[2] ? user : [],
      );
      const isOutsider = (user: string): boolean => !users.includes(user);
      return {
        listed: membersOf(row).filter(isOutsider),
        primary: primary.filter((user) => user !== group && isOutsider(user)),
        isRemote: remote.has(group),
        sideDoor: sideDoorOf(host, group, users),
      };
    };
  },
  isComparable: ({ host }) => host.isRoot,
  fields: {
    group: (group, { listed, primary, sideDoor }) =>
      unless(
        listed.length + primary.length === 0,
        `the group ${group} also has ${[...listed, ...primary].slice(0, 10).join(', ')}`,
      ) ?? unless(sideDoor === undefined, sideDoor ?? ''),
  },
  // A declared membership has its own way back.
  circumstances: ({ item: { group }, observed: { listed }, scene: { state } }) => ({
    present: [
      [`member list of ${group}`, listed.filter((user) => !state.originals.has(`member ${user} ${group}`))],
    ],
  }),
  async put({ item: { group }, observed: { listed, primary, isRemote, sideDoor }, scene: { host } }) {
    if (isRemote) throw new NotApplied(FROM_DIRECTORY);
    for (const user of listed) await gpasswd(host, 'delete', user, group);
    if (primary[0] !== undefined)
      throw new Error(`${group} is the primary group of ${primary[0]}: declare another one`);
    if (sideDoor !== undefined) throw new Error(sideDoor);
  },
  async restore({ item: { group }, scene: { host } }, [former = []]) {
    const remote = await remoteRows(host, 'passwd', former);
    for (const user of rowsOf(host, 'group').has(group) ? former : [])
      if (rowsOf(host, 'passwd').has(user) || remote.has(user)) await gpasswd(host, 'add', user, group);
  },
};
