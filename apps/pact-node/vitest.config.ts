import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-auth': ['clock'],
  'system-boots': ['connections', 'needrestart'],
  'system-simulations': ['engine/{engine,shared}'],
};

export default packageConfig(import.meta.dirname, suites);
