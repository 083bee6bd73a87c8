/** Vitest loads this file before each test file. It seeds the property tests, or gives them the input of `node scripts/fuzz.mjs`. */
import fc from 'fast-check';

const { PACT_FUZZ_INPUT: input, PACT_SEED: seed = '1' } = process.env;
fc.configureGlobal(
  input === undefined
    ? { seed: Number(seed) }
    : { ...(JSON.parse(input) as { readonly seed: number; readonly path: string }), endOnFailure: true },
);
