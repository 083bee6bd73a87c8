/** How a compute node leaves service, and returns to it. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ACCOUNT, OUTAGE } from './cluster.ts';
import { BEFORE, BOOT, ComputeNode, DRAIN, NONE } from './compute-node.ts';

const DRAINS = 'NodeName=n1 State=DRAIN Reason=pact-rollout';
const RESUMES = 'NodeName=n1 State=RESUME';
const FAILED_JOB = 'pact-test: the test job failed';

async function drained(node = new ComputeNode()): Promise<ComputeNode> {
  expect(await node.hook('idle', DRAIN)).toBe('0');
  node.calls.length = 0;
  return node;
}

/** One machine whose two slurmd serve the nodes n1 and n2. */
const twins = (): ComputeNode =>
  new ComputeNode(['n1', 'n2', 'n3']).on(/^pgrep -ax slurmd$/u, [
    0,
    '7 slurmd -N n1\n8 slurmd -DNn2\n9 slurmd\n',
  ]);

describe('the hook `jobs`', () => {
  it("prints the latest end of each user's job on this machine", async () => {
    const node = twins();
    node.addJob('n1', { endsAt: 5_000 });
    node.addJob('n2');
    node.addJob('n3', { endsAt: 1 });
    node.addJob('n1', { state: 'COMPLETING' });
    node.addPlaceholder('n1');
    expect(await node.hook('jobs')).toBe('0 5000\nunlimited');
  });

  it('warns of a node that gets no jobs', async () => {
    expect(await new ComputeNode().stopSlurmd().hook('jobs')).toMatch(
      /^0 slurm:service is not checked.*slurmd does not run$/u,
    );
    expect(await new ComputeNode().enter('DOWN+DRAIN', 'fan').hook('jobs')).toMatch(
      /^0 slurm:service .*n1 is DOWN\+DRAIN \(fan\)$/u,
    );
  });

  it('fails if it cannot list the processes', async () => {
    const node = new ComputeNode().on(/^pgrep/u, [2, '', 'bad option']);
    expect(await node.hook('jobs')).toBe('1 cannot list the processes: bad option');
  });
});

describe('the hook `idle`', () => {
  it('waits for the jobs of all its nodes, and cancels only their placeholders', async () => {
    const node = twins();
    const jobs = [node.addJob('n2', { endsAt: 100 }), node.addJob('n1', { user: ACCOUNT, endsAt: 9 })];
    jobs.push(node.addPlaceholder('n2'), node.addPlaceholder('n3'));
    jobs.push(node.addJob('n1', { options: ['--job-name=pact-test-placeholder'], endsAt: 9 }));
    expect(await node.hook('idle', DRAIN)).toBe('0');
    expect(jobs.map(({ state }) => state)).toEqual([
      'COMPLETED',
      'COMPLETED',
      'CANCELLED',
      'RUNNING',
      'COMPLETED',
    ]);
    expect(node.updates).toEqual([DRAINS, DRAINS.replace('n1', 'n2')]);
  });

  it('does not ask the controller for jobs while a step runs', async () => {
    const node = new ComputeNode();
    const steps = ['366', '366'];
    const stepsAtQuestions: number[] = [];
    node.on(/^pgrep -f \^slurmstepd/u, () => (steps.length > 0 ? [0, steps.pop() ?? ''] : NONE));
    node.on(/^squeue/u, () => void stepsAtQuestions.push(steps.length));
    expect([await node.hook('idle', DRAIN), stepsAtQuestions]).toEqual(['0', [0]]);
  });

  it('waits for a step that the controller no longer knows', async () => {
    const node = new ComputeNode();
    const steps: string[] = [];
    node.on(/^pgrep -f/u, () => (steps.length > 0 ? [0, steps.pop() ?? ''] : NONE));
    node.on(/^squeue/u, () => void steps.push('366', '366'));
    expect([await node.hook('idle', DRAIN), steps]).toEqual(['0', []]);
  });

  it('does not take an outage of the controller for the end of the jobs', async () => {
    const node = new ComputeNode();
    const job = node.addJob('n1', { endsAt: 100 });
    node.on(/^squeue/u, () => (node.now < 50 ? OUTAGE : undefined));
    expect([await node.hook('idle', DRAIN), job.state]).toEqual(['0', 'COMPLETED']);
  });

  it('needs the controller only while slurmd runs', async () => {
    const node = new ComputeNode().on(/^scontrol|^squeue/u, OUTAGE);
    expect(await node.hook('idle', DRAIN)).toBe(
      '1 cannot ask Slurm for its nodes: Unable to contact slurm controller',
    );
    expect(await node.stopSlurmd().hook('idle', DRAIN)).toBe('0');
  });

  it('fails if Slurm refuses the drain', async () => {
    expect(await new ComputeNode().on(/ update /u, [1, '', 'Access denied']).hook('idle', DRAIN)).toBe(
      '1 Access denied',
    );
  });

  it('does nothing on a machine that is no compute node', async () => {
    const node = new ComputeNode().stopSlurmd().on(/is-enabled/u, NONE);
    node.addJob('n1');
    for (const name of ['jobs', 'idle', 'resume', 'undone'] as const)
      expect(await node.hook(name, DRAIN)).toBe('0');
    expect(node.calls.filter((line) => /^s(?!ystemctl)/u.test(line))).toEqual([]);
  });

  it('leaves a node in the state FUTURE alone', async () => {
    const node = new ComputeNode().enter('FUTURE').on(/--nodelist/u, [1, '', 'Invalid node name']);
    expect([await node.hook('idle', DRAIN), node.updates]).toEqual(['0', []]);
    expect(await node.hook('jobs')).toMatch(/^0 slurm:service is not checked.*n1 is FUTURE$/u);
  });
});

