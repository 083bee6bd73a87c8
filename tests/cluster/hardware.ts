/** Hardware facts, and rollouts that reboot. */
import assert from 'node:assert/strict';
import {
  assertOn,
  assertRanOn,
  commitNow,
  COMPUTE_NODES,
  PATIENT,
  WITHOUT_STEP,
  type Checks,
  type Cluster,
} from './cluster.ts';
import type { NodeName } from './network.ts';
import { eventually } from './processes.ts';
import { assertAllPassed, startJob } from './rollouts.ts';

const BOOT = 'cat /proc/sys/kernel/random/boot_id';
const MTU = 'cat /sys/class/net/eth0/mtu';

const assertReason = (cluster: Cluster, node: NodeName, reason: string): Promise<void> =>
  assertOn(cluster, ['ctl1'], `sinfo -h -n ${node} -t drain,down -o %E`, reason);

/** Asserts that at least `count` compute nodes run with another boot ID than in `before`. A node that is down does not count. */
async function assertRebooted({ admin }: Cluster, before: readonly string[], count: number): Promise<void> {
  const boots = await Promise.allSettled(COMPUTE_NODES.map((node) => admin.on(node, BOOT)));
  const rebooted = boots.filter((boot, at) => boot.status === 'fulfilled' && boot.value !== before[at]);
  assert.ok(rebooted.length >= count, `${rebooted.length} nodes have rebooted instead of ${count}`);
}

export const HARDWARE: Checks = {
  async 'slurm.conf comes from adopted facts'({ admin }) {
    assert.match(await admin.follow('Adopt the hardware #1'), /complete, committed/u);
    const found = await admin.on('cpu001', 'slurmd -C');
    const figure = (text: string, name: string): number =>
      Number(new RegExp(`\\b${name}=(\\d+)`, 'u').exec(text)?.[1] ?? assert.fail(text));
    const used = await eventually(() => admin.on('ctl1', 'scontrol show node cpu001'));
    assert.equal(figure(used, 'CPUTot'), figure(found, 'CPUs'));
    const share = figure(used, 'RealMemory') / figure(found, 'RealMemory');
    assert.ok(share > 0.97 && share < 0.99, `${found}\n${used}`);
    assertRanOn(await admin.on('ctl1', 'srun -N3 --mem=100 hostname'), COMPUTE_NODES);
    assert.match(await admin.run('pact-journal node adopt @compute --plan'), /nothing to change/u);
  },
};

export const REBOOTS: Checks = {
  async 'a change that needs a reboot goes through all compute nodes without killing a running job'(cluster) {
    const { admin } = cluster;
    await admin.on('ctl1', 'scontrol update NodeName=cpu003 State=DRAIN Reason=fan');
    const job = await startJob(cluster, 'cpu002');
    const boots = (): Promise<readonly string[]> =>
      Promise.all(COMPUTE_NODES.map((node) => admin.on(node, BOOT)));
    const before = await boots();
    await admin.run(
      `pact-journal set network eth0 mtu=1400 --vcluster compute ${PATIENT} --reboot ${WITHOUT_STEP}`,
    );
    // The two idle nodes reboot one after the other, so each reboot has its own wait.
    for (const count of [1, 2]) await eventually(() => assertRebooted(cluster, before, count));
    await eventually(async () =>
      assert.match(await admin.run('pact-journal rollout status'), /complete, committed[^]*cpu002: waiting/u),
    );
    await eventually(() => assertReason(cluster, 'cpu002', 'pact-rollout'));
    await assertReason(cluster, 'cpu001', '');
    const between = await boots();
    assert.deepEqual(
      between.map((boot, at) => boot !== before[at]),
      [true, false, true],
    );

    await assertOn(cluster, ['ctl1'], `squeue -h -j ${job} -o %T`, 'RUNNING');
    await admin.on('ctl1', `scancel ${job}`);
    await eventually(() => assertAllPassed(cluster));
    await assertOn(cluster, COMPUTE_NODES, MTU, '1400');
    assert.equal(await admin.on('cpu001', BOOT), between[0]);
    await assertReason(cluster, 'cpu003', 'fan');
    assertRanOn(
      await admin.on('ctl1', 'scontrol update NodeName=cpu003 State=RESUME && srun -N3 hostname'),
      COMPUTE_NODES,
    );
  },

  async 'a node that has rebooted into a bad change reboots again, and gets jobs'(cluster) {
    const { admin } = cluster;
    const content = `#!/bin/sh\n[ "$(${MTU})" != 1300 ]\n`;
    await admin.run(
      commitNow('cpu001', { files: { '/etc/pact/hooks/health': { content, mode: '0755' } } }, '--wait'),
    );
    const good = await admin.on('cpu001', MTU);
    await admin.run(`pact-journal set network eth0 mtu=1300 --vcluster compute ${PATIENT} --reboot`);
    // The first reboot ends with the undo, and the second one confirms it.
    await eventually(async () =>
      assert.match(await admin.run('pact-journal rollout status'), /reverted by entry/u),
    );
    const { output } = await admin.try('pact-journal rollout status --wait');
    assert.match(
      output,
      /reverted on 1 of 1\n +the revert has passed the test on cpu001\n[^]*cpu001: failed: the hook health/u,
    );
    await assertOn(cluster, COMPUTE_NODES, MTU, good);
    assertRanOn(await admin.on('ctl1', 'srun -N3 hostname'), COMPUTE_NODES);
  },
};
