/** Changes that break only the next boot of a node with a disk. */
import assert from 'node:assert/strict';
import { assertOn, awaitBoot, PATIENT, reboot, type Checks, type Cluster } from './cluster.ts';
import { Container } from './container.ts';
import type { NodeName } from './network.ts';
import { eventually } from './processes.ts';

const BAD_LINE = "pact-journal set files /etc/fstab --line 'tmpfs /local tmpfs size=50%% 0 0'";
const WENT_BACK =
  /did not come up with the change, so it has gone back: emergency mode; failed units: .*local\.mount/u;
const BOOTS = '/var/lib/boots';
const COUNTER = `[Unit]
DefaultDependencies=no
After=systemd-remount-fs.service
[Service]
Type=oneshot
ExecStart=sh -c "echo boot >>${BOOTS}; sync"`;

async function countBoots({ admin }: Cluster, node: NodeName): Promise<void> {
  const unit = `echo '${COUNTER}' >/etc/systemd/system/count.service`;
  await admin.on(node, `rm -f ${BOOTS}; ${unit} && systemctl add-wants sysinit.target count.service`);
}

const assertBoots = (cluster: Cluster, node: NodeName, count: number): Promise<void> =>
  assertOn(cluster, [node], `wc -l <${BOOTS}; grep -c /local /etc/fstab || :`, `${count}\n0`);

export const badBootInRollout = (node: NodeName): Checks => ({
  async 'bad boot: a wrong line in fstab fails a rollout with reboots, and the node gets jobs again'(
    cluster,
  ) {
    const { admin, machines } = cluster;
    if (machines[node] instanceof Container) {
      await admin.run('rm -rf disk && cp -a image disk');
      await reboot(cluster, node, { keepDisk: true });
    }
    await countBoots(cluster, node);
    await admin.run(`${BAD_LINE} --node ${node} ${PATIENT} --reboot --boot-timeout 30m`);
    const status = await eventually(async () => {
      const output = await admin.run('pact-journal rollout status || :');
      assert.match(output, /reverted on 1 of 1/u);
      return output;
    }, 3 * machines[node].bootPatienceMs);
    assert.match(status, new RegExp(`${node}: failed: .*${WENT_BACK.source}`, 'u'));
    await awaitBoot(cluster, [node]);
    // The node stays reserved until the observer has tested its revert.
    assert.match(
      (await admin.try('pact-journal rollout status --wait')).output,
      /the revert has passed the test/u,
    );
    // The bad boot, the way back, and the reboot of the undo.
    await assertBoots(cluster, node, 3);
    await assertOn(cluster, [node], 'pact-node diff', '');
    await assertOn(cluster, ['ctl1'], `sinfo -h -n ${node} -t drain,down -o %E`, '');
  },
});

export const badBootAfterCommit = (node: NodeName): Checks => ({
  async 'bad boot: after a plain commit of that line, the next boot goes back and reboots once'(cluster) {
    const { admin } = cluster;
    await countBoots(cluster, node);
    await admin.run(`${BAD_LINE} --node ${node} --now --wait --wait-timeout 5m`);
    await admin.on(node, 'grep /local /etc/fstab && sync');
    await reboot(cluster, node, { keepDisk: true });
    await eventually(async () =>
      assert.match(await admin.run(`pact-journal node status ${node} || :`), WENT_BACK),
    );
    await assertBoots(cluster, node, 2);
    await admin.run(`pact-journal unset files /etc/fstab --node ${node} --now --wait --wait-timeout 5m`);
    await assertOn(cluster, [node], 'pact-node diff', '');
  },
});