describe("a machine finds its node, and never drains another machine's", () => {
  it.each([
    [{ n1: 'n1', b: 'localhost' }, 'n1'],
    [{ n1: 'other', a: 'n1.example.org', b: 'n1' }, 'b'],
    [{ a: 'n1-ib', b: 'n1.example.org' }, 'b'],
    [{ a: 'localhost', b: 'n1-ib' }, 'b'],
    [{ a: 'other', b: 'localhost' }, 'b'],
  ])('among the hosts %j', async (hostnames, name) => {
    const node = new ComputeNode(Object.keys(hostnames)).on(/^getent hosts n1.example.org$/u, [
      0,
      '10.0.0.1  n1-ib\n',
    ]);
    node.host.kernel.hostname = () => 'n1.example.org';
    for (const [each, hostname] of Object.entries(hostnames)) node.hostnames.set(each, hostname);
    expect([await node.hook('idle', DRAIN), node.updates]).toEqual(['0', [DRAINS.replace('n1', name)]]);
  });

  it('without the list of all nodes, if it has the usual name', async () => {
    const node = new ComputeNode().on(/show node$/u, OUTAGE);
    node.host.kernel.hostname = () => 'n1.example.org';
    expect(await node.hook('jobs')).toBe('0');
  });

  it('by the name that slurmd has got', async () => {
    const node = new ComputeNode(['n1', 'gpu7']).on(/^pgrep -ax slurmd$/u, [0, '7 slurmd -N gpu7\n']);
    expect([await node.hook('idle', DRAIN), node.updates]).toEqual(['0', [DRAINS.replace('n1', 'gpu7')]]);
  });

  it('or fails while slurmd runs', async () => {
    const node = new ComputeNode(['n2']);
    expect(await node.hook('idle', DRAIN)).toBe('1 slurmd runs, but Slurm has no node for n1');
    expect([await node.stopSlurmd().hook('jobs'), node.updates]).toEqual(['0', []]);
  });
});

