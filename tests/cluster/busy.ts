/** The default `apply` of the example site, on a cluster with running jobs. Slurm itself says whether a job was lost. */
import assert from 'node:assert/strict';
import {
  assertCanaryReverted,
  assertOn,
  assertRanOn,
  awaitBoot,
  awaitMembers,
  awaitOn,
  COMPUTE_NODES,
  powerOn,
  WITHOUT_STEP,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { MEMBERS } from './members.ts';
import { NODE_NAMES, type NodeName } from './network.ts';
import { eventually } from './processes.ts';
import { startJob } from './rollouts.ts';

const APPLY = 'pact-journal apply site';
const BOOT = 'cat /proc/sys/kernel/random/boot_id';
const MTU = 'cat /sys/class/net/eth0/mtu';
const JOB = 'pgrep -xf "sleep 1d"';

export const addFile = (line: string): string => `sed -i '/^\\[global.files\\]/a ${line}' site/site.toml`;

/** Starts a job on each node, runs `work`, and asserts that the same processes still run. */
export async function underJobs(
  cluster: Cluster,
  nodes: readonly NodeName[],
  work: () => Promise<void>,
): Promise<void> {
  const { admin } = cluster;
  const jobs = await Promise.all(nodes.map((node) => startJob(cluster, node)));
  const processes = (): Promise<readonly string[]> =>
    Promise.all(nodes.map((node) => admin.on(node, `${BOOT}; ${JOB}`)));
  const before = await processes();
  await work();
  assert.deepEqual(await processes(), before);
  await assertOn(
    cluster,
    ['ctl1'],
    `squeue -h -j ${jobs.join()} -o %T`,
    jobs.map(() => 'RUNNING').join('\n'),
  );
  await admin.on('ctl1', `scancel ${jobs.join(' ')}`);
}

export async function assertInService(cluster: Cluster): Promise<void> {
  await awaitOn(cluster, ['ctl1'], 'sinfo -h -t drain,down -o %E', '');
  assertRanOn(await cluster.admin.on('ctl1', 'srun -N3 hostname'), COMPUTE_NODES);
}

/** Applies an edited site that must be undone, and restores the site. Returns the output. */
export async function applyBad({ admin }: Cluster, edit: string, flags = ''): Promise<string> {
  const { output, succeeded } = await admin.try(`cp -a site good && ${edit} && ${APPLY} --wait ${flags}`);
  await admin.run('cp -a good/. site && rm -r good');
  assert.ok(!succeeded, output);
  return output;
}

export const BUSY: Checks = {
  async 'a file and a munge key change under jobs, and the port of the controller changes without a drain'(
    cluster,
  ) {
    const { admin } = cluster;
    await underJobs(cluster, COMPUTE_NODES, async () => {
      await admin.run(`${addFile('"/etc/motd" = { content = "Friday" }')} && ${APPLY} && ${APPLY} --wait`);
      await assertOn(cluster, NODE_NAMES, 'cat /etc/motd', 'Friday');
      await admin.run(`head -c 128 /dev/urandom >site/secrets/munge.key && ${APPLY} --wait`);
      await assertOn(
        cluster,
        NODE_NAMES,
        'sha256sum </etc/munge/munge.key',
        await admin.run('sha256sum <site/secrets/munge.key'),
      );
    });
    await assertInService(cluster);
    await admin.run(
      `echo SlurmctldPort=6820 >>site/files/slurm.liquid && ${APPLY} --together --accept-loss port --wait`,
    );
    await assertInService(cluster);
    await assertOn(cluster, ['ctl1'], 'grep -c pact-rollout /var/log/slurm/slurmctld.log || :', '0');
  },

  async 'a plain apply reverts a lockout under jobs'(cluster) {
    await underJobs(cluster, COMPUTE_NODES, async () => {
      const output = await applyBad(
        cluster,
        addFile('"/etc/pam.d/common-session" = { content = "session required pam_typo.so" }'),
      );
      assertCanaryReverted(output, /root could log in before this change/u);
    });
    await assertOn(cluster, NODE_NAMES, 'id -un', 'root');
  },

  async 'an undo resumes the nodes that Slurm has drained because of the change'(cluster) {
    assert.match(
      await applyBad(cluster, `sed -i 's/"CPUs=1"/"CPUs=1 RealMemory=25600000"/' site/site.toml`),
      /controller rejects/u,
    );
    await assertInService(cluster);
  },

  async 'a reboot waits for each job, and survives a dead node and a new leader while other changes proceed'(
    cluster,
  ) {
    const { admin, machines, members } = cluster;
    const status = (expected: RegExp): Promise<void> =>
      eventually(async () => assert.match(await admin.run('pact-journal rollout status'), expected));
    const doomed = await startJob(cluster, 'cpu003');
    await underJobs(cluster, ['cpu001'], async () => {
      const mtu = await admin.on('cpu001', MTU);
      await admin.run(
        `printf '[vclusters.compute.network.eth0]\\nmtu = 1400\\n' >>site/site.toml && ${APPLY} --reboot --silent-after 40s ${WITHOUT_STEP}`,
      );
      await status(/cpu002: passed/u);
      await awaitOn(cluster, ['ctl1'], 'sinfo -h -t drng -o %N', 'cpu[001,003]');
      assert.match(await admin.run('pact-journal rollout status --json'), /"jobs_end_by": ?"\d{4}-/u);
      await admin.run(`${addFile('"/etc/issue" = { content = "second" }')} && ${APPLY}`);
      await awaitOn(cluster, NODE_NAMES, 'cat /etc/issue', 'second');
      await eventually(async () =>
        assert.doesNotMatch(await admin.run('pact-journal rollout status'), /issue/u),
      );

      await machines.cpu003.powerOff();
      const { leader_id } = JSON.parse(await admin.run('pact-journal status --json')) as {
        readonly leader_id: number;
      };
      const leader = MEMBERS[leader_id - 1] ?? assert.fail('there is no leader');
      await members.crash(leader);
      members.start(leader);
      await awaitMembers(cluster);
      await status(/complete, committed[^]*cpu001: waiting/u);
      await admin.run('pact-journal set files /etc/urgent --content third --node cpu001 --now --wait');
      await assertOn(cluster, ['cpu001'], `cat /etc/urgent; ${MTU}; pact-node diff`, `third\n${mtu}`);
    });
    await admin.on('ctl1', `scancel ${doomed}`);
    await powerOn(cluster, ['cpu003']);
    await eventually(() => assertOn(cluster, ['cpu001'], MTU, '1400'));
    await eventually(() => assertOn(cluster, COMPUTE_NODES, MTU, '1400'));
    await awaitBoot(cluster, COMPUTE_NODES);
    await assertInService(cluster);
  },
};
