import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = { 'system-libraries': ['journal-replica', 'kv', 'postgres', 'sqlite'] };

export default packageConfig(import.meta.dirname, suites);
