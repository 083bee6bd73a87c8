import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = { 'system-auth': ['node-certificate'] };

export default packageConfig(import.meta.dirname, suites);