describe('the hook `resume`', () => {
  const REPAIR = 'repair and resume it, or drain it with your own reason';

  it.each([
    ['IDLE+DRAIN', 'pact-rollout', 'RESUME'],
    ['DOWN+DRAIN', 'pact-rollout  :  Not responding : reboot timed out', 'RESUME'],
    ['DOWN', 'pact-rollout : Not responding', 'RESUME'],
    ['DOWN', 'Reboot ASAP : reboot issued', 'RESUME'],
    ['IDLE+DRAIN', 'gres/gpu count reported lower than configured', 'RESUME'],
    ['IDLE+DRAIN+REBOOT_REQUESTED', 'pact-rollout', 'UNDRAIN'],
    ['DOWN+DRAIN+POWER_DOWN', 'pact-rollout', 'RESUME'],
    ['IDLE+DRAIN NextState=RESUME', 'pact-rollout', 'RESUME'],
  ])('returns a node from %s, %s with %s', async (flags, reason, state) => {
    const node = (await drained()).enter(flags, reason);
    expect([await node.hook('resume'), node.updates]).toEqual(['0', [`NodeName=n1 State=${state}`]]);
    expect(existsSync(`${node.host.state}/drained-nodes`)).toBe(false);
  });

  it.each([
    ['IDLE+DRAIN+INVALID_REG', 'Low RealMemory', 'the controller rejects it'],
    ['REBOOT_ISSUED', 'pact-rollout : reboot issued', 'Slurm is rebooting it'],
    ['DOWN+REBOOT_REQUESTED', 'pact-rollout', 'Slurm is rebooting it'],
    ['IDLE+DRAIN', 'Epilog error', REPAIR],
    ['IDLE+DRAIN', 'NHC: check_fs_mount', REPAIR],
    ['DOWN', 'Kill task failed : Not responding', REPAIR],
  ])('fails for a node in %s, %s', async (flags, reason, obstacle) => {
    const node = (await drained()).enter(flags, reason);
    expect([await node.hook('resume'), node.updates]).toEqual([
      `1 n1 is ${flags} (${reason}): ${obstacle}`,
      [],
    ]);
  });

  it.each([
    ['IDLE+FAIL', 'pact-rollout', 'root'],
    ['FUTURE', 'pact-rollout', 'root'],
    ['IDLE+DRAIN+POWER_DOWN', 'pact-rollout', 'root'],
    ['IDLE+DRAIN+REBOOT_REQUESTED NextState=DOWN', 'pact-rollout', 'root'],
    ['IDLE+DRAIN', 'pact-rollout : Not responding : ticket 7', 'slurm'],
    ['IDLE+DRAIN', 'pact-rollout : was Not responding', 'slurm'],
    ['IDLE+DRAIN', 'pact-rollout : Not responding again', 'slurm'],
    ['DOWN+DRAIN', 'fan : Not responding', 'slurm'],
    ['IDLE+DRAIN', 'ticket 7: Low RealMemory, Epilog error, NHC', 'slurm'],
    ['IDLE+DRAIN', 'none of the GPUs works', 'slurm'],
    ['IDLE+DRAIN', 'Low RealMemory', 'root'],
    ['IDLE+DRAIN', FAILED_JOB, 'root'],
  ])('leaves a node in %s, %s from %s, and says so', async (flags, reason, author) => {
    const node = (await drained()).enter(flags, reason, { author });
    expect(await node.hook('health')).toMatch(
      /^0 slurm:resume is not checked.*its drain was taken over: n1 is /u,
    );
    expect([await node.hook('resume'), node.updates]).toEqual(['0', []]);
  });

  it.each([
    ['IDLE+DRAIN', 'Low RealMemory', []],
    ['DOWN', 'pact-rollout : Not responding', []],
    ['IDLE+FAIL', 'fan', []],
    ['IDLE+DRAIN', 'pact-rollout', [RESUMES]],
  ])('after an earlier %s, %s, makes the updates %j', async (flags, reason, updates) => {
    const node = new ComputeNode().enter(flags, reason);
    await node.hook('idle', DRAIN);
    expect(await node.hook('health')).toMatch(
      updates.length > 0 ? /^0$/u : /^0 slurm:service is not checked/u,
    );
    expect([await node.hook('resume'), node.updates]).toEqual(['0', updates]);
  });

  it('does not blame a person for a drain by NHC, although root has written it', async () => {
    const node = (await drained()).enter('IDLE+DRAIN', 'NHC: check_fs_mount', { author: 'root' });
    expect(await node.hook('resume')).toMatch(/^1 n1 is IDLE\+DRAIN/u);
  });

  it('leaves a recent drain by Slurm on a node that has never drained for a rollout', async () => {
    const node = new ComputeNode().enter('IDLE+DRAIN', 'Low RealMemory');
    expect([await node.hook('recover'), node.updates]).toEqual(['0', []]);
  });

  it('recognizes its reason without an author and a time', async () => {
    const node = new ComputeNode();
    node.on(/show node/u, () =>
      node.updates.length > 0
        ? undefined
        : [0, 'NodeName=n1 NodeHostName=n1 State=IDLE+DRAIN Reason=pact-rollout\n'],
    );
    expect([await node.hook('resume'), node.updates]).toEqual(['0', [RESUMES]]);
  });

  it('ends a drain for a rollout even without a record', async () => {
    const node = new ComputeNode().enter('IDLE+DRAIN', 'pact-rollout');
    node.resumesAs = { flags: 'DOWN', reason: 'Not responding' };
    expect(await node.hook('recover')).toMatch(/has not returned to service$/u);
    node.resumesAs = { flags: 'IDLE', reason: '' };
    expect([await node.hook('recover'), node.updates]).toEqual(['0', [RESUMES, RESUMES]]);
  });

  it('stays responsible for its nodes across a second drain', async () => {
    const node = (await drained(twins()))
      .enter('DOWN', 'Not responding')
      .enter('DOWN', 'Not responding', { name: 'n2' });
    await drained(node);
    expect([await node.hook('resume'), node.updates]).toEqual(['0', [RESUMES, RESUMES.replace('n1', 'n2')]]);
  });

  it.each([
    ['IDLE+DRAIN', 'Low RealMemory', BOOT, [RESUMES]],
    ['IDLE+DRAIN', 'Low RealMemory', BOOT - 1, []],
    ['IDLE+DRAIN', 'NHC: check_fs_mount', BOOT + 1, []],
    ['DOWN', 'pact-rollout : Not responding', BOOT - 1, [RESUMES]],
  ])('after a reboot without a disk, judges %s, %s from %d', async (flags, reason, time, updates) => {
    const node = (await drained()).enter(flags, reason, { time });
    rmSync(`${node.host.state}/drained-nodes`);
    writeFileSync(`${node.host.state}/drained`, 'resume\n');
    expect([await node.hook('resume'), node.updates]).toEqual(['0', updates]);
  });

  it.each([
    ['IDLE+NOT_RESPONDING', '', '1 n1 is IDLE+NOT_RESPONDING: it has not returned to service'],
    ['DOWN', 'pact-rollout', '1 n1 is DOWN (pact-rollout): it has not returned to service'],
    ['IDLE+DRAIN', 'Low CPUs', '1 n1 is IDLE+DRAIN (Low CPUs): it has not returned to service'],
    ['IDLE+DRAIN', 'pact-rollout', '0'],
    ['IDLE+DRAIN', 'fan', '0'],
  ])('judges a node that then becomes %s, %j', async (flags, reason, expected) => {
    const node = await drained();
    node.resumesAs = { flags, reason };
    expect(await node.hook('resume')).toBe(expected);
  });

  it('waits for a node that a person has resumed, but not for one that it has never drained', async () => {
    const node = await drained(twins().enter('DOWN', 'fan', { name: 'n2' }));
    node.enter('IDLE+NOT_RESPONDING', 'pact-rollout').enter('IDLE+NOT_RESPONDING', '', { name: 'n2' });
    expect(await node.hook('resume')).toBe('1 n1 is IDLE+NOT_RESPONDING: it has not returned to service');
    expect([await node.enter('IDLE').hook('resume'), node.updates]).toEqual(['0', []]);
  });

  it('keeps a node drained if the change has stopped its slurmd', async () => {
    const node = (await drained()).stopSlurmd();
    expect([await node.hook('resume'), node.updates]).toEqual(['1 n1 stays drained until slurmd runs', []]);
    rmSync(node.host.run, { recursive: true });
    expect(await node.hook('resume')).toBe('1 n1 stays drained until slurmd runs');
    expect(await node.enter('IDLE+DRAIN', 'fan').hook('resume')).toBe('0');
  });

  it('needs no slurmd only if the node has had none since its drain', async () => {
    const node = await drained(new ComputeNode().stopSlurmd());
    node.resumesAs = { flags: 'IDLE+NOT_RESPONDING', reason: '' };
    expect([await node.hook('resume'), node.updates]).toEqual(['0', [RESUMES]]);
    await drained(await drained(node));
    expect(await node.hook('resume')).toBe('1 n1 stays drained until slurmd runs');
  });

  it('needs a slurmd that has started between the drain and the change', async () => {
    const node = await drained(new ComputeNode().stopSlurmd());
    await node.on(/^pgrep -ax slurmd$/u, [0, '7 slurmd']).hook('health', BEFORE);
    expect(await node.stopSlurmd().hook('resume')).toBe('1 n1 stays drained until slurmd runs');
  });
});

