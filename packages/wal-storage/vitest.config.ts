import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-libraries': ['kill'],
  'system-simulations': ['log-crash', 'snapshot-crash'],
};

export default packageConfig(import.meta.dirname, suites);
