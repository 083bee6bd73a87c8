import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { debianWith, RPM_SETTINGS } from '../../../../tests/cluster/systems.ts';
import type { Image } from '../node/image.ts';

export { debianWith };

const small = debianWith();

/** Fills an image with Debian. No test changes /usr, so its files are shared. */
export function installDebian({ root }: Image, debian = small): void {
  const script =
    'for each in "$0"/*; do case $each in */usr) cp -al "$each" "$1" 2>/dev/null || cp -a "$each" "$1" ;; *) cp -a "$each" "$1" ;; esac; done';
  execFileSync('sh', [
    '-ec',
    `${script}; chmod 755 "$1"; rm -f "$1/var/log/apt/history.log" "$1/etc/apt/sources.list" "$1"/etc/apt/sources.list.d/*`,
    debian,
    root,
  ]);
}

export const inside = ({ root }: Image, script: string): string =>
  execFileSync('chroot', [root, 'sh', '-c', `(${script}) 2>&1 || :`], { encoding: 'utf8' }).trim();

/** Puts these programs of a Debian first in the PATH, until the result is called. They see the temporary files of this machine. */
export function borrowPrograms(debian: string, ...programs: readonly string[]): () => void {
  const [folder, path = ''] = [mkdtempSync(join(tmpdir(), 'pact-programs-')), process.env['PATH']];
  const script = `#!/bin/sh -e
    [ -n "$IS_APART" ] || IS_APART=1 exec unshare --mount "$0" "$@"
    cd '${debian}'
    for each in run root tmp var/log; do mount -t tmpfs tmpfs $each; done
    for each in /dev /proc '${tmpdir()}'; do mkdir -p ".$each"; mount --rbind "$each" ".$each"; done
    echo '${RPM_SETTINGS}' >root/.rpmmacros
    HOME=/root PATH=/usr/sbin:/usr/bin exec chroot . "\${0##*/}" "$@"`;
  for (const program of programs) writeFileSync(join(folder, program), script, { mode: 0o755 });
  process.env['PATH'] = `${folder}:${path}`;
  return () => {
    process.env['PATH'] = path;
    rmSync(folder, { recursive: true });
  };
}
