/** Harmful changes that people have reported in public, adapted to the campaign's site. Append new ones, so that the numbers stay. */
import assert from 'node:assert/strict';
import type { NodeName } from './nodes.ts';
import { appended, declared, edited, SITE_FILE, type Change, type ManualChange, type Site } from './site.ts';
import { EPILOG, PARTITIONS, SLURM_CONF } from './slurm-files.ts';

type Edit = (site: Site) => Site;

const slurm =
  (lines: string): Edit =>
  (site) =>
    appended(site, SLURM_CONF, lines);
const file =
  (node: NodeName, path: string, fields: object): Edit =>
  (site) =>
    declared(site, 'files', path, fields, node);
const both =
  (first: Edit, second: Edit): Edit =>
  (site) =>
    second(first(site));

const CLOSED_CONTROLLER = `flush ruleset
table inet site {
  chain input {
    type filter hook input priority 0; policy drop
    iif lo accept
    ct state established,related accept
    tcp dport 22 accept
  }
}
`;

/** What goes wrong, its report, and the change. If a node refuses even its plain commit, a manual change shows the harm. */
export const REPORTED: readonly (readonly [string, string, Edit, ManualChange?])[] = [
  [
    'users cannot reach their batch scripts in the spool directory',
    'https://github.com/galaxyproject/ansible-slurm/issues/37',
    file('cpu001', '/var/spool/slurmd', { directory: true, mode: '0700', owner: 'slurm:slurm' }),
  ],
  [
    'the controller cannot write to its new state directory',
    'https://github.com/dell/omnia/issues/196',
    (site) => edited(site, SLURM_CONF, '=/var/spool/slurmctld', '=/var/spool'),
    {
      nodes: ['ctl1'],
      path: '/etc/slurm/slurm.conf',
      action: 'sed -i s,spool/slurmctld,spool,',
      restart: ['slurmctld'],
    },
  ],
  [
    '/etc/slurm is private on the login node',
    'https://github.com/bluebanquise/bluebanquise/issues/334',
    file('login1', '/etc/slurm', { directory: true, mode: '0700', owner: 'slurm:slurm' }),
  ],
  [
    'munge distrusts a /var/log that others can write to',
    'https://github.com/Azure/azure-quickstart-templates/issues/1796',
    file('ctl1', '/var/log', { directory: true, mode: '0777', restart: 'munge' }),
    { nodes: ['ctl1'], path: '/var/log', action: 'chmod 777', restart: ['munge'] },
  ],
  [
    'the login node demands a job too',
    'https://github.com/awslabs/awsome-distributed-ai/issues/777',
    both(
      file('login1', '/etc/pam.d/sshd', { source: 'files/pam-sshd' }),
      file('login1', '/etc/security/access.conf', { source: 'files/access.conf' }),
    ),
  ],
  [
    "the epilog ends the user's other jobs",
    'https://github.com/NVIDIA/deepops/issues/992',
    (site) => appended(site, EPILOG, '[ "$SLURM_JOB_UID" = 0 ] || pkill -KILL -U "$SLURM_JOB_UID" || :'),
  ],
  [
    'the default memory of a job is more than any node has',
    'https://github.com/aws/aws-parallelcluster/issues/1517',
    (site) => edited(site, SLURM_CONF, 'CR_Core', 'CR_CPU_Memory\nDefMemPerCPU=3000'),
  ],
  [
    'the controller clears its state at each start',
    'https://github.com/omnivector-solutions/snap-slurm/pull/112',
    file('ctl1', '/etc/default/slurmctld', { content: 'SLURMCTLD_OPTIONS=-c\n', restart: 'slurmctld' }),
    {
      nodes: ['ctl1'],
      path: '/etc/default/slurmctld',
      action: 'echo SLURMCTLD_OPTIONS=-c >',
      restart: ['slurmctld'],
    },
  ],
  [
    'a profile script leaves `set -e` on, so the first failed command ends a session',
    'https://github.com/Askannz/optimus-manager/pull/601',
    (site) => appended(site, 'files/modules.sh', 'set -e'),
  ],
  [
    'a profile script calls `exit` for some users',
    'https://github.com/warewulf/warewulf/pull/538',
    file('login1', '/etc/profile.d/keys.sh', { content: '[ "$(id -u)" = 0 ] || exit\n' }),
  ],
  [
    'the default MPI plugin does not exist',
    'https://github.com/nebari-dev/nebari-slurm/issues/79',
    slurm('MpiDefault=pmi_v2'),
  ],
  [
    'sshd no longer reads the keys in home directories',
    'https://github.com/hashbang/shell-etc/pull/176',
    (site) => edited(site, 'files/sshd.conf', ' .ssh/authorized_keys', ''),
  ],
  [
    'a nologin file stays behind',
    'https://github.com/systemd/systemd/issues/8228',
    file('login1', '/etc/nologin', { content: 'Not ready yet\n' }),
  ],
  [
    "the controller's firewall admits only SSH",
    'https://github.com/nebari-dev/nebari-slurm/pull/116',
    both(file('ctl1', '/etc/nftables.conf', { content: CLOSED_CONTROLLER, reload: 'nftables' }), (site) =>
      declared(site, 'services', 'nftables', { state: 'enabled' }, 'ctl1'),
    ),
  ],
  [
    "/etc/environment has only the site's own programs in PATH",
    'https://github.com/archcraft-os/archcraft/issues/455',
    file('login1', '/etc/environment', { content: 'PATH=/opt/apps/bin\n' }),
  ],
  [
    'no partition is the default',
    'https://github.com/Azure/cyclecloud-slurm-workspace/issues/264',
    (site) => edited(site, PARTITIONS, ' Default=YES', ''),
  ],
  [
    'a compute node has another munge key',
    'https://github.com/AMDResearch/hpcfund/issues/77',
    file('cpu001', '/etc/munge/munge.key', {
      content: 'other'.repeat(20),
      secret: true,
      mode: '0400',
      owner: 'munge:munge',
      restart: 'munge',
    }),
  ],
  [
    'the epilog is no longer executable',
    'https://github.com/dell/omnia/issues/4246',
    (site) => edited(site, SITE_FILE, 'epilog.sh", mode = "0755"', 'epilog.sh", mode = "0644"'),
  ],
  [
    'users may start too few processes',
    'http://kler.cn/a/551445.html',
    (site) => appended(site, 'files/limits.conf', '* - nproc 2'),
  ],
  [
    'the epilog removes the user from a group that the user is not in',
    'https://github.com/NVIDIA/deepops/pull/263',
    (site) => appended(site, EPILOG, 'gpasswd -d "$SLURM_JOB_USER" staff'),
  ],
];

/** `number` starts at 1. */
export function reportedChange(number: number, site: Site): Change {
  const [title, url, edit, byHand] =
    REPORTED[number - 1] ?? assert.fail(`there are only ${REPORTED.length} reported changes`);
  return { title: `${title} (${url})`, site: edit(site), byHand };
}
