/** What each release stores for the fixtures in `releases`. Changing it makes the recorded ones useless. */
import type { Scope } from '@pact-journal/journal-state';
import { aCommit, anEntry } from '@pact-journal/journal-state/testing';

/** A request whose answer was lost. */
export const JOB = { entry: aCommit({ VCluster: 'jobs' }, { kernel: { a: '1' } }), requestId: 'job-1' };

export const SPOOLED = anEntry({ entry_type: 'DriftDetected', scope: { Node: 'n1' }, policy_ref: 'spooled' });

/** The configuration of these scopes is recorded. No TTL changes it. */
export const SCOPES: readonly Scope[] = [
  'Global',
  { VCluster: 'ml' },
  { VCluster: 'guarded' },
  { Node: 'n1' },
];

/** Programs can store keys in any spelling, and the command line of the first release did so too. */
export const UNUSUAL = aCommit(
  { VCluster: 'ml' },
  {
    services: { sshd: { key: 'sshd', value: 'enabled' } },
    kernel: { 'vm/swappiness': { key: 'vm/swappiness', value: '60' } },
    files: { '/etc//motd': { key: '/etc//motd', value: `sha256:${'0'.repeat(64)}`, spec: { mode: 0o644 } } },
    mounts: {
      '/home/': {
        key: '/home/',
        value: 'nas:/home',
        spec: { fs_type: 'nfs4', options: 'hard', read_only: false, source: 'nas:/home' },
      },
    },
  },
);

/**
 * Each release has run only the commands that it had. Only the first one has accepted, and stored, a node with the name `c[1-2]`
 * and a mount without a type.
 */
export const LATER_COMMANDS = [
  'set files /etc/issue --content welcome --global',
  'set kernel b 2 --node n[1-3] --create',
  'group set rack1 n[1-2]',
  'set kernel d 4 --group rack1',
  'set network eth0 ip=10.0.0.[1-3]/24 --node n[1-3]',
  'node assign r[1-3] rolled --create',
];

export const STRICT_ROLLOUTS = {
  aborted: 'set kernel e 5 --vcluster rolled --rollout 1,100%',
  open: 'set kernel e 6 --vcluster rolled --rollout 1,100%',
};
