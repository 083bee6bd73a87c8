/**
 * Keeps mutants away from this machine. A mutant of the code that confines paths can write anywhere, so bubblewrap makes
 * all file systems read-only, and hides the network and the other processes. A copy takes the place of the checkout.
 */
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, command, fail, root, run, workspaceEnv } from '../lib/workspace.mjs';

/** Copies the working tree with its uncommitted changes, but without ignored files. */
function copyCheckout(copy: string): void {
  const files = command('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard']).split('\0');
  for (const file of files.filter((each) => each !== '' && existsSync(join(root, each))))
    cpSync(join(root, file), join(copy, file), { verbatimSymlinks: true });
}

/** Returns the exit status of the program. Only its changes in the directory `results` last. */
export async function runInSandbox(
  program: readonly string[],
  results: string,
  variables: NodeJS.ProcessEnv,
): Promise<number> {
  if (capture('bwrap', ['--version']).code !== 0) fail('bwrap was not found: install the package bubblewrap');
  const copy = mkdtempSync(join(tmpdir(), 'pact-mutation-'));
  process.once('exit', () => rmSync(copy, { recursive: true, force: true }));
  // Ctrl-C also ends the sandbox, and this process must then remove the copy.
  process.once('SIGINT', () => undefined);
  copyCheckout(copy);
  const modules = globSync(['{.,tests}/node_modules', '{apps,packages}/*/node_modules'], { cwd: root });
  const viteCaches = ['.vite', '.vite-temp'].map((name) => join(root, 'node_modules', name));
  for (const directory of viteCaches) mkdirSync(directory, { recursive: true });
  const options = [
    ...['--unshare-net', '--unshare-pid', '--unshare-ipc', '--unshare-uts', '--die-with-parent'],
    ...['--ro-bind', '/', '/', '--dev', '/dev', '--proc', '/proc', '--ro-bind', '/proc/sys', '/proc/sys'],
    ...['--tmpfs', '/run', '--perms', '1777', '--tmpfs', '/tmp', '--bind', copy, root],
    ...modules.flatMap((path) => ['--ro-bind', join(root, path), join(root, path)]),
    ...viteCaches.flatMap((directory) => ['--tmpfs', directory]),
    ...['--bind', results, results, '--chdir', root],
  ];
  const env = workspaceEnv({
    ...variables,
    TMPDIR: '/tmp',
    // vitest writes a token there at its first start.
    XDG_DATA_HOME: '/tmp',
    // Each new process would otherwise compile the sources and parse these certificates.
    NODE_COMPILE_CACHE: '/tmp/compiled',
    NODE_EXTRA_CA_CERTS: undefined,
  });
  return run('bwrap', [...options, ...program], { env });
}
