/** The items of a manifest that are paths. */
import type { FileSpec } from '@pact-journal/journal-state';
import {
  accountAt,
  COMMAND_LINE_PATH,
  KERNEL_SETTING_BYTES_MAX,
  unitOf,
} from '@pact-journal/journal-state/internal/items';
import { commandLineOf } from '../command-line.ts';
import { cachedSha256 } from '../delivered.ts';
import { isReadableByAll, type declaredFiles } from '../kinds/files.ts';
import { HOSTNAME_PATH } from '../kinds/hostname.ts';
import { fileSpecOf, VERSION_PATH, type ItemsByKey, type SystemFile } from '../system-file.ts';
import type { ManifestItem } from './item.ts';

export function generatedItem(file: SystemFile, name: string, owner = '', isSecret = false): ManifestItem {
  const { path, content, mode = 0o644 } = file;
  if ('link' in content) return { type: 'link', key: path, name, path, target: content.link, file };
  const [user = '', group = ''] = owner.split(':');
  const owned = { key: path, name, path, mode, owner: `${accountOf(user)}:${accountOf(group)}`, file };
  return content instanceof Uint8Array
    ? { type: 'file', ...owned, sha256: cachedSha256(content), isSecret }
    : { type: 'directory', ...owned };
}

function accountOf(name: string): string {
  if (name === '' || name === 'root') return '0';
  return /^\d{1,9}$/u.test(name) ? String(Number(name)) : name.replaceAll(/\p{Cc}/gu, '?');
}

/** Returns the declared files, and the settings of the kernel that some of them contain. */
export function fileItems(
  items: ItemsByKey,
  {
    files,
    actions,
    edits = [],
  }: Pick<ReturnType<typeof declaredFiles>, 'files' | 'actions'> & { readonly edits?: readonly SystemFile[] },
): readonly ManifestItem[] {
  const specOf = (path: string): ReturnType<typeof fileSpecOf> =>
    fileSpecOf(items.get(path) ?? { value: null });
  const jobsOf = (path: string): readonly string[] =>
    (['reload', 'restart'] as const).flatMap((verb) =>
      (specOf(path)[verb] ?? []).map((unit) => `${verb}/${unitOf(unit)}`),
    );
  const secrets = new Set(actions.filter(({ verb }) => verb === 'secret').map(({ path }) => path));
  const present = files.flatMap((file) => {
    const { mode = file.mode, owner } = specOf(file.path);
    const name = file.path === VERSION_PATH ? '' : `files ${file.path}`;
    const item = generatedItem(
      mode === undefined ? file : { ...file, mode },
      name,
      owner,
      secrets.has(file.path),
    );
    const isPrivate = secrets.has(file.path) || !isReadableByAll(file.mode);
    return [{ ...item, jobs: jobsOf(file.path), isPrivate }, ...kernelSettingIn(file, name)];
  });
  const absent = actions
    .filter(({ verb }) => verb === 'absent')
    .map(({ path: key }): ManifestItem => ({
      type: 'absent',
      key,
      name: `files ${key}`,
      path: key,
      jobs: jobsOf(key),
    }));
  const edited = edits.map((file) => ({ ...editItem(file, specOf(file.path)), jobs: jobsOf(file.path) }));
  const paths = [...absent, ...present, ...edited];
  // Without a mode or an owner, a purged directory keeps what the image has.
  const isOnlyPurged = ({ purge, mode, owner }: FileSpec): boolean =>
    purge === true && (mode ?? owner) === undefined;
  return [
    ...paths.filter(({ key }) => !isOnlyPurged(specOf(key))),
    ...paths.flatMap((item) => companionsOf(item, specOf(item.key))),
  ];
}

/** Without a mode, a user or a group, the path keeps the one that it has. */
function editItem(
  file: SystemFile,
  { mode, owner = '', edit, replaces, before, after, comment, initial, part }: FileSpec,
): ManifestItem {
  const [{ path, content }, isPrivate] = [file, !isReadableByAll(file.mode)];
  if (initial === true) {
    const whole = generatedItem(
      mode === undefined ? file : { ...file, mode },
      `files ${path}`,
      owner,
      isPrivate,
    );
    return whole.type === 'file' ? { ...whole, type: 'initial', isPrivate } : whole;
  }
  return {
    type: part === undefined ? 'edit' : 'part',
    key: path,
    name: `files ${path}`,
    path,
    sha256: content instanceof Uint8Array ? cachedSha256(content) : '',
    mode,
    owner: owner
      .split(':')
      .map((part) => part && accountOf(part))
      .join(':'),
    isSecret: isPrivate,
    rules: { edit, replaces, before, after, comment, part },
    file,
    isPrivate,
  };
}

/** Returns the items that accompany the item of a path: its commands, its purge and its account. */
function companionsOf(
  { type, key, name, jobs = [] }: ManifestItem,
  { check, run, timeout, wait_for, purge }: FileSpec,
): readonly ManifestItem[] {
  const companions: ManifestItem[] = [];
  if ((check ?? run) !== undefined)
    companions.push({
      type: 'commands',
      key,
      name,
      path: key,
      commands: { check, run, timeout, wait_for: wait_for?.map(unitOf) },
    });
  if (purge === true) companions.push({ type: 'purge', key, name, path: key, jobs });
  if ((type === 'file' || type === 'absent') && accountAt(key) !== undefined)
    companions.push({ type: 'account', key, name, path: key });
  return companions;
}

function kernelSettingIn({ path, content }: SystemFile, name: string): readonly ManifestItem[] {
  if (!(content instanceof Uint8Array) || (path !== HOSTNAME_PATH && path !== COMMAND_LINE_PATH)) return [];
  if (content.length > KERNEL_SETTING_BYTES_MAX) return [];
  const words = commandLineOf(content);
  if (words === '' || /\p{Cc}/u.test(words)) return [];
  return [
    path === HOSTNAME_PATH
      ? { type: 'hostname', key: path, name, hostname: words }
      : { type: 'cmdline', key: path, name, parameters: words },
  ];
}
