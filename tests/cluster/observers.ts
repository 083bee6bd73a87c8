/** Changes that every node finds healthy, but that harm users or their jobs. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { addFile, applyBad, assertInService, underJobs } from './busy.ts';
import { assertCanaryReverted, awaitOn, COMPUTE_NODES, WITHOUT_STEP, type Checks } from './cluster.ts';
import { eventually } from './processes.ts';

/** Prints the controller's count of each request, except for sdiag's own requests. */
const REQUESTS = `sdiag | awk '/^Remote.*by user/ { exit } /REQUEST_/ && !/STATS_INFO/ { sub(/.*count:/, $1 " "); if ($2 > 0) print $1, $2 }' | sort`;

export const OBSERVERS: Checks = {
  async 'with a steady queue, a failing epilog drains only the canary, and a good one passes'(cluster) {
    const { admin } = cluster;
    const epilog = (program: string): string => `echo Epilog=/bin/${program} >>site/files/slurm.liquid`;
    // The users' own programs fail, which is no evidence against a change.
    const queue = await admin.on(
      'ctl1',
      'sbatch --parsable -o /dev/null --array=1-900 --wrap "sleep 8; false"',
    );
    assertCanaryReverted(await applyBad(cluster, epilog('false')), /observer:job: .*Epilog error/u);
    const drained = "grep -i 'drain' /var/log/slurm/slurmctld.log | grep -o 'cpu00.' | sort -u | wc -l";
    assert.equal(await admin.on('ctl1', drained), '1');
    assert.match(
      await admin.run(`${epilog('true')} && pact-journal apply site --plan || :`),
      /widens only after a test job/u,
    );
    assert.match(await admin.run('pact-journal apply site --wait'), /works from ctl1: .*job, .*step/u);
    await admin.run(
      "sed -i '/^Epilog=/s/true/false/' site/files/slurm.liquid && pact-journal apply site --now --repeat all --wait",
    );
    await eventually(async () =>
      assert.match((await admin.try('pact-journal status')).output, /drained or lost 3 nodes since entry/u),
    );
    // The change has restarted the controller, which refuses to resume a node that has not registered again.
    await awaitOn(cluster, ['ctl1'], 'scontrol show nodes | grep -c State=UNKNOWN || :', '0');
    await admin.on('ctl1', `scancel ${queue}; scontrol update 'NodeName=cpu[001-003]' State=RESUME`);
    await admin.run('sed -i /^Epilog=/d site/files/slurm.liquid && pact-journal apply site --now --wait');
    await assertInService(cluster);
  },

  async 'an epilog that drains its node with its own reason is reverted'(cluster) {
    const script = String.raw`#!/bin/sh\\n/usr/bin/scontrol update NodeName=$SLURMD_NODENAME State=DRAIN Reason=scratch`;
    const epilog = addFile(`"/etc/slurm/epilog" = { content = "${script}", mode = "0755" }`);
    const output = await applyBad(
      cluster,
      `${epilog} && echo Epilog=/etc/slurm/epilog >>site/files/slurm.liquid`,
    );
    assertCanaryReverted(output, /observer:job: .*scratch/u);
    await eventually(async () =>
      assert.match(
        (await cluster.admin.try('pact-journal rollout status')).output,
        /out of service: cpu00. \(Slurm: drained: scratch/u,
      ),
    );
    await cluster.admin.on('ctl1', 'scontrol update NodeName=$(sinfo -h -t drain -o %N) State=RESUME');
  },

  async 'with a steady queue, a firewall that only breaks steps between compute nodes is reverted'(cluster) {
    const queue = await cluster.admin.on(
      'ctl1',
      'sbatch --parsable -o /dev/null --time=5 --array=1-900 --wrap "sleep 8"',
    );
    // The test jobs must accept a short time limit.
    await cluster.admin.on('ctl1', 'scontrol update PartitionName=cpu MaxTime=10');
    const load = '["sh", "-c", "nft flush ruleset; [ ! -e /etc/site.nft ] || nft -f /etc/site.nft"]';
    // The first rule breaks the steps that the canary starts, and the second one those that start on it.
    for (const ports of ['!= { 22, 6818 }', '6818']) {
      const rules = `table inet site { chain input { type filter hook input priority 0; ip saddr 10.0.1.0/24 iif != lo ct state new tcp dport ${ports} reject with tcp reset; }; }`;
      const output = await applyBad(
        cluster,
        addFile(`"/etc/site.nft" = { content = "${rules};", run = ${load} }`),
      );
      assertCanaryReverted(output, /observer:step: .*srun from cpu/u);
    }
    await cluster.admin.on('ctl1', `scancel ${queue}; scontrol update PartitionName=cpu MaxTime=2-0`);
    await assertInService(cluster);
  },

  async 'outside of rollouts, only the observer calls the controller, with one sinfo at a time'(cluster) {
    const { admin } = cluster;
    await awaitOn(cluster, ['ctl1'], 'squeue -h', '');
    await admin.on('ctl1', 'systemctl stop pact-node && sdiag --reset');
    await admin.run('pact-journal set files /etc/quiet --content yes --vcluster compute --now');
    await awaitOn(cluster, COMPUTE_NODES, 'cat /etc/quiet', 'yes');
    // This is longer than the period of the observer's watch.
    await sleep(65_000);
    assert.equal(await admin.on('ctl1', REQUESTS), '');
    await admin.on('ctl1', 'systemctl start pact-node');
    await awaitOn(cluster, ['ctl1'], REQUESTS, 'REQUEST_NODE_INFO 3\nREQUEST_PARTITION_INFO 3');
    await admin.run('pact-journal unset files /etc/quiet --vcluster compute --now --wait');
  },

  async 'a profile that gives sbatch a wrong partition is reverted'(cluster) {
    const edit = `printf '%s\\n' '[nodes.ctl1.files."/etc/profile.d/batch.sh"]' 'content = "export SBATCH_PARTITION=typo"' >>site/site.toml`;
    assert.match(await applyBad(cluster, edit), /ctl1: failed: observer:sbatch: .*nvalid partition/u);
  },

  async 'a wrong path for the keys in homes is reverted, although the test account still gets in'(cluster) {
    const onAll = (script: string): Promise<unknown> =>
      Promise.all(COMPUTE_NODES.map((node) => cluster.admin.on(node, script)));
    await onAll('install -D -m 644 /etc/ssh/authorized_keys/root ~hpcuser/.ssh/authorized_keys');
    const output = await applyBad(
      cluster,
      "sed -i 's, .ssh/authorized_keys, .ssh/typo,' site/files/sshd.conf",
    );
    assertCanaryReverted(output, /login:hpcuser: /u);
    await onAll('rm -r ~hpcuser/.ssh');
  },

  async 'a rule that refuses a user from another machine is reverted'(cluster) {
    const output = await applyBad(
      cluster,
      addFile(
        '"/etc/ssh/sshd_config.d/20-deny.conf" = { content = "DenyUsers pact-test@10.0.0.1", reload = "sshd" }',
      ),
    );
    assertCanaryReverted(output, /(?:observer:login|login:pact-test): /u);
  },

  async 'Slurm does not restart with a partition or a spool directory that would drop a job'(cluster) {
    // The idle node is the canary, and one refusal would stay within the failure budget.
    await underJobs(cluster, ['cpu001', 'cpu002'], async () => {
      assert.match(
        await applyBad(cluster, 'sed -i s,spool/slurmd,spool/typo, site/files/slurm.liquid', WITHOUT_STEP),
        /would lose its running jobs/u,
      );
      const edit = "sed -i 's/PartitionName=cpu/PartitionName=batch/' site/files/slurm.liquid";
      assert.match(await applyBad(cluster, edit, WITHOUT_STEP), /ctl1: failed: .*would drop 2 of its jobs/u);
    });
  },

  async 'Slurm does not restart with an option or an included file that would drop a job'(cluster) {
    const onController = (path: string, content: string): string =>
      `printf '%s\\n' '[nodes.ctl1.files."${path}"]' 'content = "${content}"' 'restart = "slurmctld"' >>site/site.toml`;
    const dropIn = String.raw`[Service]\nExecStart=\nExecStart=/usr/sbin/slurmctld -Dc`;
    await underJobs(cluster, ['cpu001'], async () => {
      for (const edit of [
        onController('/etc/default/slurmctld', 'SLURMCTLD_OPTIONS=-c'),
        onController('/etc/systemd/system/slurmctld.service.d/cold.conf', dropIn),
      ])
        assert.match(await applyBad(cluster, edit), /would drop all of its jobs/u);
      // The check of slurm.conf also sees a file that the node would write later.
      const edit = `${onController('/etc/slurm/work.conf', 'PartitionName=batch Nodes=ALL Default=YES')} &&
        sed -i 's,PartitionName=cpu.*,{% if node.name == "ctl1" %}Include work.conf{% else %}&{% endif %},' site/files/slurm.liquid`;
      assert.match(await applyBad(cluster, edit), /slurm\.conf: failed: .*would drop 1 of its jobs/u);
    });
  },
};
