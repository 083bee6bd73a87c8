/** Names of units and devices, as systemd and udev derive them. */
import { encodeUtf8 } from '../canonical.ts';

const escaped = (character: string): string =>
  Array.from(encodeUtf8(character), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');

/** Returns the name of the unit for a path without its type, as `systemd-escape --path` does. */
export function escapePath(path: string): string {
  const plain = path.split('/').filter(Boolean).join('/');
  return plain === '' ? '-' : plain.replaceAll(/^\.|[^\w:./]/gu, escaped).replaceAll('/', '-');
}

export const isDevice = (path: string): boolean => /^\/(?:dev|sys)\//u.test(path);

/** Returns the link that udev creates for a source such as `LABEL=scratch`. Other sources stay as they are. */
export function deviceOf(source: string): string {
  const [, tag, , name = ''] = /^((?:PART)?(?:LABEL|UUID))=(["']?)(.*)\2$/u.exec(source) ?? [];
  if (tag === undefined) return source;
  return `/dev/disk/by-${tag.toLowerCase()}/${name.replaceAll(/[^\w#+.:=@\P{ASCII}-]/gu, escaped)}`;
}

/** Returns the unit that an option such as `x-systemd.after=` names: a unit, a device or a mount point. */
export function unitNamed(name: string): string {
  if (name.startsWith('/')) return `${escapePath(name)}.${isDevice(name) ? 'device' : 'mount'}`;
  const hasType = /\.(?:service|socket|timer|path|target|mount|automount|swap|slice|scope|device)$/u.test(
    name,
  );
  return `${name.replaceAll(/[^\w:.@\\-]/gu, escaped)}${hasType ? '' : '.mount'}`;
}
