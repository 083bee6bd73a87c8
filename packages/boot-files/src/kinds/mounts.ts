import type { DeltaItem } from '@pact-journal/journal-state';
import { FstabLine } from '../mounts/mount.ts';
import { isDevice } from '../mounts/names.ts';
import { mountUnits, remountUnits, swapUnits, type Units } from '../mounts/units.ts';
import { problemOfPath } from '../paths.ts';
import { declaredItem, isOneLine } from '../system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';

/** systemd mounts these before it reads any unit. Only their options can change. */
const MOUNTED_FIRST =
  /^\/(?:proc|dev(?:\/shm|\/pts)?|run(?:\/lock)?|sys(?:\/kernel\/security|\/firmware\/efi\/efivars|\/fs\/(?:smackfs|pstore|bpf))?)$/u;

/** systemd refuses units for these. The root file system stays as the image mounts it. */
const NOT_MOUNTABLE =
  /^\/(?:|dev\/console|proc\/kmsg|proc\/sys(?:\/kernel\/random\/boot_id)?|sys\/fs\/selinux|(?:sys\/fs\/cgroup|run\/host)(?:\/.*)?)$/u;

/** A capture lists what the running system has mounted here, such as /run/user/1000. A boot must not depend on these. */
const isCapturedFromSystem = ({ where, options }: FstabLine): boolean =>
  /^\/(?:proc|sys|dev|run)(?:\/|$)/u.test(where) && /^r[ow],(?:.*,)?relatime(?:,|$)/u.test(options.join());

/**
 * Translates mounts and swap to systemd units. An `/etc/fstab` would replace the one of the image, and with it the entry of
 * the root file system. Units are added to it, and win if both have the same mount point.
 */
export function mountFiles(items: ItemsByKey): Translation {
  // Two mounts of one device share its files.
  const files = new Map<string, SystemFile>();
  const leftOut: OmittedItem[] = [];
  for (const [key, item] of items) {
    const mount = new FstabLine(key, item);
    const units = unitsOf(mount);
    const isValid = typeof units !== 'string' && units.every(({ path }) => problemOfPath(path) === undefined);
    if (!isValid) {
      const reason = typeof units === 'string' ? units : 'the path is too long for the name of a unit';
      leftOut.push({ kind: 'mounts', key, reason });
      continue;
    }
    const [unit, ...others] = units;
    for (const file of [{ ...unit, declared: declaredItem('mounts', key, item) }, ...others])
      files.set(file.path, file);
    if (mount.has('x-systemd.makefs') && !(isDevice(mount.what) && mount.type !== ''))
      leftOut.push({ kind: 'mounts', key, reason: 'x-systemd.makefs needs a device and a type' });
  }
  return { files: [...files.values()], leftOut };
}

function unitsOf(mount: FstabLine): Units | string {
  const { what, where, type, options } = mount;
  if (what === '') return 'no source';
  if (![what, where, type, ...options].every(isOneLine)) return 'a value has several lines';
  if (type === 'swap')
    return what.startsWith('/') ? swapUnits(mount) : 'swap needs a device or a file as its source';
  if (!where.startsWith('/')) return 'not the path of a directory';
  if (NOT_MOUNTABLE.test(where)) return 'the system mounts it by itself';
  if (isCapturedFromSystem(mount))
    return 'it looks captured from the system, which mounts it by itself: remove relatime to deliver it';
  if (type === 'autofs') return 'the automounter mounts it: use the option x-systemd.automount instead';
  return MOUNTED_FIRST.test(where) ? remountUnits(mount) : mountUnits(mount);
}

/** Returns why a mount is malformed, or undefined. A change without a type can belong to swap, whose key is no path. */
export function problemOfMount({ action, key, value, spec }: DeltaItem): string | undefined {
  const { what, type } = new FstabLine(key, spec === undefined ? { value } : { value, spec });
  if (type === 'swap')
    return what === '' || what.startsWith('/')
      ? undefined
      : `source: expected a device or a file such as "LABEL=swap", but found ${JSON.stringify(what)}`;
  return key.startsWith('/') || (action === 'Modify' && type === '')
    ? undefined
    : 'expected a mount point such as /home, or the type swap';
}
