/** A node compares every declared field, and a rollout judges only its own change. */
import assert from 'node:assert/strict';
import { assertOn, commitNow, PATIENT, reboot, rollOut, type Checks } from './cluster.ts';
import { ADMIN_ADDRESS } from './network.ts';
import { eventually } from './processes.ts';

const NODE = 'cpu002';
/** As in the guide's site, the interface then inherits its other fields. */
const RESTORE_INTERFACE = 'pact-journal apply site --overwrite --now';
const tmpfs = (options: string): object => ({ source: 'tmpfs', type: 'tmpfs', options });

export const VERDICTS: Checks = {
  async 'fields: mount options, name servers and routes are in effect, or are differences'(cluster) {
    const { admin } = cluster;
    const assertTrueOrNamed = async (test: string, difference: RegExp): Promise<void> => {
      const output = await admin.on(NODE, `if ${test}; then echo true; else pact-node diff || :; fi`);
      if (output !== 'true') assert.match(output, difference);
    };
    const mounts = { '/tmp': tmpfs('noexec,size=32m'), '/data': tmpfs('nosuid,size=4m') };
    await admin.run(commitNow(NODE, { mounts }));
    await admin.run(
      `pact-journal set network eth0 'gateway=${ADMIN_ADDRESS} dns=${ADMIN_ADDRESS}' --node ${NODE} --now`,
    );
    await reboot(cluster, NODE);
    // The container has mounted /tmp before systemd starts, and the image has no resolver.
    await assertTrueOrNamed('findmnt /tmp | grep -q noexec.*size=32768k', /mounts \/tmp/u);
    await assertTrueOrNamed(
      `grep -qs ${ADMIN_ADDRESS} /etc/resolv.conf`,
      /network eth0.*(?:name server|dns)/iu,
    );

    assert.doesNotMatch(await admin.on(NODE, 'pact-node diff || :'), /mounts \/data|network eth0/u);
    await admin.on(NODE, 'mount -o remount,suid,size=9m /data && ip route delete default');
    for (const step of [':', 'pact-node apply || :']) {
      await admin.on(NODE, step);
      await assertTrueOrNamed('findmnt /data | grep -q nosuid.*size=4096k', /mounts \/data/u);
      await assertTrueOrNamed('ip route | grep -q ^default', /network eth0/u);
    }
    await admin.run(RESTORE_INTERFACE);
    await admin.run(`pact-journal unset mounts /tmp /data --node ${NODE} --now`);
    await reboot(cluster, NODE);
  },

  async 'verdict: a restart of a unit that does not exist fails a rollout'({ admin }) {
    const files = { '/etc/default/slurmd': { content: 'SLURMD_OPTIONS=-v\n', restart: 'slurmdd' } };
    await assert.rejects(admin.run(rollOut(NODE, { files })), /cpu002: failed: .*slurmdd/u);
  },

  async 'verdict: an old problem fails no rollout, even if the node reboots in its wave'(cluster) {
    const { admin } = cluster;
    const awaitDifference = (pattern: RegExp): Promise<void> =>
      eventually(async () => assert.match(await admin.run(`pact-journal node show ${NODE}`), pattern));
    await admin.run(commitNow(NODE, { kernel: { 'net.core.unknown': '1' } }));
    await awaitDifference(/kernel net\.core\.unknown/u);
    await admin.run(`pact-journal set network eth0 mtu=1450 --node ${NODE} ${PATIENT} --reboot`);
    assert.match(await admin.run('pact-journal rollout status --wait'), /complete/u);
    await assertOn(cluster, [NODE], 'cat /sys/class/net/eth0/mtu', '1450');
    await assertOn(cluster, ['ctl1'], `sinfo -h -n ${NODE} -t drain,down -o %E`, '');
    await admin.run(RESTORE_INTERFACE);
    await admin.run(`pact-journal unset kernel net.core.unknown --node ${NODE} --now`);
    await reboot(cluster, NODE);
  },
};
