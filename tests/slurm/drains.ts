/** Who returns a node to service, and what a node that is out of service proves. sinfo and squeue give each result. */
import assert from 'node:assert/strict';
import { eventually } from '../cluster/processes.ts';
import { CONFIG, file, type SlurmSite } from './site.ts';

const IDLE = 'PACT_PHASE=drain pact-node hook idle';
const RESUME = 'pact-node hook resume 2>&1';
const UPDATE = 'scontrol update NodeName=n1';
const SHOW = 'scontrol --future -o show node n1';
const QUICK_TIMEOUT = 'SlurmdTimeout=10\nRebootProgram=/bin/true\nResumeTimeout=600';
/** slurmd stays away until the controller has marked the node down. */
const ABSENCE =
  'systemctl stop slurmd; until scontrol show node n1 | grep -q State=DOWN; do sleep 1; done; systemctl start slurmd';

/** A local mirror gets the installed slurmd, and a newer version whose slurmstepd only fails. None has scripts, so the alternatives stay. */
const OFFER_BROKEN_SLURMD = String.raw`mkdir -p /srv/mirror /srv/tree/DEBIAN; cd /srv
  for each in $(dpkg -L slurmd | grep -v ^/etc); do [ ! -f $each ] || install -D $each tree$each; done
  dpkg -s slurmd | grep -E '^(Package|Version|Architecture|Maintainer|Description):' >tree/DEBIAN/control
  rm -f /var/lib/dpkg/info/slurmd.p*
  dpkg-deb -Znone --build tree mirror/old.deb
  sed -i '/^Version:/s/$/+1/' tree/DEBIAN/control; printf '#!/bin/sh\nexit 1\n' >tree/usr/sbin/slurmstepd-wlm
  dpkg-deb -Znone --build tree mirror/new.deb; cd mirror
  for deb in *.deb; do
    dpkg-deb --field $deb; printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' $deb $(wc -c <$deb) $(sha256sum <$deb | cut -c-64)
  done >Packages
  rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/mirror ./' >/etc/apt/sources.list
  { pact-node updates || :; } | grep '^slurmd '`;

const stateOf = (site: SlurmSite, node = 'n1'): Promise<string> =>
  site.run(`sinfo -h -n ${node} -p short -o "%T %E"`);

const awaitState = (site: SlurmSite, state: RegExp, node = 'n1'): Promise<void> =>
  eventually(async () => assert.match(await stateOf(site, node), state), 90_000);

async function assertRunsJobs(site: SlurmSite, node = 'n1'): Promise<void> {
  await awaitState(site, /^idle /u, node);
  assert.equal(await site.run(`srun -D /tmp -w ${node} hostname`), node);
  await awaitState(site, /^idle /u, node);
}

async function emptyWith(site: SlurmSite, settings: string): Promise<void> {
  await site.run('scancel --me');
  await awaitState(site, /^idle /u);
  await site.apply(site.config('ReturnToService=2', settings));
  await awaitState(site, /^idle /u);
}

