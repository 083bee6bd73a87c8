import { packageConfig, type SuiteRules } from '../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-libraries': ['bootstrap', 'contributing', 'fuzz', 'prose', 'surface'],
  'system-slow': ['suites'],
};

export default packageConfig(import.meta.dirname, suites);
