/** The paths that a declared file can have. */
import { utf8Exceeds } from '../canonical.ts';
import type { FileSpec } from '../types.ts';
import { isOneLine } from './text.ts';

/** Limits of Linux, without the zero byte at the end. */
export const NAME_BYTES_MAX = 255;
const PATH_BYTES_MAX = 4095;

/** Folders of every system, and of generated files. */
const FOLDERS = new RegExp(
  `^/(?:${[
    'bin|boot|dev|etc|home|lib|lib32|lib64|media|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr|var',
    'usr/(?:bin|sbin|lib|lib64|share|local)',
    'var/(?:lib|log|cache|spool|tmp)',
    String.raw`etc/(?:pact|sysctl\.d|NetworkManager(?:/system-connections)?)`,
    String.raw`etc/systemd(?:/(?:network|system-preset|system(?:/[^/]+\.(?:wants|requires))?))?`,
  ].join('|')})$`,
  'u',
);

export const isSystemFolder = (path: string): boolean => FOLDERS.test(path);

/** Files that the translation of other configuration creates. */
const GENERATED =
  /^\/etc\/(?:pact\/(?:version|(?:generated|left-out|owners|delivered|actions)(?:-node)?)|sysctl\.d\/(?:90|zz)-pact\.conf|systemd\/(?:system-preset\/00-pact\.preset|system\/pact-(?:owners(?:-late)?|absent)\.service|network\/(?:05|zz)-pact-.*)|NetworkManager\/system-connections\/pact-.*)$/u;

/** Returns why an archive cannot contain a file with this path, or undefined. One wrong path would make `tar` fail. */
export function problemOfPath(path: string): string | undefined {
  const [first, ...names] = path.split('/');
  const isPlain = names.every((name) => name !== '' && name !== '.' && name !== '..');
  if (first !== '' || names.length === 0 || !isPlain || !isOneLine(path)) return 'not the path of a file';
  const isTooLong = names.some((name) => utf8Exceeds(name, NAME_BYTES_MAX));
  if (isTooLong || utf8Exceeds(path, PATH_BYTES_MAX)) return 'the path is too long for Linux';
  return FOLDERS.test(path) ? 'this path is a directory of the system' : undefined;
}

/** Returns why a path cannot be declared, or undefined. */
export function problemOfDeclaredPath(path: string): string | undefined {
  return problemOfPath(path) ?? (GENERATED.test(path) ? 'the journal itself creates this file' : undefined);
}

const HOSTNAME_PATH = '/etc/hostname';

/** Returns why no node gets this path with these attributes, or undefined. */
export function omissionOfPath(path: string, { edit, type }: FileSpec): string | undefined {
  if (edit === 'attributes' && isSystemFolder(path)) return undefined;
  return type === 'absent' && path === HOSTNAME_PATH
    ? 'every node needs this file'
    : problemOfDeclaredPath(path);
}
