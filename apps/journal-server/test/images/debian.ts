import { execFileSync } from 'node:child_process';
import { cachedImage, SMALL_DEBIAN } from '../../../../scripts/cluster/debian.ts';
import type { Image } from '../node/image.ts';

/** Returns the folder of a Debian. `PACT_TEST_DEBIAN` names one of another release. */
export const debianWith = (...packages: readonly string[]): string =>
  process.env['PACT_TEST_DEBIAN'] ??
  cachedImage(SMALL_DEBIAN.replace('--include=', `--include=${[...packages, ''].join()}`));

const small = debianWith();

/** Fills an image with Debian. No test changes /usr, so its files are shared. */
export function installDebian({ root }: Image, debian = small): void {
  const script =
    'for each in "$0"/*; do case $each in */usr) cp -al "$each" "$1" 2>/dev/null || cp -a "$each" "$1" ;; *) cp -a "$each" "$1" ;; esac; done';
  execFileSync('sh', [
    '-ec',
    `${script}; chmod 755 "$1"; rm -f "$1/etc/apt/sources.list" "$1"/etc/apt/sources.list.d/*`,
    debian,
    root,
  ]);
}

export const inside = ({ root }: Image, script: string): string =>
  execFileSync('chroot', [root, 'sh', '-c', `(${script}) 2>&1 || :`], { encoding: 'utf8' }).trim();
