/** Gets what the test needs from Debian's mirror. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { capture, command, fail } from '../../scripts/lib/workspace.mjs';
import { BASE_IMAGE, guideBlock } from './guide.ts';

export const CACHE = join(
  process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
  'pact-journal',
  'cluster',
);

/** Installs the packages that this machine lacks. */
export function installPackages(packages: readonly string[]): void {
  if (capture('apt-get', ['--version']).code !== 0)
    fail('the cluster test installs Debian packages: run it on Debian');
  const { code, stdout } = capture('dpkg-query', [
    '--show',
    '--showformat=${db:Status-Status}\n',
    ...packages,
  ]);
  if (code === 0 && /^(?:installed\n)+$/u.test(stdout)) return;
  console.log(`installing ${packages.join(', ')} ...`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  command('apt-get', ['update', '-qq'], { env });
  command('apt-get', ['install', '--yes', '-qq', '--no-install-recommends', ...packages], { env });
}

/** Returns the folder with the guide's Debian and some more packages, before it gets pact-node. */
export function baseImage(): string {
  return cachedImage(
    guideBlock(BASE_IMAGE).replace('--include=', '--include=nftables,ca-certificates,rsync,zsh,tcsh,fish,'),
  );
}

/** Returns the folder `image` that the script builds. It is built once, so do not change it. */
export function cachedImage(script: string): string {
  const image = join(CACHE, createHash('sha256').update(script).digest('hex').slice(0, 16));
  if (existsSync(image)) return image;
  console.log(`building the image in ${image} (once, takes about a minute) ...`);
  mkdirSync(CACHE, { recursive: true });
  const scratch = mkdtempSync(join(CACHE, 'build-'));
  // With a mount namespace, an interrupted build leaves no mount behind.
  command('unshare', ['--mount', 'bash', '-euc', script], { cwd: scratch });
  if (!existsSync(image)) renameSync(join(scratch, 'image'), image);
  rmSync(scratch, { recursive: true });
  return image;
}
