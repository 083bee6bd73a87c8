/** Reads the files that decide about logins, sudo and lookups. A file server can hang, so this process never follows a path to one. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { listFolder, readText, unescapeOctal } from '@pact-journal/host-capture/internal/readers';
import { cached } from '../scene.ts';
import { bestEffort, readLines, statOf, targetOf } from '../system/files.ts';

/** A folder stands for the files in it. */
export const ACCESS_PATHS = [
  ...'passwd group shadow nsswitch.conf hosts resolv.conf nologin hosts.allow hosts.deny'.split(' '),
  ...['pam.d', 'security', 'security/limits.d', 'sudoers', 'sudoers.d', 'profile', 'profile.d'],
  ...['ssh', 'ssh/sshd_config.d', 'ssh/authorized_keys', 'ssh/pact-keys'],
].map((name) => `/etc/${name}`);

const DISK = /^(?:ext\d|xfs|btrfs|zfs|f2fs|overlay|squashfs|erofs)$/u;
const LINKS_MAX = 40;

function placeOf(point: string, type: string): 'disk' | 'memory' | 'other' {
  if (point === '/' || DISK.test(type)) return 'disk';
  return type === 'tmpfs' || type === 'ramfs' ? 'memory' : 'other';
}

export const mountPoints = (place: ReturnType<typeof placeOf>): readonly string[] =>
  readLines('/proc/self/mounts').flatMap((line) => {
    const [, point = '', type = ''] = line.split(' ');
    return placeOf(point, type) === place ? unescapeOctal(point) : [];
  });

/** Returns true if the path leads into none of the mounts. It touches nothing in them. */
export function avoids(points: readonly string[], path: string): boolean {
  const names = path.split('/');
  for (let [at, links] = ['/', 0]; names.length > 0;) {
    const next = resolve(at, names.shift() ?? '');
    if (points.includes(next) || links > LINKS_MAX) return false;
    const target = bestEffort(() => targetOf(next));
    if (target === undefined) at = next;
    else {
      [at, links] = [target.startsWith('/') ? '/' : at, links + 1];
      names.unshift(...target.split('/'));
    }
  }
  return true;
}

/** The argument is one look at the node. */
const remotePoints = cached((_: object) => mountPoints('other'));

const isLocal = (look: object, path: string): boolean => avoids(remotePoints(look), path);

/** Returns false for a path on a file server. */
export const isMissing = (look: object, path: string): boolean => isLocal(look, path) && !existsSync(path);

export const readLocal = (look: object, path: string): string | undefined =>
  isLocal(look, path) ? readText(path) : undefined;

/** Returns a path, and the files in it if it is a folder. */
export const withItsFiles = (look: object, path: string): readonly string[] =>
  isLocal(look, path) ? [path, ...listFolder(path).map((name) => `${path}/${name}`)] : [];

export const accessStamp = cached((look: object): string =>
  [...ACCESS_PATHS, '/run/nologin', '/usr/bin/sudo']
    .flatMap((path) => withItsFiles(look, path))
    .map((path) => remotePoints(look).includes(path) || statOf(path)?.ctimeMs)
    .join(),
);
