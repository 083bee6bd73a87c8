/** Users. An account of the image keeps its ID and its undeclared fields. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { UnixUser } from '@pact-journal/boot-files/internal/translation';
import { listFolder } from '@pact-journal/host-capture/internal/readers';
import { saveRecords } from '../../state/records.ts';
import { statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { formerFields, NotApplied, presentFields, unless, type ItemKind, type Scene } from '../kind.ts';
import {
  accountTool,
  FROM_DIRECTORY,
  isFromEarlierSysusers,
  refuseIfItCanBeRemote,
  refuseUsedId,
  remoteRows,
  rowsOf,
} from './database.ts';
import { membersOf, restoreGroup } from './groups.ts';

/** The long options of useradd and usermod. An expired account is locked for keys too, unlike one with a locked password. */
const OPTIONS = ['uid', 'gid', 'comment', 'home', 'shell', 'expiredate'] as const;
type UserFields = Partial<Record<(typeof OPTIONS)[number], string | undefined>>;

interface UserOriginal {
  /** Null if the user did not exist. */
  readonly account: {
    readonly fields: UserFields;
    readonly shadow: readonly string[];
    readonly groups: readonly string[];
  } | null;
  /** The group with the same name, which useradd and userdel change too. */
  readonly ownGroup: readonly string[] | null;
}

type NamedUser = UnixUser & { readonly name: string; readonly sysusersFile: string | undefined };

interface UserFacts {
  readonly present: UserFields | undefined;
  readonly wanted: UserFields;
  readonly isRemote: boolean;
}

const FIRST_UID = 1_000;
const LAST_UID = 60_000;

function fieldsOf(host: Host, name: string, row = rowsOf(host, 'passwd').get(name)): UserFields | undefined {
  const [, , uid, gid, comment, home, shell] = row ?? [];
  return row && { uid, gid, comment, home, shell, expiredate: rowsOf(host, 'shadow').get(name)?.[7] ?? '' };
}

const differing = (wanted: UserFields, present: UserFields = {}): readonly (keyof UserFields)[] =>
  OPTIONS.filter((option) => wanted[option] !== undefined && wanted[option] !== present[option]);

const originalOf = ({ state }: Pick<Scene, 'state'>, name: string): UserOriginal | undefined =>
  state.originals.get(`user ${name}`) as UserOriginal | undefined;

export const isNewUser = (scene: Pick<Scene, 'state'>, name: string): boolean =>
  originalOf(scene, name)?.account === null;

function defaultsOf(host: Host, { name, system }: NamedUser): UserFields {
  const nologin = existsSync(`${host.root}/usr/sbin/nologin`) ? '/usr/sbin/nologin' : '/sbin/nologin';
  const login =
    system === true ? { home: '/', shell: nologin } : { home: `/home/${name}`, shell: '/bin/bash' };
  return { ...login, gid: rowsOf(host, 'group').get(name)?.[2] ?? name, comment: '', expiredate: '' };
}

/** Home directories outlive their accounts, so a new user must not get the ID of another one's files. */
function freeUid({ host, bundle }: Scene, home: string): string {
  const used = [
    ...[...rowsOf(host, 'passwd').values(), ...rowsOf(host, 'group').values()].map((row) => Number(row[2])),
    ...bundle.items.flatMap(({ type, args }) =>
      type === 'user' ? ((JSON.parse(args[1] ?? '') as UnixUser).uid ?? []) : [],
    ),
  ];
  const [folder, former] = [dirname(host.root + home), statOf(host.root + home)?.uid ?? 0];
  if (former >= FIRST_UID && !used.includes(former)) return String(former);
  const owners = listFolder(folder).map((name) => statOf(`${folder}/${name}`)?.uid ?? 0);
  return String(
    [...used, ...owners].reduce((next, id) => (id >= next && id < LAST_UID ? id + 1 : next), FIRST_UID),
  );
}

/** `additions`: more options for a new user. */
async function setFields(
  host: Host,
  name: string,
  wanted: UserFields,
  additions: readonly string[] = [],
): Promise<void> {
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
      await accountTool(host, 'usermod', [`--${option}`, wanted[option] ?? '', '--', name]);
}

