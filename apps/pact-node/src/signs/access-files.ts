/** Reads the files that decide about logins, sudo and lookups. A file server can hang, so this process never follows a path to one. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { listFolder, readText, unescapeOctal } from '@pact-journal/host-capture/internal/readers';
import { cached } from '../scene.ts';
import { bestEffort, readLines, statOfTarget, targetOf } from '../system/files.ts';
import type { Look } from './sign.ts';

/** A folder stands for the files in it. */
const ACCESS_PATHS = [
  ...'passwd group shadow nsswitch.conf hosts resolv.conf nologin hosts.allow hosts.deny'.split(' '),
  ...[
    'pam.d',
    'security',
    'security/access.d',
    'security/limits.d',
    'sudoers',
    'sudoers.d',
    'profile',
    'profile.d',
  ],
  ...['ssh', 'ssh/sshd_config.d', 'ssh/authorized_keys', 'ssh/pact-keys'],
].map((name) => `/etc/${name}`);

const DISK = /^(?:ext\d|xfs|btrfs|zfs|f2fs|overlay|squashfs|erofs)$/u;
const LINKS_MAX = 40;

function placeOf(point: string, type: string): 'disk' | 'memory' | 'other' {
  if (point === '/' || DISK.test(type)) return 'disk';
  return type === 'tmpfs' || type === 'ramfs' ? 'memory' : 'other';
}

export const mountPoints = ({ host }: Look, place: ReturnType<typeof placeOf>): readonly string[] =>
  readLines(`${host.root}/proc/self/mounts`).flatMap((line) => {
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

const remotePoints = cached((look: Look) =>
  mountPoints(look, 'other').map((point) => look.host.root + point),
);

export const isLocal = (look: Look, path: string): boolean =>
  avoids(remotePoints(look), look.host.root + path);

/** Returns false for a path on a file server. */
export const isMissing = (look: Look, path: string): boolean =>
  isLocal(look, path) && !existsSync(look.host.root + path);

export const readLocal = (look: Look, path: string): string | undefined =>
  isLocal(look, path) ? readText(look.host.root + path) : undefined;

/** Returns a path, and the files in it if it is a folder. */
export const withItsFiles = (look: Look, path: string): readonly string[] =>
  isLocal(look, path) ? [path, ...listFolder(look.host.root + path).map((name) => `${path}/${name}`)] : [];

/** Follows links, such as those from /etc/pam.d to the files of authselect. */
export const accessStamp = cached((look: Look): string =>
  [...ACCESS_PATHS, '/run/nologin', '/usr/bin/sudo']
    .flatMap((path) => withItsFiles(look, path))
    .map((path) => isLocal(look, path) && bestEffort(() => statOfTarget(look.host.root + path))?.ctimeMs)
    .join(),
);
