/** Derives an item for each group, user, membership and list of keys, so that each can end alone. */
import { basename } from 'node:path';
import {
  accountAt,
  problemOfAccount,
  problemOfSysusers,
  SYSUSERS_PATH,
  sysusersIn,
  type UnixGroup,
  type UnixUser,
} from '@pact-journal/boot-files/internal/translation';
import type { Bundle, BundleItem } from '../../bundle/bundle.ts';
import {
  derivedFile,
  derivedItem,
  itemFrom,
  textOf,
  withDerived,
  type DerivedItem,
} from '../../bundle/derived.ts';
import type { Host } from '../../system/host.ts';
import type { Scene } from '../kind.ts';
import { rowsOf } from './database.ts';
import { KEYS_FOLDER } from './logins.ts';
import { formerRecords } from './removed.ts';
import { isNewUser } from './user.ts';

const membership = (name: string, ...args: readonly string[]): BundleItem =>
  derivedItem('member', name, args, args.slice(0, 2).join(' '));

function itemsOfAccount(
  { host, bundle, state }: Pick<Scene, 'host' | 'bundle' | 'state'>,
  item: BundleItem,
): readonly DerivedItem[] {
  const account = accountAt(item.args[0] ?? '');
  if (account === undefined) return [];
  const { type, name } = account;
  const all = (item.type === 'file' ? JSON.parse(textOf(bundle, item)) : { absent: true }) as UnixUser &
    UnixGroup;
  const problem = problemOfAccount(type, name, all);
  if (problem !== undefined) return [derivedItem('omitted', item.name, [problem], item.name)];
  const { groups = [], members = [], ssh_keys: keys = [], create_home: createsHome, ...fields } = all;
  const own = derivedItem(type, item.name, [name, JSON.stringify(fields)]);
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
    ...groups.map((group) => membership(item.name, name, group)),
    ...members.map((user) => membership(item.name, user, name)),
    ...(type === 'user' && (createsHome ?? (fields.system !== true && fields.home !== '/nonexistent'))
      ? [derivedItem('home', item.name, [name, createsHome === true ? 'always' : 'new'])]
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
      ({ type, args: [path = ''] }) =>
        (type === 'file' || type === 'edit') && SYSUSERS_PATH.test(path) && path.endsWith('.conf'),
    )
    .sort((a, b) => (basename(a.args[0] ?? '') < basename(b.args[0] ?? '') ? -1 : 1));
  const [items, implied]: [BundleItem[], BundleItem[]] = [[], []];
  for (const file of files) {
    const account = (type: string, name: string, fields = {}): BundleItem =>
      derivedItem(type, file.name, [name, JSON.stringify({ ...fields, system: true }), file.id]);
    const problem = problemOfSysusers(textOf(bundle, file));
    // The account of a line with a typing error must not end.
    if (problem !== undefined) items.push(derivedItem('omitted', file.name, [problem], file.name));
    items.push(itemFrom({ id: `note-${file.id}`, type: 'note', name: '', jobs: [], args: [] }));
    for (const line of sysusersIn(textOf(bundle, file))) {
      if (line.type !== 'member') items.push(account(line.type, line.name, line.fields));
      else
        implied.push(
          membership(file.name, line.name, line.group, file.id),
          account('user', line.name),
          account('group', line.group),
        );
    }
  }
  const users = new Set(items.flatMap(({ type, args }) => (type === 'user' ? args[0] : [])));
  return [...items, ...implied.filter(({ type, args }) => type !== 'group' || !users.has(args[0]))];
}

/** An item of the type `account` says that the file with its path is an account. */
export function withAccounts(host: Host, bundle: Bundle, state: Scene['state']): Bundle {
  formerRecords(state);
  const paths = new Set(bundle.items.filter(({ type }) => type === 'account').map(({ args }) => args[0]));
  const declared = bundle.items.filter(
    ({ type, args }) => (type === 'file' || type === 'absent') && paths.has(args[0]),
  );
  const items = [
    ...declared.flatMap((item) => itemsOfAccount({ host, bundle, state }, item)),
    ...itemsOfSysusers(bundle),
  ];
  const gone = new Set(
    items
      .filter(({ type, args }) => type === 'user' && args[1]?.includes('"absent":true'))
      .map(({ args }) => args[0]),
  );
  return withDerived(
    { ...bundle, items: bundle.items.filter(({ type }) => type !== 'account') },
    items.filter(({ type, args }) => type !== 'member' || !gone.has(args[0])),
  );
}
