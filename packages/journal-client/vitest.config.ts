import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = { 'system-libraries': ['spool'] };

export default packageConfig(import.meta.dirname, suites);
