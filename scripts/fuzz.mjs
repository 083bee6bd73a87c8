/** `node scripts/fuzz.mjs SEED PATH FILE -t TEST`: repeats the input with which a property test failed. */
import { ensureInstalled, fail, run, scriptArgs, workspaceEnv } from './lib/workspace.mjs';

const [seed = '', path = '', ...tests] = scriptArgs();
if (!/^-?\d+$/.test(seed) || !/^\d+(:\d+)*$/.test(path) || tests.length === 0)
  fail(
    'usage: node scripts/fuzz.mjs SEED PATH FILE -t TEST, with the seed and the path that the failed test printed',
    2,
  );

await ensureInstalled();
const env = workspaceEnv({ PACT_FUZZ_INPUT: JSON.stringify({ seed: Number(seed), path }) });
process.exitCode = await run('vitest', ['run', ...tests], { env });
