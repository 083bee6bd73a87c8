/** A reservation keeps users' jobs off the canary n2, which n1 observes. Slurm's own record of the jobs gives each result. */
import assert from 'node:assert/strict';
import { eventually } from '../cluster/processes.ts';
import type { TestNode } from '../undo/node.ts';
import { ACCOUNTING, file, type SlurmSite } from './site.ts';

/** The machines have no sshd. */
const WITHOUT_STEP = '--accept-loss=observer:step';
const CHANGES = '/var/log/changes';
const SBATCH = 'sbatch --parsable -D /tmp -o /dev/null -w n2';
const AS_ALICE = 'runuser -u alice --';
const QUEUE = `${AS_ALICE} ${SBATCH} --array=1-500 --wrap 'sleep 1'`;
const RESERVATIONS = 'scontrol -o show reservation';
const MAINTENANCE =
  'scontrol create reservation ReservationName=work StartTime=now Duration=60 Nodes=ALL Users=root Flags=maint,ignore_jobs';
const ASSOCIATIONS = 'sacctmgr -i add account science; sacctmgr -i add user alice,pact-test account=science';

/** The node logs the time of each change, and of each revert. */
const script = (name: 'epilog' | 'prolog', line: string): string =>
  file(
    `/etc/slurm/${name}`,
    `#!/bin/sh\n${line}\n`,
    `mode = "0755", run = ["sh", "-c", "date +%s >>${CHANGES}"]`,
  );

async function addCanary(site: SlurmSite, settings = ''): Promise<TestNode> {
  await site.run('scancel --me; echo SwitchName=leaf Nodes=n1,n2 >/etc/slurm/topology.conf');
  const config = site.config(/$/u, `Prolog=/etc/slurm/prolog\nEpilog=/etc/slurm/epilog\n${settings}`);
  await site.apply(config + script('prolog', ':') + script('epilog', ':'));
  const canary = await site.addNode();
  for (const node of [site, canary]) await node.run('useradd --uid 2000 alice');
  await site.pact('policy', 'set', 'site', '--set=observers=["n1"]');
  await eventually(() => site.run('sinfo -h -n n2 -o %T | grep -x idle'), 60_000);
  return canary;
}

async function addCanaryWithAccounting(site: SlurmSite, settings = ''): Promise<TestNode> {
  await site.startDatabase();
  const canary = await addCanary(site, ACCOUNTING + settings);
  await site.run(ASSOCIATIONS);
  await eventually(() => site.run(`${AS_ALICE} ${SBATCH} --test-only --wrap true`));
  await assert.rejects(site.run(`runuser -u daemon -- ${SBATCH} --wrap true`), /Invalid account/u);
  return canary;
}

async function startChange(
  site: SlurmSite,
  canary: TestNode,
  toml: string,
  healthyFor = '1s',
): Promise<void> {
  await canary.run(`: >${CHANGES}`);
  await site.startOnSecond(toml, WITHOUT_STEP, `--healthy-for=${healthyFor}`);
}

/** Returns the last status of the rollout, once its reservation is gone. */
async function awaitEnd(site: SlurmSite): Promise<string> {
  const status = await site.pact('rollout', 'status', '--wait').catch(String);
  await eventually(async () => assert.doesNotMatch(await site.run(RESERVATIONS), /pact-test-/u, status));
  return status;
}

/** Asserts that alice's jobs have stayed off the canary from its change until its last test job, and now run there again. */
async function assertProtected(site: SlurmSite, canary: TestNode): Promise<void> {
  const times = async (user: string, field: string): Promise<readonly number[]> => {
    const output = await site.run(
      `SLURM_TIME_FORMAT=%s squeue -h -t R,CG,CD,CA,F -w n2 -u ${user} -O ${field}`,
    );
    return output.split('\n').map(Number);
  };
  const changedAt = Number(await canary.run(`head -n 1 ${CHANGES}`));
  const testedAt = Math.max(...(await times('pact-test', 'EndTime')));
  assert.ok(changedAt > 0 && testedAt > changedAt, 'no test job has ended after the change');
  await eventually(
    async () => assert.ok(Math.max(...(await times('alice', 'StartTime'))) >= testedAt),
    90_000,
  );
  const starts = await times('alice', 'StartTime');
  assert.deepEqual(
    starts.filter((start) => start > changedAt && start < testedAt),
    [],
  );
  assert.doesNotMatch(await site.run('squeue -h -t all -u alice -o "%T %r"'), /FAIL|held/u);
}