describe('the hook `undone`', () => {
  async function changed(node = new ComputeNode()): Promise<ComputeNode> {
    await node.hook('health', BEFORE);
    return node;
  }

  it.each([
    ['IDLE+DRAIN', 'Prolog error', 'slurm', [RESUMES]],
    ['IDLE+DRAIN+INVALID_REG', 'wrong topology', 'slurm', [RESUMES]],
    ['DRAIN+INVALID_REG+NOT_RESPONDING', 'wrong topology', 'slurm', [RESUMES]],
    ['IDLE+DRAIN', 'Low RealMemory', 'root', []],
    ['IDLE+FAIL', 'Prolog error', 'root', []],
    ['IDLE+DRAIN', 'Kill task failed', 'slurm', []],
    ['IDLE+DRAIN', `${FAILED_JOB} : Not responding`, 'root', [DRAINS, RESUMES]],
  ])('after %s, %s from %s, makes the updates %j', async (flags, reason, author, updates) => {
    const node = (await changed()).enter(flags, reason, { author });
    expect([await node.hook('undone'), node.updates]).toEqual(['0', updates]);
  });

  it('keeps a node with a failed test job drained while the change remains', async () => {
    const node = (await changed()).enter('IDLE+DRAIN', FAILED_JOB);
    expect([await node.hook('undone', { PACT_UNDO_REMAINS: 'reboot' }), node.updates]).toEqual([
      '0',
      [DRAINS],
    ]);
  });

  it.each([
    ['IDLE', '', [DRAINS]],
    ['IDLE+DRAIN', FAILED_JOB, [DRAINS]],
    ['IDLE+DRAIN', 'Epilog error', [RESUMES, DRAINS]],
    ['IDLE+DRAIN', 'pact-rollout', []],
    ['IDLE+DRAIN', 'fan', []],
  ])(
    'keeps the drain for a rollout if a test has left the node in %s, %j',
    async (flags, reason, updates) => {
      const node = (await changed(await drained())).enter(flags, reason);
      expect([await node.hook('undone'), node.updates]).toEqual(['0', updates]);
    },
  );

  it.each(['Prolog error', FAILED_JOB])('leaves a drain from before the change: %s', async (reason) => {
    const node = await changed(twins().enter('IDLE+DRAIN', reason));
    expect([await node.hook('undone'), node.updates]).toEqual(['0', []]);
  });

  it('resumes all nodes on a controller, but only its own ones elsewhere', async () => {
    const [controller, compute] = [new ComputeNode(['n1', 'n2', 'n3']), new ComputeNode(['n1', 'n2', 'n3'])];
    controller.on(/^pgrep -ax slurmctld$/u, [0, '7 slurmctld']);
    for (const node of [controller, compute]) {
      await changed(node);
      for (const name of ['n2', 'n3']) node.enter('IDLE+DRAIN', 'Low CPUs', { name });
      expect(await node.hook('undone')).toBe('0');
    }
    expect([controller.updates, compute.updates]).toEqual([['NodeName=n2,n3 State=RESUME'], []]);
  });

  it('fails if Slurm drains the node again', async () => {
    const node = (await changed()).enter('IDLE+DRAIN', 'Low CPUs');
    node.resumesAs = { flags: 'IDLE+DRAIN', reason: 'Low CPUs' };
    expect(await node.hook('undone')).toBe(
      '1 Slurm has drained these nodes since the change: n1 drained Low CPUs',
    );
  });

  it('does not wait for a healthy node, nor on a controller for the others', async () => {
    const controller = new ComputeNode(['n2'])
      .stopSlurmd()
      .on(/is-enabled/u, NONE)
      .on(/^pgrep -ax slurmctld$/u, [0, '7 slurmctld']);
    for (const node of [new ComputeNode(), controller]) {
      (await changed(node)).enter('IDLE+COMPLETING', '', { name: 'n2' });
      node.host.clock.sleep = () => expect.fail('the hook waits');
      expect(await node.hook('undone')).toBe('0');
    }
  });

  it('cancels all placeholders, and does nothing the second time', async () => {
    const node = await changed(new ComputeNode(['n1', 'n2']));
    const first = node.addPlaceholder('n2');
    await node.hook('undone');
    const second = node.enter('IDLE+DRAIN', 'Prolog error').addPlaceholder('n2');
    await node.hook('undone');
    expect([first.state, second.state, node.updates]).toEqual(['CANCELLED', 'RUNNING', []]);
  });

  it.each([
    ['IDLE+NOT_RESPONDING', 30, 'idle'],
    ['IDLE+COMPLETING+NOT_RESPONDING', 30, 'idle'],
    ['IDLE+COMPLETING', 30, 'idle'],
    ['IDLE+COMPLETING', 60, 'completing'],
  ])('waits less than a minute for a node that is %s for %d s', async (flags, seconds, state) => {
    const node = (await changed(twins())).enter(flags);
    await node.host.clock.sleep(100);
    node.on(/^sinfo/u, () => void (node.now > 100 + seconds && node.enter('IDLE')));
    expect([await node.hook('undone'), node.nodes[0]?.state]).toEqual(['0', state]);
  });
});
