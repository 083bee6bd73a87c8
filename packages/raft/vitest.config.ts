import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** All other tests are quick. */
export const suites: SuiteRules = {
  upgrade: ['upgrade/*'],
  'system-libraries': [
    '{any-proposal,backups,coordination,core-readme,damaged-files,data-loss,deployments,equal-members}',
    '{fenced-writes,lasting,readme,replicas,scaling,second-group,shared-entries,start-raft}',
  ],
};

export default packageConfig(import.meta.dirname, suites);
