import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  'system-cli': [
    '{cluster,effect,emergency,endpoints,export,fields-at-boot,files,forms,import,import-sequences}',
    '{load-site,names,new-names,promote,queries,questions,quick,several-nodes,site,site-words}',
    '{storm,terminal}',
  ],
};

export default packageConfig(import.meta.dirname, suites);
