/** The machines on which CI tries the project as a user would. Each is a Debian image, and a home directory with a clone. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { command, quoted } from '../../scripts/lib/workspace.mjs';
import { inRun, setting } from './run-directory.ts';

export const CHECKOUT = '/home/user/pact-journal';

/** Returns a home directory with a clone of the commit under test. The first call with this name creates it. */
export function home(name: string): string {
  const directory = inRun('homes', name);
  if (existsSync(directory)) return directory;
  const clone = join(directory, 'pact-journal');
  mkdirSync(directory, { recursive: true });
  // This checkout can borrow its objects from another one, which the machine does not see.
  command('git', ['clone', '--quiet', '--no-hardlinks', '--dissociate', '.', clone]);
  command('git', ['-C', clone, 'reset', '--quiet', '--hard', setting('COMMIT')]);
  // The user gets only this host's source of packages, and none of its build settings.
  const npmrc = join(homedir(), '.npmrc');
  const lines = existsSync(npmrc) ? readFileSync(npmrc, 'utf8').split('\n') : [];
  writeFileSync(join(directory, '.npmrc'), lines.filter((line) => /registry|_auth/u.test(line)).join('\n'));
  command('chown', ['-R', '1000:1000', directory]);
  return directory;
}

/** Returns a machine in the form that .ci/machine.sh expects, as a word for the shell. */
export function machine(image: string, homeDirectory: string): string {
  const directory = mkdtempSync(inRun('machine-'));
  symlinkSync(image, join(directory, 'root'));
  symlinkSync(homeDirectory, join(directory, 'home'));
  return quoted(directory);
}

/** Returns the shell command that runs `script` in the user's clone. `options` are for systemd-nspawn. */
export function asUser(where: string, script: string, options: readonly string[] = []): string {
  return `. .ci/machine.sh && machine_options=(${options.map(quoted).join(' ')}) &&
    machine_run ${where} bash -c ${quoted(`cd ${CHECKOUT} && ${script}`)}`;
}

/**
 * Returns the shell command that runs `script` in a new network namespace, so that suites do not take each other's
 * ports. It has loopback and one other address, but no route to any other host.
 */
export function offline(script: string): string {
  const network = `ip link set lo up && ip link add eth0 up type veth peer name peer0 && ip link set peer0 up &&
    ip address add 198.18.0.1/32 dev eth0`;
  return `unshare --net bash -c ${quoted(`${network} && ${script}`)}`;
}

/** Returns a copy of an image for a script that changes it, as a word for the shell. */
export function copyOf(image: string, name: string): string {
  command('cp', ['-a', '--one-file-system', image, inRun(name)]);
  return quoted(inRun(name));
}
