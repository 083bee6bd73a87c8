/** `command.ts SUITE`: prepares a suite, and runs its command. It is a separate process so that task.ts can measure both. */
import { dirname } from 'node:path';
import { fail, run, workspaceEnv } from '../../scripts/lib/workspace.mjs';
import { SUITES } from './suites.ts';

const suite = SUITES[process.argv[2] ?? ''] ?? fail('usage: command.ts SUITE', 2);
// The `node` in node_modules/.bin is a shell script, which would not pass a signal on to a server.
const env = workspaceEnv();
env['PATH'] = `${dirname(process.execPath)}:${env['PATH']}`;
process.exitCode = await run('bash', ['-uo', 'pipefail', '-c', suite.command()], { env });
