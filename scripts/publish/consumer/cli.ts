/** Tries journal-cli in the project CLI_PROJECT, which has nothing else, and in this project, which has the server too. */
import { equal, match } from 'node:assert/strict';
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

const alone = process.env['CLI_PROJECT'] ?? '';
const env = { ...process.env, XDG_CACHE_HOME: join(alone, 'cache') };
const run = (program: string, ...args: string[]): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, [program, ...args], { env, encoding: 'utf8' });

for (const name of ['@pact-journal/journal-server', '@aws-sdk'])
  equal(existsSync(join(alone, 'node_modules', name)), false, `journal-cli has installed ${name}`);
const command = join(alone, 'node_modules/.bin/pact-journal');
match(run(command, 'status').stdout, /^leader +member 1$/m);
match(run(command, 'boot', 'n1', '--vcluster', 'ml').stdout, /vm\.swappiness = 10/);
match(run(command, 'wal').stderr, /needs the server/);

// npm links one of these two as the command.
for (const file of ['journal-cli/dist/bin.js', 'journal-server/bin/pact-journal.js']) {
  const program = `node_modules/@pact-journal/${file}`;
  match(run(program, 'wal', '--help').stdout, /Usage: pact-journal wal/);
  match(run(program, 'status').stdout, /^leader +member 1$/m);
}
