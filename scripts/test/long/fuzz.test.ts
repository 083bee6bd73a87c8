import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, it } from 'vitest';

const script = fileURLToPath(new URL('../../fuzz.mjs', import.meta.url));
const plantedFault = fc.property(fc.integer(), (value) => value < 1000);

it('`node scripts/fuzz.mjs` repeats the input with which a test failed', () => {
  // `node scripts/fuzz.mjs` runs this same test.
  if (process.env['PACT_FUZZ_INPUT'] !== undefined) fc.assert(plantedFault);

  const { seed, counterexamplePath } = fc.check(plantedFault);
  const args = [script, String(seed), String(counterexamplePath), 'scripts/test/long/fuzz.test.ts'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stderr).toContain('Property failed after 1 tests');
  expect(stderr).toContain('Counterexample: [1000]');
  expect(status).toBe(1);
});
