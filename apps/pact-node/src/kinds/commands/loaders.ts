/** The folders whose files take effect only when a program has read them. */
import { existsSync } from 'node:fs';
import { statOf } from '../../system/files.ts';
import { hasProgram } from '../../system/programs.ts';

/** Returns the command after a change of this path, or undefined if there is nothing to do. */
type Loader = (path: string) => readonly string[] | undefined;

const SYSTEMD = '/(?:etc|run|(?:usr/(?:local/)?)?lib)';
export const TMPFILES = new RegExp(String.raw`^${SYSTEMD}/tmpfiles\.d/[^/]*\.conf$`, 'u');
export const MODULES = new RegExp(String.raw`^${SYSTEMD}/modules-load\.d/[^/]*\.conf$|^/etc/modules$`, 'u');

const LOADERS: readonly (readonly [RegExp, Loader])[] = [
  [TMPFILES, (path) => (existsSync(path) ? ['systemd-tmpfiles', '--create', path] : undefined)],
  [
    new RegExp(String.raw`^${SYSTEMD}/udev/rules\.d(?:/|$)`, 'u'),
    () =>
      existsSync('/run/udev/control')
        ? ['sh', '-ec', 'udevadm control --reload; udevadm trigger; udevadm settle']
        : undefined,
  ],
  [/^\/etc\/ld\.so\.conf(?:$|\.d(?:\/|$))/u, () => ['ldconfig']],
  [
    /^\/usr\/local\/share\/ca-certificates(?:\/|$)|^\/etc\/ca-certificates\.conf$/u,
    // Without --fresh, the links to a removed certificate stay. A site can declare the paths of both families of Linux.
    (path) =>
      hasProgram('update-ca-trust')
        ? undefined
        : ['update-ca-certificates', ...(statOf(path)?.isFile() === true ? [] : ['--fresh'])],
  ],
  [
    /^\/(?:etc\/pki\/ca-trust\/|usr\/share\/pki\/ca-trust-)source\//u,
    () => (hasProgram('update-ca-certificates') ? undefined : ['update-ca-trust']),
  ],
];

export const loaderOf = (path: string): Loader | undefined =>
  LOADERS.find(([pattern]) => pattern.test(path))?.[1];
