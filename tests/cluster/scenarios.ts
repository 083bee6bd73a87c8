/** The steps of the guide, and what must be true after each one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  assertOn,
  assertRanOn,
  awaitBoot,
  awaitMembers,
  COMPUTE_NODES,
  powerOn,
  type Checks,
} from './cluster.ts';
import { guideBlock } from './guide.ts';
import { MEMBERS } from './members.ts';
import { NODE_NAMES, type NodeName } from './network.ts';
import { eventually } from './processes.ts';
import { withShortTimers } from './site-policy.ts';

const FIRST_NODES = ['ctl1', 'cpu001', 'cpu002'] as const;
const VENDOR_STATE = 'sysctl -n net.core.somaxconn; sudo -l -U hpcuser | grep -c NOPASSWD; ls /etc/sudoers.d';
const LAST_LIMIT = 'tail -n 1 /etc/security/limits.d/90-hpc.conf';

export const FIRST_START: Checks = {
  async 'a controller and two compute nodes start from one image, and run a job'(cluster) {
    const { admin, members } = cluster;
    for (const address of MEMBERS) members.start(address);
    await awaitMembers(cluster);
    await admin.follow('Describe the site #1', withShortTimers);
    await admin.follow('Start the nodes #1');
    await powerOn(cluster, FIRST_NODES);
    await awaitBoot(cluster, FIRST_NODES);
    assertRanOn(await admin.follow('Start the nodes #2'), ['cpu001', 'cpu002']);
  },

  async 'a third compute node joins, and hosts and slurm.conf follow'(cluster) {
    const { admin } = cluster;
    assert.match(await admin.follow('Add a node #1'), /complete, committed/u);
    await assertOn(
      cluster,
      FIRST_NODES,
      'grep cpu003 /etc/hosts',
      '10.0.1.3 cpu003.cluster.example.org cpu003',
    );
    await assertOn(
      cluster,
      FIRST_NODES,
      'grep ^NodeName /etc/slurm/slurm.conf',
      'NodeName=cpu[001-003] CPUs=1',
    );
    await powerOn(cluster, ['cpu003']);
    await awaitBoot(cluster, ['cpu003']);
    const output = await admin.follow('Add a node #2');
    assert.match(output, /^applied on 4 of 4$/mu);
    assertRanOn(output, COMPUTE_NODES);
  },
};

/** Reaches the same site as `FIRST_START` with less work: it declares all nodes first, and then boots only these. */
export const quickStart = (nodes: readonly NodeName[]): Checks => ({
  async 'the cluster starts'(cluster) {
    const { admin, members } = cluster;
    for (const address of MEMBERS) members.start(address);
    await awaitMembers(cluster);
    await admin.follow('Describe the site #1', withShortTimers);
    await admin.follow('Start the nodes #1');
    await admin.run(guideBlock('Add a node #1').replace(' --wait', ''));
    await powerOn(cluster, nodes);
    await awaitBoot(cluster, nodes);
    const workers = nodes.filter((node) => node !== 'ctl1');
    assertRanOn(await admin.on('ctl1', `srun -N${workers.length} -w ${workers.join()} hostname`), workers);
  },
});

export const CHANGES: Checks = {
  async 'jobs run with a new munge key, and the old one is refused'(cluster) {
    const { admin } = cluster;
    const old = await admin.on('ctl1', 'munge --no-input --ttl 3600');
    assertRanOn(await admin.follow('Rotate the munge key #1'), COMPUTE_NODES);
    await assertOn(
      cluster,
      NODE_NAMES,
      'sha256sum </etc/munge/munge.key',
      await admin.run('sha256sum <site/secrets/munge.key'),
    );
    await assertOn(
      cluster,
      NODE_NAMES,
      `echo ${old} | unmunge 2>&1 || :`,
      'unmunge: Error: Invalid credential',
    );
  },

  async 'a sudo rule and a sysctl are gone after their rollback'(cluster) {
    const { admin } = cluster;
    const before = await Promise.all(COMPUTE_NODES.map((node) => admin.on(node, VENDOR_STATE)));
    assert.doesNotMatch(before.join('\n'), /^(?:8192|1|vendor)$/mu);
    await admin.follow('Revert a change #1');
    await assertOn(cluster, COMPUTE_NODES, VENDOR_STATE, '8192\n1\nREADME\nvendor');
    await admin.follow('Revert a change #2');
    await eventually(async () => {
      assert.deepEqual(await Promise.all(COMPUTE_NODES.map((node) => admin.on(node, VENDOR_STATE))), before);
    });
  },

  async 'a committed manual change is there after a reboot from the clean image'(cluster) {
    const { admin, machines } = cluster;
    await admin.follow('Keep a manual change #1');
    await admin.on('cpu001', 'touch /etc/never-committed');
    await machines.cpu001.powerOff();
    await powerOn(cluster, ['cpu001']);
    await awaitBoot(cluster, ['cpu001']);
    assert.equal(await admin.follow('Keep a manual change #2'), '* - nproc 4096');
    await admin.on('cpu001', 'test ! -e /etc/never-committed && pact-node diff');
    await assertOn(cluster, ['cpu002'], LAST_LIMIT, '* - nofile 131072');
  },
};

export const POWER_CUT: Checks = {
  async 'after a power cut, the nodes wait for the journal, and run a job while one member stays off'(
    cluster,
  ) {
    const { admin, members, machines } = cluster;
    await Promise.all([
      ...NODE_NAMES.map((node) => machines[node].powerOff()),
      ...MEMBERS.map((each) => members.powerOff(each)),
    ]);
    await powerOn(cluster, NODE_NAMES);
    for (const { consoleLog, bootPatienceMs } of Object.values(machines))
      await eventually(
        () => assert.match(readFileSync(consoleLog, 'utf8'), /waiting for the journal/u),
        bootPatienceMs,
      );
    for (const address of MEMBERS.slice(1)) members.start(address);
    await awaitBoot(cluster, NODE_NAMES);
    assertRanOn(await admin.follow('Cut the power #1'), COMPUTE_NODES);
    await assertOn(cluster, ['cpu001'], LAST_LIMIT, '* - nproc 4096');
  },

  async 'the test has run every command of the guide'({ admin }) {
    assert.deepEqual([...admin.unusedBlocks], []);
  },
};
