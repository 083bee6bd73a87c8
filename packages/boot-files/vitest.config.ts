import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-boots': ['archive', 'cloud-init', 'fstab-generator', 'network-programs', 'owners'],
  'system-simulations': ['kept', 'rollbacks', 'template-limits'],
};

export default packageConfig(import.meta.dirname, suites);