async function recreate(host: Host, name: string, { account, ownGroup }: UserOriginal): Promise<void> {
  if (account === null) return;
  if (!rowsOf(host, 'passwd').has(name)) {
    if (ownGroup !== null) await restoreGroup(host, name, ownGroup);
    const groups = account.groups.filter((group) => rowsOf(host, 'group').has(group));
    await setFields(host, name, account.fields, [
      '--groups',
      groups.join(),
      ...(Number(account.fields.uid) < FIRST_UID ? ['--system'] : []),
    ]);
  }
  const [, password = '*', ...days] = account.shadow;
  if (rowsOf(host, 'shadow').get(name)?.[1] !== '*' || password === '*') return;
  await accountTool(host, 'chpasswd', ['--encrypted'], `${name}:${password}\n`);
  const aging = ['lastday', 'mindays', 'maxdays', 'warndays', 'inactive'].map(
    (option, at) => `--${option}=${days[at] || '-1'}`,
  );
  await accountTool(host, 'chage', [...aging, '--', name]);
}

const accountOf = (host: Host, name: string, fields: UserFields): UserOriginal['account'] => ({
  fields,
  shadow: rowsOf(host, 'shadow').get(name) ?? [],
  groups: [...rowsOf(host, 'group')].flatMap(([group, row]) => (membersOf(row).includes(name) ? group : [])),
});

/** Also works while the user has processes. The home directory stays. */
async function remove({ host, state }: Scene, name: string, keepsGroup: boolean): Promise<void> {
  const group = rowsOf(host, 'group').get(name) ?? null;
  if (rowsOf(host, 'passwd').has(name)) await accountTool(host, 'userdel', ['--force', '--', name]);
  const isNeeded =
    state.originals.has(`group ${name}`) ||
    [...rowsOf(host, 'passwd').values()].some((row) => row[3] === group?.[2]);
  await restoreGroup(host, name, keepsGroup || isNeeded ? group : null);
}

