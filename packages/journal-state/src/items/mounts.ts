/** The mounts that a node can get. */
import type { DeltaItem } from '../types.ts';
import { FstabLine } from './fstab-line.ts';
import { NAME_BYTES_MAX } from './paths.ts';
import { isOneLine } from './text.ts';
import { escapePath } from './unit-names.ts';

/** systemd refuses units for these. The root file system stays as the image mounts it. */
const NOT_MOUNTABLE =
  /^\/(?:|dev\/console|proc\/kmsg|proc\/sys(?:\/kernel\/random\/boot_id)?|sys\/fs\/selinux|(?:sys\/fs\/cgroup|run\/host)(?:\/.*)?)$/u;

/** A capture lists what the running system has mounted here, such as /run/user/1000. A boot must not depend on these. */
const isCapturedFromSystem = ({ where, options }: FstabLine): boolean =>
  /^\/(?:proc|sys|dev|run)(?:\/|$)/u.test(where) && /^r[ow],(?:.*,)?relatime(?:,|$)/u.test(options.join());

/** The kernel knows only lowercase types. FUSE has any subtype after a dot. */
const FILE_SYSTEM = /^(?:[a-z\d][a-z\d_-]*(?:\.\S+)?)?$/u;

/** The options with which cifs, ceph and FUSE programs take a password or a key. */
const PASSWORD_NAME =
  /(?:passw(?:or)?d2?|pass(?:phrase|_?code)|secret|token|credentials?|(?:access|account|admin|api|auth|encryption|master|private|secret|shared)[_.-]?key|(?<![a-z])(?:pass|pwd?|psk))$/iu;
/** Nothing, a switch or a file. The path needs a second slash, because a password can start with one. */
const NO_PASSWORD = /^(?:|yes|no|true|false|on|off|none|~?\/[\w.-]+\/[\w./@%~-]*)$/iu;
const PASSWORD_IN_URL = /:\/\/[^\s/:@]+:[^\s/@]+@/u;

function isPassword(option: string): boolean {
  const [name = '', value = ''] = option.split(/=(.*)/su);
  // Samba also reads `user=NAME%PASSWORD`.
  if (/^user(?:name)?$/iu.test(name)) return /.%./u.test(value);
  return PASSWORD_NAME.test(name) && !NO_PASSWORD.test(value) && !option.startsWith('credentials=/');
}

export const PASSWORD_IN_MOUNT =
  'contains a password, and everybody who can read the configuration would see it: ' +
  'name a file in its options, such as credentials=PATH, and store that file with --allow-secret';

const excessOf = (unit: string): string | undefined =>
  unit.length > NAME_BYTES_MAX ? 'the path is too long for the name of a unit' : undefined;

export function omissionOfMount(mount: FstabLine): string | undefined {
  const { what, where, type, options } = mount;
  if (what === '') return 'no source';
  if (![what, where, type, ...options].every(isOneLine)) return 'a value has several lines';
  if (type === 'swap')
    return what.startsWith('/')
      ? excessOf(`${escapePath(what)}.swap`)
      : 'swap needs a device or a file as its source';
  if (!where.startsWith('/')) return 'not the path of a directory';
  if (NOT_MOUNTABLE.test(where)) return 'the system mounts it by itself';
  if (isCapturedFromSystem(mount))
    return 'it looks captured from the system, which mounts it by itself: remove relatime to deliver it';
  if (type === 'autofs') return 'the automounter mounts it: use the option x-systemd.automount instead';
  return excessOf(`${escapePath(where)}.mount`);
}

/** Returns why a mount is malformed, or undefined. A change without a type can belong to swap, whose key is no path. */
export function mistakeInMount({ action, key, value, spec }: DeltaItem): string | undefined {
  const { options, what, type } = new FstabLine(key, spec === undefined ? { value } : { value, spec });
  if (PASSWORD_IN_URL.test(what) || options.some(isPassword)) return PASSWORD_IN_MOUNT;
  if (!type.split(',').every((each) => FILE_SYSTEM.test(each)))
    return `type: expected a type of file system such as "nfs", but found ${JSON.stringify(type)}`;
  if (value === null) return undefined;
  if (type === 'swap')
    return what === '' || what.startsWith('/')
      ? undefined
      : `source: expected a device or a file such as "LABEL=swap", but found ${JSON.stringify(what)}`;
  return key.startsWith('/') || (action === 'Modify' && type === '')
    ? undefined
    : 'expected a mount point such as /home, or the type swap';
}

/** An entry must have both fields. A change of several scopes, such as a site, can leave the type to `mount`. */
export function missingInMount({ action, spec, value }: DeltaItem): string | undefined {
  const isWhole = Boolean(value) && spec !== undefined && 'fs_type' in spec && spec.fs_type !== '';
  return action === 'Add' && !isWhole
    ? 'needs a type and a source: write "value": "nas:/home" and "spec": {"fs_type": "nfs4"}'
    : undefined;
}
