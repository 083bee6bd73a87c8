import {
  FstabLine,
  isDevice,
  omissionOfMount,
  problemOfPath,
} from '@pact-journal/journal-state/internal/items';
import { mountUnits, remountUnits, swapUnits, type Units } from '../mounts/units.ts';
import { declaredItem } from '../system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';

/** systemd mounts these before it reads any unit. Only their options can change. */
const MOUNTED_FIRST =
  /^\/(?:proc|dev(?:\/shm|\/pts)?|run(?:\/lock)?|sys(?:\/kernel\/security|\/firmware\/efi\/efivars|\/fs\/(?:smackfs|pstore|bpf))?)$/u;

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
  const reason = omissionOfMount(mount);
  if (reason !== undefined) return reason;
  // systemd would trim the path, and then refuse the unit, because its name differs.
  if (/\s$/u.test(mount.type === 'swap' ? mount.what : mount.where)) return 'the path ends with a space';
  if (mount.type === 'swap') return swapUnits(mount);
  return MOUNTED_FIRST.test(mount.where) ? remountUnits(mount) : mountUnits(mount);
}
