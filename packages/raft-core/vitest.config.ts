import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-slow': ['sim/mutants'],
  'system-simulations': [
    'core/determinism',
    'runtime/{handshake,readme}',
    'runtime/peers/{flow-control,partitions}',
    'sim/!(one-seed)',
  ],
};

export default packageConfig(import.meta.dirname, suites);