export const DRAIN_CHECKS: Readonly<Record<string, (site: SlurmSite) => Promise<void>>> = {
  async 'drains: a node returns after an absence that outlasts SlurmdTimeout'(site) {
    for (const mode of ['0', '2']) {
      await emptyWith(site, `ReturnToService=${mode}\n${QUICK_TIMEOUT}`);
      const slow = file(`/etc/slow${mode}`, '', `run = ["sh", "-c", "${ABSENCE}"], timeout = 120`);
      assert.doesNotMatch(await site.rollOut(slow, '--drain', '--healthy-for=1s'), /out of service|slurm:/u);
      assert.match(await stateOf(site), /^idle /u);
      await assertRunsJobs(site);
    }
    assert.equal(
      await site.run('grep -c "n1 not responding, setting DOWN" /var/log/slurm/slurmctld.log'),
      '2',
    );
  },

  async 'drains: a node returns after NHC, a reboot by Slurm, or a rejected registration'(site) {
    await site.apply(site.config('ReturnToService=2', `ReturnToService=0\n${QUICK_TIMEOUT}`));
    // The job keeps this reboot pending.
    await site.run(`timeout 5 env ${IDLE} || :; scontrol reboot n1; ${RESUME}`);
    assert.match(await stateOf(site), /^allocated@/u);
    await site.run('scontrol cancel_reboot n1; scancel --me');

    // NHC writes the first word of an existing reason, a space, and the other words.
    await site.run(`${IDLE}; ${UPDATE} State=DRAIN Reason="pact-rollout "; ${RESUME}`);
    await assertRunsJobs(site);

    await site.run(`${IDLE}; scontrol reboot n1`);
    await awaitState(site, /reboot issued/u);
    assert.match(await site.run(`${RESUME} || :`), /Slurm is rebooting it/u);
    await site.run('echo SLURMD_OPTIONS=-b >/etc/default/slurmd; sleep 2; systemctl restart slurmd');
    await eventually(() => site.run(RESUME), 60_000);
    await site.run(': >/etc/default/slurmd; systemctl restart slurmd');
    await assertRunsJobs(site);

    const restart = 'systemctl restart slurmctld slurmd';
    await site.run(`${IDLE}; sed -i 's/^NodeName=n1/& RealMemory=99999999/' ${CONFIG}; ${restart}`);
    await awaitState(site, /^inval/u);
    assert.match(await site.run(`${RESUME} || :`), /the controller rejects it/u);
    await site.run(`sed -i 's/ RealMemory=99999999//' ${CONFIG}; ${restart}`);
    await eventually(() => site.run(RESUME), 60_000);
    await assertRunsJobs(site);

    await site.run(`${IDLE}; ${UPDATE} State=DRAIN Reason="Kill task failed"`);
    assert.match(await site.run(`${RESUME} || :`), /repair and resume it/u);
    assert.equal(await stateOf(site), 'drained Kill task failed');
  },

  async "drains: a person's request for a busy node keeps the drain"(site) {
    const powerSaving = 'SuspendTime=3600\nSuspendProgram=/bin/true\nResumeProgram=/bin/true';
    await site.apply(site.config('ReturnToService=2', `RebootProgram=/bin/true\n${powerSaving}`));
    for (const request of ['scontrol reboot ASAP nextstate=RESUME n1', `${UPDATE} State=POWER_DOWN_ASAP`]) {
      await site.run(`timeout 3 env ${IDLE} || :; ${request}; ${RESUME}`);
      assert.match(await site.run(SHOW), / State=ALLOCATED\+DRAIN\+(?:REBOOT_REQUESTED|POWER_DOWN)\b/u);
      await site.run(`${UPDATE} State=RESUME`);
    }
  },

  async "drains: a person's FUTURE stays"(site) {
    await emptyWith(site, 'ReturnToService=0');
    await site.run(`${IDLE}; PACT_PHASE=before pact-node hook health; ${UPDATE} State=FUTURE`);
    assert.match(await site.run('pact-node hook health'), /^slurm:resume .*FUTURE/mu);
    await site.run(`${RESUME}; timeout 20 env ${IDLE}; ${RESUME}`);
    assert.match(await site.run(SHOW), / State=FUTURE/u);
  },

  async "drains: a person's state stays, whether it comes before or after the drain"(site) {
    await emptyWith(site, 'ReturnToService=0');
    for (const state of ['FAIL', 'DOWN', 'DRAIN'])
      for (const isBefore of [true, false]) {
        const close = `${UPDATE} State=${state} Reason="bad DIMM"`;
        await site.run(isBefore ? `${close}; ${IDLE}` : `${IDLE}; ${close}`);
        const warning = isBefore ? /^slurm:service .*bad DIMM/mu : /^slurm:resume .*bad DIMM/mu;
        assert.match(
          await site.run('PACT_PHASE=before pact-node hook health; pact-node hook health'),
          warning,
        );
        await site.run(`${RESUME}; pact-node hook recover`);
        assert.match(
          await site.run('scontrol -o show node n1'),
          new RegExp(` State=\\S*${state}.* Reason=bad DIMM`, 'u'),
        );
        await site.run(`${UPDATE} State=RESUME`);
        await awaitState(site, /^idle /u);
      }
  },

  async 'drains: a drained node is no canary of an update, and a node whose test job fails takes no further job'(
    site,
  ) {
    // With a prolog, the hook `health` starts no task, so only the observer can find the fault.
    await emptyWith(site, 'Prolog=/bin/true');
    await site.run(`${UPDATE} State=DRAIN Reason=memory`);
    await site.run('echo SwitchName=leaf Nodes=n1,n2 >/etc/slurm/topology.conf; systemctl restart slurmctld');
    const second = await site.addNode();
    for (const node of [site, second]) await node.run(OFFER_BROKEN_SLURMD);
    await assertRunsJobs(site, 'n2');
    await site.pact('policy', 'set', 'site', '--set=observers=["n1"]');
    const job = await site.run("sbatch --parsable -D /tmp --wrap 'sleep 1d'");
    await site.run('for each in 1 2 3 4 5; do sbatch -D /tmp --wrap true; done');
    await awaitState(site, /^allocated /u, 'n2');

    const flags = '--rollout=1,100% --max-failed=1 --healthy-for=1s --accept-loss=observer:step';
    await site.pact('updates', 'adopt', ...flags.split(' '));
    await awaitState(site, /^draining pact-rollout/u, 'n2');
    await site.run(`scancel ${job}`);
    const status = await site.pact('rollout', 'status', '--wait').catch(String);
    assert.match(
      status,
      /reverted on 1 of 1\n +the revert has passed the test on n2[^]*n2: failed: observer:job/u,
    );
    assert.doesNotMatch(status, /: passed/u);
    assert.equal(await site.run('head -c 4 /usr/sbin/slurmstepd | tail -c 3'), 'ELF');
    // The five jobs would have been held if they had started between the update and its revert.
    await eventually(async () => assert.equal(await site.run('squeue -h -u root'), ''), 60_000);
    assert.equal(await site.run("squeue -h -u root -t CD -n wrap -O RestartCnt | grep -c '^0'"), '5');
    await assertRunsJobs(site, 'n2');
    assert.equal(await stateOf(site), 'drained memory');
  },
};
