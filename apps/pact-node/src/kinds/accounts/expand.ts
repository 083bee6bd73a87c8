/** Derives an item for each group, user, membership and list of keys, so that each can end alone. */
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  accountAt,
  problemOfAccount,
  problemOfSysusers,
  SYSUSERS_PATH,
  sysusersIn,
  type UnixGroup,
  type UnixUser,
} from '@pact-journal/boot-files/internal/translation';
import { listFolder, readText } from '@pact-journal/host-capture/internal/readers';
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
import { isNewUser } from './user.ts';

/** The nodes share the home directories, but not the keys. */
const KEYS_FOLDER = '/etc/ssh/pact-keys';
const DROP_IN = '/etc/ssh/sshd_config.d/00-pact-keys.conf';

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

/** Returns the list of key files that sshd would use without the drop-in, or undefined if it reads no drop-ins. */
export function keyFilesOfSshd({ root }: Host): string | undefined {
  const folder = root + dirname(DROP_IN);
  const globalPart = (file: string): string =>
    readText(file)
      ?.split(/^[ \t]*Match\s/imu, 1)
      .join() ?? '';
  const settingIn = (text: string): string | undefined =>
    /^[ \t]*AuthorizedKeysFile[ \t=]+([^#\n]*)/imu.exec(text)?.[1]?.trim();
  const [above = '', below] = globalPart(`${root}/etc/ssh/sshd_config`).split(
    /^[ \t]*Include\s.*sshd_config\.d\/\*.*/imu,
  );
  if (below === undefined || settingIn(above) !== undefined)
    return settingIn(above)?.includes(KEYS_FOLDER) === true ? 'none' : undefined;
  const others = listFolder(folder)
    .filter((name) => name.endsWith('.conf') && name !== basename(DROP_IN))
    .toSorted();
  return (
    settingIn([...others.map((name) => globalPart(`${folder}/${name}`)), below].join('\n')) ??
    '.ssh/authorized_keys .ssh/authorized_keys2'
  );
}

function itemsOfSshd(host: Host, keyFiles: readonly BundleItem[]): readonly DerivedItem[] {
  if (keyFiles.length === 0 || !existsSync(`${host.root}/etc/ssh/sshd_config`)) return [];
  const others = keyFilesOfSshd(host);
  const reason = `failed: sshd does not read the keys: begin sshd_config with "Include ${dirname(DROP_IN)}/*.conf"`;
  if (others === undefined) return keyFiles.map(({ name }) => derivedItem('problem', name, [reason], name));
  const file = derivedFile(`files ${DROP_IN}`, DROP_IN, [
    `AuthorizedKeysFile ${KEYS_FOLDER}/%u ${others === 'none' ? '' : others}`,
  ]);
  const unit = existsSync(`${host.root}/lib/systemd/system/ssh.service`) ? 'ssh' : 'sshd';
  return [{ ...file, ...itemFrom({ ...file, jobs: [`reload/${unit}.service`] }) }];
}

/** An item of the type `account` says that the file with its path is an account. */
export function withAccounts(host: Host, bundle: Bundle, state: Scene['state']): Bundle {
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
  return withDerived({ ...bundle, items: bundle.items.filter(({ type }) => type !== 'account') }, [
    ...items.filter(({ type, args }) => type !== 'member' || !gone.has(args[0])),
    ...itemsOfSshd(
      host,
      items.filter(({ type }) => type === 'file'),
    ),
  ]);
}
