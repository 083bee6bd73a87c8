import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-simulations': [
    'approvals',
    'cold-history',
    'contents',
    'properties',
    'quotas',
    'restore-journal',
    'snapshot',
  ],
};

export default packageConfig(import.meta.dirname, suites);
