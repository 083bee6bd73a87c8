/** Derives an item for each group, user, membership and list of keys, so that each can end alone. */
import { basename } from 'node:path';
import {
  ABSENT,
  ACCOUNT,
  EDIT,
  FILE,
  OMITTED,
  parseItem,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import {
  accountAt,
  problemOfAccount,
  problemOfSysusers,
  SYSUSERS_PATH,
  sysusersIn,
  type UnixGroup,
  type UnixUser,
} from '@pact-journal/boot-files/internal/translation';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { derivedFile, derivedItem, withDerived, type DerivedItem } from '../../bundle/derived.ts';
import type { Scene } from '../../scene.ts';
import { leftOut, NOTE } from '../reports.ts';
import { isNewUser, rowsOf } from './database.ts';
import { EXCLUSIVE, GROUP, HOME, MEMBER, USER } from './items.ts';
import { KEYS_FOLDER } from './logins.ts';
import { formerRecords } from './removed.ts';
import { passwordItems } from './shadow.ts';

const membership = (name: string, user: string, group: string, sysusersFile?: string): BundleItem =>
  derivedItem(MEMBER, name, `${user} ${group}`, { user, group, sysusersFile });

const accountItem = (
  type: 'user' | 'group',
  name: string,
  account: string,
  fields: object,
  sysusersFile?: string,
): BundleItem =>
  derivedItem(type === 'user' ? USER : GROUP, name, account, { account, fields, sysusersFile });

function itemsOfAccount({ host, bundle, state }: Scene, item: BundleItem): readonly DerivedItem[] {
  const account = accountAt(item.key);
  if (account === undefined) return [];
  const { type, name } = account;
  const all = (item.type === FILE.type ? JSON.parse(contentOf(bundle, item)) : { absent: true }) as UnixUser &
    UnixGroup;
  const problem = problemOfAccount(type, name, all);
  if (problem !== undefined) return [leftOut(item.name, problem)];
  const { groups = [], members = [], ssh_keys: keys = [], create_home: createsHome, ...rest } = all;
  const { exclusive, password_variable: variable, ...fields } = rest;
  const own = accountItem(type, item.name, name, fields);
  // With another ID, the account of the image can be another person's.
  const [id, present] = [
    fields.uid ?? fields.gid,
    rowsOf(host, type === 'user' ? 'passwd' : 'group').get(name)?.[2],
  ];
  const isOwn = type === 'user' ? isNewUser({ state }, name) : state.originals.get(`group ${name}`) === null;
  const conflicts = id !== undefined && present !== undefined && String(id) !== present && !isOwn;
  if (fields.absent === true || conflicts) return [own];
  return [
    own,
    ...passwordItems(bundle, item.name, name, variable),
    // A partial bundle can lack the declarations of members.
    ...(exclusive === true && !bundle.header.isPartial
      ? [derivedItem(EXCLUSIVE, item.name, name, { group: name, users: [] })]
      : []),
    ...groups.map((group) => membership(item.name, name, group)),
    ...members.map((user) => membership(item.name, user, name)),
    ...(type === 'user' && (createsHome ?? (fields.system !== true && fields.home !== '/nonexistent'))
      ? [derivedItem(HOME, item.name, name, { user: name, isForAnyUser: createsHome === true })]
      : []),
    ...(keys.length > 0 && fields.locked !== true
      ? [derivedFile(item.name, `${KEYS_FOLDER}/${name}`, keys)]
      : []),
  ];
}

/** As in systemd, the first definition wins, and a membership creates the accounts that no line defines. */
function itemsOfSysusers(bundle: Bundle): readonly BundleItem[] {
  const files = bundle.items
    .filter(
      ({ type, key: path }) =>
        (type === FILE.type || type === EDIT.type) && SYSUSERS_PATH.test(path) && path.endsWith('.conf'),
    )
    .sort((a, b) => (basename(a.key) < basename(b.key) ? -1 : 1));
  const [items, implied]: [BundleItem[], BundleItem[]] = [[], []];
  for (const file of files) {
    const account = (type: 'user' | 'group', name: string, fields = {}): BundleItem =>
      accountItem(type, file.name, name, { ...fields, system: true }, file.id);
    const problem = problemOfSysusers(contentOf(bundle, file));
    // The account of a line with a typing error must not end.
    if (problem !== undefined) items.push(leftOut(file.name, problem));
    items.push(NOTE.make({ id: `note-${file.id}`, name: '', jobs: [] }, { topic: undefined }));
    for (const line of sysusersIn(contentOf(bundle, file))) {
      if (line.type !== 'member') items.push(account(line.type, line.name, line.fields));
      else
        implied.push(
          membership(file.name, line.name, line.group, file.id),
          account('user', line.name),
          account('group', line.group),
        );
    }
  }
  const users = new Set(USER.all(items).map(({ account }) => account));
  return [...items, ...implied.filter(({ type, key }) => type !== GROUP.type || !users.has(key))];
}

/** Adds the users that any declaration puts into an exclusive group. */
function withUsers(item: DerivedItem, items: readonly BundleItem[], { host, state }: Scene): DerivedItem {
  const group = EXCLUSIVE.read(item)?.group;
  if (group === undefined) return item;
  const gid =
    GROUP.all(items).find(({ account }) => account === group)?.fields.gid ??
    rowsOf(host, 'group').get(group)?.[2];
  // The memberships of a declaration that is left out stay.
  const omitted = new Set(OMITTED.all(items).map(({ name }) => name));
  const kept = omitted.size === 0 ? [] : Array.from(state.records.values(), ({ line }) => parseItem(line));
  const all = [...items, ...kept.filter(({ name }) => omitted.has(name))];
  const users = [
    ...MEMBER.all(all).flatMap((each) => (each.group === group ? each.user : [])),
    ...USER.all(all).flatMap(({ account, fields }) =>
      [group, gid?.toString() ?? group].includes(fields.group?.toString() ?? '') ? account : [],
    ),
  ];
  return EXCLUSIVE.changed(item, { users: [...new Set(users)].sort() });
}

export function withAccounts(scene: Scene): Bundle {
  const { bundle, state } = scene;
  formerRecords(state);
  const paths = new Set(ACCOUNT.all(bundle.items).map(({ path }) => path));
  const declared = bundle.items.filter(
    ({ type, key }) => (type === FILE.type || type === ABSENT.type) && paths.has(key),
  );
  const items = [...declared.flatMap((item) => itemsOfAccount(scene, item)), ...itemsOfSysusers(bundle)];
  const all = [...items, ...OMITTED.all(bundle.items)];
  const gone = new Set(
    USER.all(items).flatMap(({ account, fields }) => (fields.absent === true ? account : [])),
  );
  return withDerived(
    { ...bundle, items: bundle.items.filter(({ type }) => type !== ACCOUNT.type) },
    items
      .filter(({ type, key }) => type !== MEMBER.type || !gone.has(key))
      .map((item) => withUsers(item, all, scene)),
  );
}
