import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-libraries': ['floods', 'workers'],
  'system-slow': ['through-workers'],
};

export default packageConfig(import.meta.dirname, suites);
