/** Gives a test with containers its own folder, network, mounts and processes. So several can run on one machine. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { command, fail, pinnedNode, run, scriptArgs, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { ROOT_TOOLS } from '../support/debian-root.ts';
import { removeCgroups } from './cgroups.ts';
import { installPackages } from './debian.ts';

const HOST_PACKAGES = [...ROOT_TOOLS, 'iproute2', 'systemd-container'];
/** When the first process of these namespaces ends, the kernel ends all others, and removes their mounts and networks. */
export const OWN_PROCESSES: readonly string[] = [
  '--mount',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
];
/** A directory that only the sandbox sees, and that all of its users can enter. */
export const EXPORTS = '/run/pact-test-exports';
const NAMESPACES = ['--net', ...OWN_PROCESSES];

/** Installs Debian packages, and returns a folder that lasts as long as this process. */
export function createSandbox(prefix: string, packages: readonly string[] = []): string {
  if (process.getuid?.() !== 0) fail('this test starts containers, so it needs root: run it with sudo');
  process.umask(0o022);
  installPackages([...HOST_PACKAGES, ...packages]);
  const directory = mkdtempSync(join(tmpdir(), prefix));
  process.on('exit', () => {
    removeCgroups(directory);
    rmSync(directory, { recursive: true });
  });
  // Ctrl-C also reaches the test, and this process cleans up after it.
  process.on('SIGINT', () => undefined);
  return directory;
}

/** Runs a script with the arguments of this process, and returns its exit status. */
export function runInSandbox(script: string, directory: string): Promise<number> {
  return run('unshare', [...NAMESPACES, pinnedNode(), ...sourceArgs(script, directory, ...scriptArgs())]);
}

/** Starts a script with a channel for messages. */
export function startInSandbox(script: string, directory: string, args: readonly string[]): ChildProcess {
  return spawn('unshare', [...NAMESPACES, pinnedNode(), ...sourceArgs(script, directory, ...args)], {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  });
}

/** The script of `runInSandbox` or `startInSandbox` calls this first. */
export function enterSandbox(): { readonly directory: string; readonly args: string[] } {
  const [directory, ...args] = scriptArgs();
  if (directory === undefined || process.pid !== 1)
    return fail('this would change the network: run pnpm test:long cluster or pnpm test:long undo', 2);
  // The first process of a namespace ignores signals that it does not handle.
  process.on('SIGINT', () => process.exit(130));
  process.on('SIGTERM', () => process.exit(143));
  // Names of containers and networks must not meet those of this machine.
  for (const folder of ['/run/netns', '/run/systemd/nspawn', EXPORTS]) {
    mkdirSync(folder, { recursive: true });
    command('mount', ['-t', 'tmpfs', 'tmpfs', folder]);
  }
  return { directory, args };
}
