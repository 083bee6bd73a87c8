import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-cli': ['ansible-inventory', 'jinja-oracle', 'nodeset'],
  'system-slow': ['random-sites'],
};

export default packageConfig(import.meta.dirname, suites);
