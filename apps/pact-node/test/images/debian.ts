import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, onTestFinished } from 'vitest';
import { debianWith, RPM_SETTINGS } from '../../../../tests/cluster/systems.ts';
import type { Image } from '../../../../tests/system/node/image.ts';

export { debianWith };

const small = debianWith();

const templates = mkdtempSync(join(tmpdir(), 'pact-templates-'));
afterAll(() => rmSync(templates, { recursive: true }));

/** These directories have most of Debian's files. No test may change them, because each image only borrows them. */
const BULK = ['usr/share', 'usr/lib/*-linux-gnu', 'etc/ssl'];
/** Programs replace the files in these directories instead of writing to them, so hard links are enough. */
const LINKED = ['usr', 'var/lib/dpkg/info'];
/** The tests bring their own repositories, and their packages have no questions for debconf. */
const UNUSED = [
  'var/log/apt/history.log',
  'etc/apt/sources.list',
  'etc/apt/sources.list.d/*',
  'etc/apt/apt.conf.d/70debconf',
];

/** Splits a copy of Debian into the parts that an image copies, links and borrows. */
function buildTemplate(debian: string, template: string): void {
  const script = `mkdir -p "$1/copied"; cd "$1/copied"
    for each in "$0"/*; do case $each in */usr) cp -al "$each" . 2>/dev/null || cp -a "$each" . ;; *) cp -a "$each" . ;; esac; done
    rm -f ${UNUSED.join(' ')}
    move() { to=$1; shift; for each; do mkdir -p "$(dirname "$to/$each")"; [ ! -e "$each" ] || mv "$each" "$to/$each"; done; }
    move ../borrowed ${BULK.join(' ')}; move ../linked ${LINKED.join(' ')}`;
  execFileSync('sh', ['-ec', `umask 022; ${script}`, debian, template]);
}

/** Fills an image with Debian until the end of the test. */
export function installDebian(image: Image, debian = small): void {
  const template = join(templates, basename(debian));
  if (!existsSync(template)) buildTemplate(debian, template);
  execFileSync('sh', ['-ec', 'cp -al linked/. "$0"; cp -a copied/. "$0"', image.root], { cwd: template });
  const borrowed = join(template, 'borrowed');
  const paths = globSync(BULK, { cwd: borrowed });
  for (const path of paths) renameSync(join(borrowed, path), image.at(path));
  onTestFinished(async () => {
    await image.stop();
    for (const path of paths) renameSync(image.at(path), join(borrowed, path));
  });
}

export const inside = ({ root }: Pick<Image, 'root'>, script: string): string =>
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
