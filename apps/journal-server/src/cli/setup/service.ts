/** The packaged service on the machine of a member. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { CliError, isRecord } from '@pact-journal/journal-cli/internal/commands';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { SERVICE } from './places.ts';

const run = promisify(execFile);
const SLOW_START_MS = 60_000;

/** Returns the id of a group. `group` can be an id too. */
export async function groupIdOf(group: string): Promise<number> {
  if (/^\d{1,9}$/u.test(group)) return Number(group);
  const { stdout } = await run('getent', ['group', '--', group]).catch(() => ({ stdout: '' }));
  const id = stdout.split(':')[2];
  if (id !== undefined) return Number(id);
  const advice = 'install the package first, or pass the group of the server with --group';
  throw new CliError('usage', `this machine has no group ${JSON.stringify(group)}: ${advice}`);
}

/** Enables the service, and resolves when it runs. It does not wait for the other members of a new cluster. */
export async function startService(verb: 'start' | 'restart', warn: (text: string) => void): Promise<void> {
  const advice = `a member that joins must reach an address in cluster.join: see "journalctl --unit ${SERVICE}"`;
  const slow = setTimeout(() => warn(`the service is still starting, and ${advice}`), SLOW_START_MS);
  try {
    await run('systemctl', ['enable', SERVICE]);
    await run('systemctl', [verb, SERVICE]);
  } catch (error) {
    const said = isRecord(error) && typeof error['stderr'] === 'string' ? error['stderr'].trim() : '';
    const reason = (said === '' ? reasonOf(error) : said).replaceAll('\n', ' ');
    throw new CliError(
      'failed',
      `the files are installed, but the service has not started (${reason}): see "journalctl --unit ${SERVICE}"`,
      { cause: error },
    );
  } finally {
    clearTimeout(slow);
  }
}
