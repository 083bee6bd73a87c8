import { packageConfig, type SuiteRules } from '../../vitest.base.ts';

/** Most tests of the server start several processes, so only the listed ones are quick. */
export const suites: SuiteRules = {
  quick: [
    'auth/{certificates,programs,without-provider}',
    'backup/{config-check,second-history}',
    'cli/{bundles,documented-commands,launcher}',
    'config/*',
    'intent/{older-members,one-request,one-validator}',
    'outcomes/*',
    'server/leader-loss',
    'server/alarms/{alarm-log,conditions,disk-usage,space-guard}',
    'server/fleet/!(refused-boots)',
    'server/queries/query-service',
    'server/raft/removal',
    'server/rpc/documented-limits',
    'server/services/{first-release,services}',
    'telemetry/{event-loop-delay,overview-metrics,span-queue}',
  ],
  images: ['images/*'],
  upgrade: ['upgrade/*'],
  'system-slow': [
    'backup/repairs',
    'cli/configuration-page',
    'console/demo',
    'deploy/procedures',
    'server/raft/reset-connections',
    'telemetry/provoked-alerts',
    'telemetry/reverted-site',
  ],
  'system-stored': ['stored/*'],
  'system-rollout': ['node/default-rollout'],
  'system-auth': ['auth/*', 'server/secrets/*'],
  'system-backup': ['{backup,rust-journal}/*', 'server/{data-protection,history}/*'],
  'system-boots': ['node/*', 'server/{boots,fleet,rollouts}/*'],
  'system-cli': ['{cli,dev,intent,replay}/*', 'server/effect/*'],
  'system-console': ['console/*'],
  'system-deploy': ['deploy/*'],
  'system-monitoring': ['{loki,telemetry}/*', 'server/alarms/*'],
  'system-members': ['**/*'],
};

export default packageConfig(import.meta.dirname, suites);
