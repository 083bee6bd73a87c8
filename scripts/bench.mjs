/** `pnpm bench NAME [--json] [...]`: runs a benchmark by name. */
import { command, ensureInstalled, runSource, scriptArgs } from './lib/workspace.mjs';

/** These measure the program as it is shipped. */
const OF_THE_BUILD = [
  'alternatives',
  'changes',
  'crowd',
  'idle',
  'learner',
  'node',
  'power-cut',
  'records',
  'startup',
  'updates',
  'waiting',
  'years',
];

await ensureInstalled();
if (OF_THE_BUILD.includes(scriptArgs()[0])) {
  process.stderr.write('building the server ...\n');
  command('turbo', ['run', 'build', '--filter=@pact-journal/journal-server']);
}
const extra = process.env.PACT_BENCH_NODE_FLAGS?.split(' ') ?? [];
runSource('apps/bench/src/main.ts', { nodeArgs: ['--expose-gc', ...extra] });