/** Arguments: the name, the fields as JSON, and the ID of a file in sysusers.d. */
export const userKind: ItemKind<{ readonly user: NamedUser }, UserFacts, UserOriginal | UserFields> = {
  declare: ({ args: [name = '', json = '', sysusersFile] }) => ({
    user: { ...(JSON.parse(json) as UnixUser), name, sysusersFile },
  }),
  async observer(scene, all) {
    const { host } = scene;
    const remote = await remoteRows(
      host,
      'passwd',
      all.map(({ user }) => user.name),
    );
    const remoteGroups = await remoteRows(
      host,
      'group',
      all.flatMap(({ user: { group } }) => (typeof group === 'string' ? group : [])),
    );
    return ({ user }, item) => {
      const { name, uid, comment, home, shell, locked } = user;
      const [present, group] = [fieldsOf(host, name, remote.get(name)), user.group?.toString()];
      const gid = group && ((rowsOf(host, 'group').get(group) ?? remoteGroups.get(group))?.[2] ?? group);
      const declared: UserFields = {
        uid: uid?.toString(),
        gid,
        comment,
        home,
        shell,
        expiredate: locked === undefined ? undefined : locked ? '1' : '',
      };
      const isNew =
        !remote.has(name) &&
        (originalOf(scene, name) === undefined ? present === undefined : isNewUser(scene, name));
      const others = isNew ? defaultsOf(host, user) : formerFields<UserFields>(scene, item);
      return {
        present,
        wanted: Object.fromEntries(OPTIONS.map((option) => [option, declared[option] ?? others[option]])),
        isRemote: remote.has(name),
      };
    };
  },
  isComparable: ({ host }) => host.isRoot,
  fields: {
    user({ name, absent = false }, { present, wanted }) {
      if (absent || present === undefined)
        return unless(
          absent === (present === undefined),
          `the user ${name} ${absent ? 'exists' : 'is missing'}`,
        );
      const [option] = differing(wanted, present);
      if (option === 'expiredate')
        return `the user ${name} is ${wanted.expiredate === '1' ? 'not ' : ''}locked`;
      return option && `the user ${name} has the ${option} ${JSON.stringify(present[option])}`;
    },
  },
  circumstances({ declared: { user }, observed: { present, wanted, isRemote }, scene }) {
    if (isRemote) return {};
    const { name, sysusersFile } = user;
    // Only an account that is exactly as systemd-sysusers makes it can come from there.
    const made = {
      ...wanted,
      home: wanted.home ?? '/',
      comment: wanted.comment ?? '',
      shell: wanted.shell ?? defaultsOf(scene.host, user).shell,
      expiredate: '',
    };
    const [subject, groups] = [`user ${name}`, rowsOf(scene.host, 'group')];
    const isEarlier =
      isFromEarlierSysusers(scene, sysusersFile) &&
      Number(wanted.uid) >= FIRST_UID &&
      differing(made, present).length === 0 &&
      /^![*!]$/u.test(rowsOf(scene.host, 'shadow').get(name)?.[1] ?? '');
    const ownGroup = isEarlier ? null : (groups.get(name) ?? null);
    if (present === undefined || isEarlier || isNewUser(scene, name))
      return { present: [[subject, { account: null, ownGroup }]] };
    const account = accountOf(scene.host, name, present);
    return { present: [[subject, { account, ownGroup }], ...presentFields(subject, wanted, present)] };
  },
  async put({ item, declared: { user }, observed: { present, wanted, isRemote }, scene }) {
    const [{ host }, { name }, original] = [scene, user, originalOf(scene, user.name)];
    if (isRemote || original === undefined) throw new NotApplied(FROM_DIRECTORY);
    if (user.absent === true && original.account !== null) {
      // The password and the groups can have changed since the first declaration.
      const account = accountOf(host, name, { ...present, ...formerFields<UserFields>(scene, item) });
      scene.state.originals.set(`user ${name}`, { ...original, account });
      saveRecords(host, scene.state);
    }
    if (user.absent === true) return remove(scene, name, original.ownGroup !== null);
    if (original.account !== null) {
      await recreate(host, name, original);
      const { fields } = original.account;
      const [option] = differing(wanted, fields);
      if (option === 'uid')
        throw new Error(`the ID conflicts with the node: the user ${name} has ${String(fields.uid)}`);
      if (option !== undefined && user.sysusersFile !== undefined)
        throw new Error(
          `the user ${name} of the image has another ${option}, and sysusers.d changes no such user`,
        );
      return setFields(host, name, wanted);
    }
    const system = user.system === true ? ['--system'] : [];
    let uid = wanted.uid ?? fieldsOf(host, name)?.uid;
    if (uid === undefined && system.length === 0) {
      refuseIfItCanBeRemote(scene, 'uid');
      uid = freeUid(scene, wanted.home ?? '');
    }
    refuseUsedId(host, 'passwd', name, uid);
    if (wanted.gid === name && !rowsOf(host, 'group').has(name)) {
      refuseUsedId(host, 'group', name, uid);
      await accountTool(host, 'groupadd', [
        ...system,
        ...(uid === undefined ? [] : ['--gid', uid]),
        '--',
        name,
      ]);
    }
    await setFields(host, name, { ...wanted, uid }, system);
    // The user's own group follows a corrected ID.
    const isOwnGroup = original.ownGroup === null && !scene.state.originals.has(`group ${name}`);
    if (
      isOwnGroup &&
      present !== undefined &&
      uid !== present.uid &&
      rowsOf(host, 'group').get(name)?.[2] === present.uid
    )
      await accountTool(host, 'groupmod', ['--gid', uid ?? '', '--', name]);
  },
  async restore({
    item,
    declared: {
      user: { name, absent },
    },
    scene,
  }) {
    const original = originalOf(scene, name);
    if (original === undefined || !scene.host.isRoot) return;
    if (original.account === null) return remove(scene, name, original.ownGroup !== null);
    if (absent === true) await recreate(scene.host, name, original);
    if (rowsOf(scene.host, 'passwd').has(name))
      await setFields(scene.host, name, formerFields<UserFields>(scene, item));
  },
};
