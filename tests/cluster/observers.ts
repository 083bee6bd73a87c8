/** Changes that every node finds healthy, but that harm users or their jobs. */
import assert from 'node:assert/strict';
import { addFile, applyBad, assertInService, underJobs } from './busy.ts';
import type { Checks } from './cluster.ts';

export const OBSERVERS: Checks = {
  async 'the test job finds a failing epilog, and its node returns to service'(cluster) {
    const output = await applyBad(cluster, 'echo Epilog=/bin/false >>site/files/slurm.liquid');
    assert.match(output, /undone on 1 of 1[^]*observer:job: .*Epilog error/u);
    await assertInService(cluster);
  },

  async 'a rule that refuses a user from another machine is reverted'(cluster) {
    const output = await applyBad(
      cluster,
      addFile(
        '"/etc/ssh/sshd_config.d/20-deny.conf" = { content = "DenyUsers pact-test@10.0.0.1", reload = "sshd" }',
      ),
    );
    assert.match(output, /undone on 1 of 1[^]*(?:observer:login|login:pact-test): /u);
  },

  async 'Slurm does not restart with a partition or a spool directory that would drop a job'(cluster) {
    await underJobs(cluster, ['cpu001'], async () => {
      assert.match(
        await applyBad(cluster, 'sed -i s,spool/slurmd,spool/typo, site/files/slurm.liquid'),
        /would lose its running jobs/u,
      );
      const edit = "sed -i 's/PartitionName=cpu/PartitionName=batch/' site/files/slurm.liquid";
      assert.match(await applyBad(cluster, edit), /ctl1: failed: .*would drop 1 of its jobs/u);
    });
  },
};
