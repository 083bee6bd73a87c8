/** The programs that put a changed file into effect. */
import { LOADED_PATHS } from '@pact-journal/boot-files/internal/translation';
import { exists, statOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';

/** Returns the command after a change of this path, or undefined if there is nothing to do. */
type Loader = (host: Host, path: string) => readonly string[] | undefined;

const LOADERS: readonly (readonly [RegExp, Loader])[] = [
  [
    LOADED_PATHS.tmpfiles,
    ({ root }, path) => (exists(root + path) ? ['systemd-tmpfiles', '--create', path] : undefined),
  ],
  [
    LOADED_PATHS.udev,
    ({ root }) =>
      exists(`${root}/run/udev/control`)
        ? ['sh', '-ec', 'udevadm control --reload; udevadm trigger; udevadm settle']
        : undefined,
  ],
  [LOADED_PATHS.libraries, () => ['ldconfig']],
  [
    LOADED_PATHS.debianAuthorities,
    // Without --fresh, the links to a removed certificate stay. A site can declare the paths of both families of Linux.
    (host, path) =>
      host.programs.has('update-ca-trust')
        ? undefined
        : ['update-ca-certificates', ...(statOf(host.root + path)?.isFile() === true ? [] : ['--fresh'])],
  ],
  [
    LOADED_PATHS.rpmAuthorities,
    (host) => (host.programs.has('update-ca-certificates') ? undefined : ['update-ca-trust']),
  ],
];

export const loaderOf = (path: string): Loader | undefined =>
  LOADERS.find(([pattern]) => pattern.test(path))?.[1];
