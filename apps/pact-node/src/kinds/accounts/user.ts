/** Users. An account of the image keeps its ID and its undeclared fields. */
import { parseItem, type BundleItem, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { saveRecords } from '../../state/records.ts';
import { bestEffort, exists } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { formerFields, NotApplied, presentFields, STAGES, unless, type ItemKind } from '../kind.ts';
import {
  accountTool,
  FROM_DIRECTORY,
  isFromEarlierSysusers,
  isNewUser,
  refuseUsedId,
  remoteRows,
  rowsOf,
} from './database.ts';
import { droppedKeys } from './dropped-keys.ts';
import { withAccounts } from './expand.ts';
import { membersOf, recreateGroup } from './groups.ts';
import { hidingAmong, hidingCircumstances, textOfHiding, type Hiding } from './hiding.ts';
import { USER } from './items.ts';
import { refuseIfItCanBeRemote } from './name-services.ts';
import { itemsOfSshd } from './keys.ts';
import {
  bringBack,
  declaredVersion,
  findRemoved,
  forgetRemoved,
  formerRecords,
  formerVersions,
  hasFreeIds,
  OF_IMAGE,
  removeAccount,
  removedOn,
  type RemovedAccount,
} from './removed.ts';
import { agingItems } from './shadow.ts';
import { runSysusers } from './sysusers.ts';
import {
  defaultsOf,
  differing,
  fieldsOf,
  FIRST_UID,
  freeUid,
  OPTIONS,
  setFields,
  withKnownGid,
  type NamedUser,
  type UserFields,
} from './user-fields.ts';

interface UserOriginal {
  /** Null if the user did not exist. */
  readonly account: {
    readonly fields: UserFields;
    readonly shadow: readonly string[];
    readonly groups: readonly string[];
  } | null;
  /** The group with the same name, which comes and goes with a new user. */
  readonly ownGroup: readonly string[] | null;
  /** What a new user had gained before a removal that was undone. It takes the place of the defaults. */
  readonly gained?: UserFields | undefined;
}

interface UserFacts {
  readonly present: UserFields | undefined;
  readonly wanted: UserFields;
  readonly isRemote: boolean;
  readonly hiding: Hiding | undefined;
  readonly hasShell: boolean | undefined;
  /** The removed account to which the declaration belongs. */
  readonly removed: RemovedAccount | undefined;
}

const originalOf = ({ state }: Pick<Scene, 'state'>, name: string): UserOriginal | undefined =>
  state.originals.get(`user ${name}`) as UserOriginal | undefined;

/** Returns what an original has of the account. Earlier versions have kept only that, and nothing more is known after a manual removal. */
function accountFrom(
  name: string,
  { fields, shadow, groups }: NonNullable<UserOriginal['account']>,
): RemovedAccount {
  const { uid, gid, comment, home, shell } = fields;
  const passwd = [name, 'x', uid, gid, comment, home, shell].map((field = '') =>
    Buffer.from(field).toString('latin1'),
  );
  return {
    type: 'user',
    name,
    versions: [],
    rows: {
      passwd: [passwd],
      shadow: [shadow.length > 0 ? [...shadow] : [name, '*', ...Array<string>(7).fill('')]],
    },
    lists: groups.flatMap((group) => [['group', group, 3] as const, ['gshadow', group, 3] as const]),
  };
}

/** Brings a user of the image back. */
async function recreate(scene: Scene, name: string, { account, ownGroup }: UserOriginal): Promise<void> {
  const { host } = scene;
  if (account === null) return;
  const removed = findRemoved(removedOn(host), 'user', name, OF_IMAGE);
  // An interrupted removal has left no row in `shadow`. Any other user of this name is a new one.
  if (rowsOf(host, 'passwd').has(name) && (removed === undefined || rowsOf(host, 'shadow').has(name)))
    return removed && forgetRemoved(host, removed);
  const whole = removed ?? accountFrom(name, account);
  const uid = whole.rows.passwd?.[0]?.[2];
  if (uid !== '0') refuseUsedId(host, 'passwd', name, uid);
  if (ownGroup !== null && !scene.state.originals.has(`group ${name}`))
    await recreateGroup(scene, name, ownGroup);
  await bringBack(scene, whole);
}

const accountOf = (host: Host, name: string, fields: UserFields): UserOriginal['account'] => ({
  fields,
  shadow: rowsOf(host, 'shadow').get(name) ?? [],
  groups: [...rowsOf(host, 'group')].flatMap(([group, row]) => (membersOf(row).includes(name) ? group : [])),
});

/** Returns the fields of a new user that have changed on the node, and that its last declaration has left open. */
function gainedBy({ host, state }: Scene, item: BundleItem, name: string): UserFields {
  const { line = item.line } = formerRecords(state).get(item.id) ?? {};
  const last = { ...USER.read(parseItem(line))?.fields, name, sysusersFile: undefined };
  const [present = {}, defaults] = [fieldsOf(host, name), defaultsOf(host, last)];
  const declared = { ...last, gid: last.group, expiredate: last.locked };
  const options = differing(defaults, present).filter((option) => declared[option] === undefined);
  return Object.fromEntries(options.map((option) => [option, present[option]]));
}

async function remove(scene: Scene, item: BundleItem, name: string, original: UserOriginal): Promise<void> {
  const { host, state } = scene;
  if (original.account !== null) return removeAccount(scene, { type: 'user', name, versions: [OF_IMAGE] });
  const gid = rowsOf(host, 'group').get(name)?.[2];
  const keepsGroup =
    original.ownGroup !== null ||
    state.originals.has(`group ${name}`) ||
    [...rowsOf(host, 'passwd').values()].some((row) => row[3] === gid && row[0] !== name);
  const [versions, gained] = [formerVersions(scene, item), gainedBy(scene, item, name)];
  await removeAccount(scene, { type: 'user', name, versions, gained }, !keepsGroup);
}

/** Creates or changes a user that the image lacks. */
async function putNewUser(scene: Scene, user: NamedUser, wanted: UserFields): Promise<void> {
  const [{ host }, { name }] = [scene, user];
  const system = user.system === true ? ['--system'] : [];
  const former = fieldsOf(host, name)?.uid;
  let uid = wanted.uid ?? former;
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
  await setFields(scene, name, { ...(await withKnownGid(host, name, wanted)), uid }, system);
  if (former === undefined || uid === former) return;
  say(`the files of ${name} keep the former ID ${former}: change their owner to ${String(uid)}`);
  // The user's own group follows a corrected ID.
  const isOwnGroup =
    originalOf(scene, name)?.ownGroup === null && !scene.state.originals.has(`group ${name}`);
  if (isOwnGroup && rowsOf(host, 'group').get(name)?.[2] === former)
    await accountTool(host, 'groupmod', ['--gid', uid ?? '', '--', name]);
}

const hasOtherField = (name: string, option: string): string => `the user ${name} has the ${option} `;

export const userKind: ItemKind<
  { readonly user: NamedUser },
  UserFacts,
  UserOriginal | UserFields,
  ItemOf<typeof USER>
> = {
  format: USER,
  stage: STAGES.users,
  // A package can bring a user without a declared ID.
  stageOf: (item) => (USER.read(item)?.fields.uid === undefined ? STAGES.otherUsers : STAGES.users),
  affectsAll: true,
  staysIfLeftOut: () => true,
  // A user can run chsh and chfn.
  canUserCause: ({ key }, { detail = '' }) =>
    key !== 'root' && ['shell', 'comment'].some((option) => detail.startsWith(hasOtherField(key, option))),
  derive: withAccounts,
  deriveFromResult: async (scene) => [
    ...agingItems(scene),
    ...(await droppedKeys(scene)),
    ...(await itemsOfSshd(scene)),
  ],
  runJobs: runSysusers,
  declare: ({ account, fields, sysusersFile }) => ({ user: { ...fields, name: account, sysusersFile } }),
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
    const own = all.flatMap(({ user: { name } }) => (isNewUser(scene, name) ? name : []));
    const [allRemoved, hiding] = [removedOn(host), await hidingAmong(host, 'passwd', own)];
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
      const removed =
        isNew && user.absent !== true
          ? findRemoved(allRemoved, 'user', name, declaredVersion(scene, item))
          : undefined;
      const { gained } = removed ?? (present && originalOf(scene, name)) ?? {};
      const others = isNew ? { ...defaultsOf(host, user), ...gained } : formerFields<UserFields>(scene, item);
      return {
        removed,
        present,
        wanted: Object.fromEntries(OPTIONS.map((option) => [option, declared[option] ?? others[option]])),
        isRemote: remote.has(name),
        hiding: hiding.get(name),
        // A shell on a file server that does not answer must not delay the other fields, such as a lock.
        hasShell: !host.isLive || shell === undefined || bestEffort(() => exists(shell)),
      };
    };
  },
  isComparable: ({ host }) => host.isRoot,
  fields: {
    user({ name, absent = false, shell }, { present, wanted, removed, hasShell, hiding }) {
      if (hiding?.hidden !== undefined) return textOfHiding(name, hiding.hidden);
      if (absent || present === undefined)
        return unless(
          absent === (present === undefined),
          `the user ${name} ${absent ? 'exists' : 'is missing'}`,
        );
      if (removed !== undefined) return `the user ${name} is not the one that this declaration has had`;
      const [option] = differing(wanted, present);
      if (option === 'expiredate')
        return `the user ${name} is ${wanted.expiredate === '1' ? 'not ' : ''}locked`;
      if (option === undefined)
        return unless(
          hasShell === true,
          `the node ${hasShell === false ? 'has no' : 'cannot check the'} shell ${String(shell)}`,
        );
      return hasOtherField(name, option) + JSON.stringify(present[option]);
    },
  },
  circumstances({ declared: { user }, observed: { present, wanted, isRemote, hiding }, scene }) {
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
      return { present: [[subject, { account: null, ownGroup }]], ...hidingCircumstances(name, hiding) };
    const account = accountOf(scene.host, name, present);
    return { present: [[subject, { account, ownGroup }], ...presentFields(subject, wanted, present)] };
  },
  async put({ item, declared: { user }, observed: { present, wanted, isRemote, removed, hiding }, scene }) {
    const [{ host }, { name }, original] = [scene, user, originalOf(scene, user.name)];
    if (isRemote || original === undefined) throw new NotApplied(FROM_DIRECTORY);
    if (user.absent === true || hiding?.hidden === name) return remove(scene, item, name, original);
    if (original.account !== null) {
      await recreate(scene, name, original);
      const { fields } = original.account;
      const [option] = differing(wanted, fields);
      if (option === 'uid')
        throw new Error(`the ID conflicts with the node: the user ${name} has ${String(fields.uid)}`);
      if (option !== undefined && user.sysusersFile !== undefined)
        throw new Error(
          `the user ${name} of the image has another ${option}, and sysusers.d changes no such user`,
        );
      return setFields(scene, name, await withKnownGid(host, name, wanted));
    }
    if (removed === undefined && present !== undefined) return putNewUser(scene, user, wanted);
    // A rollback can go past the removal of a user, and past a later one with the same name.
    if (present !== undefined) await remove(scene, item, name, original);
    scene.state.originals.set(`user ${name}`, { ...original, gained: removed?.gained });
    if (removed !== undefined) saveRecords(host, scene.state);
    const isBack = removed !== undefined && hasFreeIds(host, removed);
    if (isBack) await bringBack(scene, removed);
    const isOwnGid = user.group === undefined && removed?.gained?.['gid'] === undefined;
    await putNewUser(scene, user, isOwnGid ? { ...wanted, gid: defaultsOf(host, user).gid } : wanted);
    if (removed !== undefined && !isBack) await bringBack(scene, removed);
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
    if (original.account === null) return remove(scene, item, name, original);
    if (absent === true) await recreate(scene, name, original);
    if (rowsOf(scene.host, 'passwd').has(name))
      await setFields(scene, name, formerFields<UserFields>(scene, item));
  },
};
