/** Staged rollouts. A slurm.conf that keeps slurmd from starting must stop at the first wave. */
import assert from 'node:assert/strict';
import {
  assertOn,
  assertRanOn,
  awaitMembers,
  awaitOn,
  COMPUTE_NODES,
  PATIENT,
  rollOut,
  WITHOUT_STEP,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { MEMBERS } from './members.ts';
import { NODE_NAMES, type NodeName } from './network.ts';
import { eventually } from './processes.ts';

const OTHERS = ['cpu002', 'cpu003', 'ctl1'] as const;
/** Changes if slurm.conf is written, or a Slurm daemon starts. */
const TRACES =
  'stat -c %i.%Z /etc/slurm/slurm.conf; systemctl show --value --property=InvocationID slurmd slurmctld';
const TYPO = 'SlurmdTimeot=300';
const applyTypo = (text: string, flags = ''): string =>
  `cp -r site broken && printf %s '${text}' >>broken/files/slurm.liquid &&
  pact-journal apply broken ${PATIENT} ${flags} ${WITHOUT_STEP} -m "a typing error" && rm -r broken`;

/** Runs commands whose Slurm clients get no answer from the controller. */
const deaf = (commands: string): string =>
  `(cat /etc/slurm/slurm.conf; echo SlurmctldPort=1; echo MessageTimeout=1) >/run/deaf.conf
  unshare --mount sh -c 'mount --bind /run/deaf.conf /etc/slurm/slurm.conf && ${commands}'`;
const ALL_HOOKS = ['idle', 'health', 'resume'].map((name) => `pact-node hook ${name}`).join(' && ');

export const ROLLOUTS: Checks = {
  'a slurm.conf that keeps slurmd from starting reaches one node, and is undone while jobs run on the others':
    (cluster) => checkUndone(cluster, () => cluster.admin.run(applyTypo(TYPO))),

  async 'the same happens if the leader is killed during the wave, after Slurm has drained the node'(
    cluster,
  ) {
    const { admin, members } = cluster;
    let leader = '';
    await checkUndone(cluster, async () => {
      // This job keeps the wave open until the leader is dead.
      const job = await startJob(cluster, 'cpu001');
      // The controller has no job, but must wait for an ordinary node.
      await admin.run(applyTypo(TYPO, '--drain'));
      const status = JSON.parse(await admin.run('pact-journal status --json')) as {
        readonly leader_id: number;
      };
      leader = MEMBERS[status.leader_id - 1] ?? assert.fail('there is no leader');
      await awaitOn(cluster, ['ctl1'], 'sinfo -h -n cpu001 -o "%T %E"', 'draining pact-rollout');
      await members.crash(leader);
      await admin.on('ctl1', `scancel ${job}`);
    });
    members.start(leader);
    await awaitMembers(cluster);
  },

  async 'a good change that restarts slurmd passes its waves, and Slurm resumes the nodes'(cluster) {
    const set = 'pact-journal set files /etc/slurm/note --content good --restart slurmd --vcluster compute';
    const output = await cluster.admin.run(`${set} --drain ${PATIENT} --wait`);
    assert.match(output, /complete, committed/u);
    await assertAllPassed(cluster);
    await assertOn(cluster, ['ctl1'], 'sinfo -h -t drain,down -o %E', '');
  },

  async 'the hooks find a node that Slurm knows by another name, and never take no answer for idle'(cluster) {
    const { admin } = cluster;
    const hook = (name: string, hostname: string): string =>
      `unshare --uts sh -c 'hostname ${hostname} && exec pact-node hook ${name}'`;
    const reasonIs = (reason: string): Promise<void> =>
      assertOn(cluster, ['ctl1'], 'sinfo -h -n cpu002 -t drain -o %E', reason);
    await admin.on('cpu002', 'echo 10.0.1.2 n12.example.org n12 >>/etc/hosts');
    const job = await startJob(cluster, 'cpu002');
    await assert.rejects(admin.on('cpu002', hook('idle', 'n10')), /Slurm has no node for n10/u);
    await assert.rejects(admin.on('cpu002', hook('resume', 'n10')), /Slurm has no node for n10/u);
    for (const [ofSlurm, hostname] of [
      ['n10', 'n10.example.org'],
      ['n11.example.org', 'n11.example.org'],
      ['n12.example.org', 'n12'],
    ] as const) {
      await admin.on('ctl1', `scontrol update NodeName=cpu002 NodeHostname=${ofSlurm}`);
      await admin.on('cpu002', `systemd-run --unit=idle --collect ${hook('idle', hostname)}`);
      await eventually(() => reasonIs('pact-rollout'));
      await admin.on('cpu002', 'systemctl is-active idle');
      await admin.on('cpu002', `systemctl stop idle && ${hook('resume', hostname)}`);
      await reasonIs('');
    }
    await admin.on('ctl1', `scontrol update NodeName=cpu002 NodeHostname=cpu002 && scancel ${job}`);
    await admin.on('cpu002', `pact-node apply && ${ALL_HOOKS}`);
    await assert.rejects(admin.on('cpu002', deaf(ALL_HOOKS)), /Unable to contact slurm controller/u);
  },

  async 'the hooks let a rollout repair a machine without slurmd while the controller does not answer'(
    cluster,
  ) {
    const { admin } = cluster;
    await admin.on('ctl1', deaf(ALL_HOOKS));
    await admin.on(
      'cpu002',
      `systemctl stop slurmd; ${deaf('pact-node hook idle && pact-node hook health')}`,
    );
    await admin.on('cpu002', ALL_HOOKS);
    await assertOn(cluster, ['ctl1'], 'sinfo -h -t drain,down -o %E', '');
    await admin.on('cpu002', 'pact-node hook idle');
    // The controller can notice the missing slurmd at any time. A second drain cannot know who has stopped it.
    await admin.on('ctl1', 'scontrol update NodeName=cpu002 State=NoResp');
    await admin.on('cpu002', 'pact-node hook health && pact-node hook idle');
    await assert.rejects(admin.on('cpu002', 'pact-node hook resume'), /stays drained until slurmd runs/u);
    await admin.on('cpu002', 'systemctl start slurmd && pact-node hook recover');
    await assertOn(cluster, ['ctl1'], 'sinfo -h -t drain,down -o %E', '');
  },

  async 'the hooks undo a munge key that only one node has, although all of its units run'(cluster) {
    const { admin } = cluster;
    const key = { content: 'x'.repeat(64), mode: '0400', owner: 'munge:munge', restart: 'munge' };
    await assert.rejects(
      admin.run(rollOut('cpu002', { files: { '/etc/munge/munge.key': key } })),
      /cpu002: failed: the hook health[^]*the Slurm controller does not answer/u,
    );
    assertRanOn(await admin.on('ctl1', 'srun -N3 hostname'), COMPUTE_NODES);
  },
};

/** Asserts that all compute nodes have passed the newest rollout. The status has one line per result of the observer. */
export async function assertAllPassed({ admin }: Cluster): Promise<void> {
  const status = await admin.run('pact-journal rollout status');
  const passed = status.match(/\S+(?=: passed)/gu) ?? assert.fail(status);
  assert.equal(await admin.run(`nodeset --fold '${passed.join()}'`), 'cpu[001-003]', status);
}

export async function startJob(cluster: Cluster, node: NodeName): Promise<string> {
  const job = await cluster.admin.on('ctl1', `sbatch --parsable -o /dev/null -w ${node} --wrap "sleep 1d"`);
  await awaitOn(cluster, [node], 'pgrep -xfc "sleep 1d"', '1');
  return job;
}

async function checkUndone(cluster: Cluster, start: () => Promise<unknown>): Promise<void> {
  const { admin } = cluster;
  const jobs = await Promise.all([startJob(cluster, 'cpu002'), startJob(cluster, 'cpu003')]);
  const traces = (): Promise<readonly string[]> => Promise.all(OTHERS.map((node) => admin.on(node, TRACES)));
  const [before, good] = await Promise.all([traces(), admin.on('cpu001', 'sha256sum /etc/slurm/slurm.conf')]);

  await start();
  const { output, succeeded } = await admin.try('pact-journal rollout status --wait');
  assert.ok(!succeeded, output);
  assert.match(output, /^ +cpu001: failed: slurmd\.service does not run\n(?: {4}.*\n)*? {4}.*SlurmdTimeot/mu);
  const entry = /reverted by entry (\d+): wave 1 failed/u.exec(output)?.[1] ?? assert.fail(output);
  assert.match(
    await admin.run(`pact-journal show ${entry}`),
    /Rollback[^]*cpu001: slurmd\.service does not run/u,
  );

  await awaitOn(cluster, ['cpu001'], 'systemctl is-active slurmd && pact-node diff', 'active');
  await assertOn(cluster, NODE_NAMES, 'sha256sum /etc/slurm/slurm.conf', good);
  assert.deepEqual(await traces(), before);
  await assertOn(cluster, ['ctl1'], `squeue -h -j ${jobs.join()} -o %T`, 'RUNNING\nRUNNING');
  await assertOn(cluster, ['cpu002', 'cpu003'], 'pgrep -xfc "sleep 1d"', '1');
  assertRanOn(await admin.on('ctl1', `scancel ${jobs.join(' ')} && srun -N3 hostname`), COMPUTE_NODES);
}
