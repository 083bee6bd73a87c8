/** The hooks of a rollout with each version and layout of Slurm. */
import assert from 'node:assert/strict';
import { capture } from '../../scripts/lib/workspace.mjs';
import { eventually } from '../cluster/processes.ts';
import { CONFIG, file, support, type SlurmSite } from './site.ts';

const HEALTH = 'PACT_PHASE=before pact-node hook health && pact-node hook health';
const STATE = 'sinfo -h -n n1 -p long -o "%T %E"';

/** The last release whose example site has scripts for Slurm. */
const SCRIPTS = '61b9eb8f:apps/examples/slurm-site/files';

const observe = (site: SlurmSite, phase: string): Promise<string> =>
  site.run(`PACT_PHASE=${phase} pact-node hook observe n1`);

/** Uses each hook once. The node has no sshd, so the observer's logins fail. */
async function useHooks(site: SlurmSite): Promise<void> {
  assert.equal(await site.run(HEALTH), '');
  assert.match(await site.run('pact-node hook jobs'), /^\w+$/u);
  assert.equal(await site.run('pact-node hook restart slurmd.service'), '');
  const idle = site.run('PACT_PHASE=drain pact-node hook idle');
  await eventually(async () => assert.equal(await site.slurm(STATE), 'draining pact-rollout'));
  await site.slurm('scancel -t R --me');
  await idle;
  await site.run('pact-node hook health && pact-node hook resume');
  const results = await observe(site, 'before');
  for (const check of ['job', 'submit', 'scheduler', 'slurmd', 'queue'])
    assert.ok(results.includes(`works ${check} `), results);
}

export const HOOK_CHECKS: Readonly<Record<string, (site: SlurmSite) => Promise<void>>> = {
  async 'hooks: they find a bad epilog, and repair its drain, with Slurm below /opt'(site) {
    await site.apply(support('prefix = /opt/slurm'));
    await site.run(`mkdir -p /opt/slurm/bin; for each in sbatch scancel scontrol sinfo squeue srun; do
      cp -L /usr/bin/$each /opt/slurm/bin; rm /usr/bin/$each; done`);
    assert.equal(await site.run(`pact-node hook restart ${CONFIG}`), '');
    await useHooks(site);
    await site.run(`echo Epilog=/bin/false >>${CONFIG}; systemctl restart slurmd`);
    assert.match(await observe(site, 'after'), /^broken job n1 .*Epilog error/mu);
    await site.run('pact-node apply; pact-node hook undone');
    assert.match(await site.slurm(STATE), /^idle/u);
  },

  async 'hooks: they work on a configless node'(site) {
    // If this file exists, slurmd asks for its configuration with auth/slurm.
    if (site.auth === 'munge') await site.run('rm /etc/slurm/slurm.key');
    await site.run(`systemctl stop pact-node; mkdir /etc/controller; cp -a /etc/slurm/. /etc/controller; rm /etc/slurm/*.conf
      echo SlurmctldParameters=enable_configless >>/etc/controller/slurm.conf
      echo SLURM_CONF=/etc/controller/slurm.conf >/etc/default/slurmctld
      echo SLURMD_OPTIONS=--conf-server=n1 >/etc/default/slurmd
      sed -i /^ConditionPath/d /lib/systemd/system/slurm*.service; systemctl daemon-reload
      systemctl restart slurmctld; systemctl restart slurmd`);
    await site.assertKept();
    await useHooks(site);
  },

  async "hooks: one rollout replaces a site's scripts, and another one turns the support off"(site) {
    const script = capture('git', ['show', `${SCRIPTS}/slurm-hook.sh`]).stdout;
    assert.notEqual(script, '');
    const paths = ['idle', 'jobs', 'health', 'resume', 'undone', 'recover'].map(
      (name) => `/etc/pact/hooks/${name}`,
    );
    const absent = (path: string): string => `files."${path}" = { absent = true }\n`;
    await site.apply(
      absent('/etc/pact/slurm') + paths.map((path) => file(path, script, 'mode = "0755"')).join(''),
    );
    await site.run('scancel -t R --me');
    for (const change of [support() + paths.map(absent).join(''), absent('/etc/pact/slurm')]) {
      assert.doesNotMatch(
        await site.rollOut(change, '--drain', '--healthy-for=1s'),
        /slurm\S* is not checked/u,
      );
      await eventually(async () => assert.match(await site.run(STATE), /^idle/u));
    }
    assert.equal(await site.run('grep -c "reason set to: pact-rollout" /var/log/slurm/slurmctld.log'), '2');
  },
};