async function assertBadEpilogIsReverted(site: SlurmSite, canary: TestNode): Promise<void> {
  await startChange(site, canary, script('epilog', 'exit 1'));
  const status = await awaitEnd(site);
  assert.match(status, /reverted on 1 of 1[^]*Epilog error/u);
  assert.match(status, /the revert has passed the test on n2/u);
}

async function assertCommitted(site: SlurmSite): Promise<void> {
  assert.match(await awaitEnd(site), /complete, committed[^]*works from n1: .*job/u);
}

async function tryEpilogsUnderQueue(site: SlurmSite, canary: TestNode): Promise<void> {
  await site.run(QUEUE);
  await assertBadEpilogIsReverted(site, canary);
  await assertProtected(site, canary);
  await startChange(site, canary, script('epilog', 'exit 0'));
  await assertCommitted(site);
  await assertProtected(site, canary);
}

export const RESERVATION_CHECKS: Readonly<Record<string, (site: SlurmSite) => Promise<void>>> = {
  async "reservations: no user's job meets an untested epilog"(site) {
    await tryEpilogsUnderQueue(site, await addCanary(site));
  },

  async 'reservations: they work with enforced associations'(site) {
    await tryEpilogsUnderQueue(site, await addCanaryWithAccounting(site));
  },

  async 'reservations: a maintenance can begin during a test, or before it'(site) {
    const canary = await addCanary(site);
    const job = await site.run(`${SBATCH} --wrap 'sleep 1d'`);
    await eventually(() => site.run(`squeue -h -t R -j ${job} | grep n2`));
    await startChange(site, canary, script('epilog', 'exit 0'));
    await eventually(() => site.run(`${RESERVATIONS} | grep pact-test-`));
    await site.run(`${MAINTENANCE}; scancel ${job}`);
    await assertCommitted(site);
    await assertBadEpilogIsReverted(site, canary);
    assert.match(await site.run(RESERVATIONS), /^ReservationName=work .* Nodes=n\[1-2\] .*State=ACTIVE/u);
    assert.equal(await site.run('sinfo -h -n n2 -o "%T %E"'), 'maint none');
  },

  async 'reservations: if one is deleted, the undo names the failed job and releases the held one'(site) {
    // The observer asks sacct only about a rollout that is older than MinJobAge.
    const canary = await addCanaryWithAccounting(site, 'MinJobAge=10\n');
    await startChange(site, canary, script('prolog', '[ "$SLURM_JOB_USER" = root ]'), '30s');
    await eventually(() => canary.run(`[ -s ${CHANGES} ]`), 120_000);
    const failed = await site.run(`${SBATCH} --wrap false`);
    const held = await site.run(`${AS_ALICE} ${SBATCH} --dependency=afterany:${failed} --wrap true`);
    const name = await site.run(`${RESERVATIONS} | grep -o 'pact-test-[0-9]*'`);
    await eventually(() => site.run(`scancel -u pact-test; scontrol delete ReservationName=${name}`));
    await eventually(() => site.run(`squeue -h -j ${held} -o %r | grep 'launch failed requeued held'`));
    const status = await awaitEnd(site);
    assert.match(status, new RegExp(`1 user's job failed on the changed nodes: root ${failed}$`, 'mu'));
    assert.match(status, new RegExp(`held after a failed launch, and now released: alice ${held}$`, 'mu'));
    // Slurm delays a requeued job for two minutes.
    await site.run(`scontrol update JobId=${held} StartTime=now`);
    await eventually(() => site.run(`sacct -nX -j ${held} -o State | grep COMPLETED`), 90_000);
  },
};
