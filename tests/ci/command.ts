/** `command.ts SUITE`: prepares a suite, and runs its command. It is a separate process so that task.ts can measure both. */
import { fail, run } from '../../scripts/lib/workspace.mjs';
import { SUITES } from './suites.ts';

const suite = SUITES[process.argv[2] ?? ''] ?? fail('usage: command.ts SUITE', 2);
process.exitCode = await run('bash', ['-uo', 'pipefail', '-c', suite.command()]);
