/** The only check without the rollout policy. `--rollout` is strict only then, so this check also covers strict rollouts. */
import assert from 'node:assert/strict';
import { assertOn, PATIENT, type Checks } from './cluster.ts';
import { eventually } from './processes.ts';
import { startJob } from './rollouts.ts';

const NODE = 'cpu002';
const SET = `pact-journal set files /etc/plain --node ${NODE}`;
const STRICT = `--rollout 1 --healthy-for 2s ${PATIENT}`;

export const OPT_OUT: Checks = {
  async 'without the policy, a command commits at once and says so, and --rollout is strict'(cluster) {
    const { admin } = cluster;
    const assertReason = (reason: string): Promise<void> =>
      assertOn(cluster, ['ctl1'], `sinfo -h -n ${NODE} -t drain,down -o %E`, reason);
    await admin.run("pact-journal policy set compute --set rollout= --set 'observers=[]'");
    try {
      assert.match(await admin.run(`${SET} --content 1 --wait 2>&1`), /committed \d+[^]*revert/u);

      // Only a strict rollout drains a node for a file.
      const job = await startJob(cluster, NODE);
      await admin.run(`${SET} --content 2 ${STRICT}`);
      await eventually(() => assertReason('pact-rollout'));
      await assertOn(cluster, [NODE], 'cat /etc/plain', '1');
      await assertOn(cluster, ['ctl1'], `squeue -h -j ${job} -o %T && scancel ${job}`, 'RUNNING');
      assert.match(await admin.run('pact-journal rollout status --wait'), /complete[^]*cpu002: passed/u);
      await assertReason('');

      await assert.rejects(
        admin.run(`${SET} --content 3 --restart slurmdd ${STRICT} --wait`),
        /reverted on 1 of 1\s+cpu002: failed: .*slurmdd/u,
      );
      await assertOn(cluster, [NODE], 'cat /etc/plain', '2');
      await eventually(() => assertReason(''));
    } finally {
      await admin.run(`pact-journal policy set compute --set rollout=1,10%,100% --set 'observers=["ctl1"]'`);
    }
  },
};
