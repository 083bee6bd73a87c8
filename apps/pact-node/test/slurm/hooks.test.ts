import { rmSync } from 'node:fs';
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { describe, expect, it } from 'vitest';
import { callHook, slurmHooksOf } from '../../src/hooks.ts';
import { SlurmClient } from '../../src/slurm/client.ts';
import { CheckResults } from '../../src/slurm/observe/results.ts';
import { hasRoom } from '../../src/slurm/observe/test-job.ts';
import { compareJobs, compareNode, takeView } from '../../src/slurm/observe/view.ts';
import { ReplayedNode, VERSIONS, type Printed } from './replay.ts';

const [BEFORE, DRAIN, WATCH] = ['before', 'drain', 'watch'].map((PACT_PHASE) => ({ PACT_PHASE }));

describe.each(VERSIONS)('with Slurm %s', (version) => {
  it('a change that cuts off the controller fails, but a later outage does not', async () => {
    const node = new ReplayedNode(version);
    await node.hook('health', BEFORE);
    expect(await node.hook('health')).toBe('0');
    node.scene = 'noController';
    expect(await node.hook('health')).toMatch(/^1 the Slurm controller does not answer/u);
    expect(await node.hook('health', WATCH)).toBe('0');
  });

  it('a repair passes, and names what was not checked', async () => {
    const node = new ReplayedNode(version);
    node.scene = 'noController';
    expect(await node.hook('health', BEFORE)).toBe('0');
    node.scene = 'busy';
    for (const phase of [{}, WATCH])
      expect(await node.hook('health', phase)).toMatch(
        /^0 slurm:controller,users,submit,node is not checked/u,
      );
  });

  it.each(['jobs', 'idle', 'health', 'resume'] as const)('%s fails without a controller', async (name) => {
    const node = new ReplayedNode(version);
    node.scene = 'noController';
    expect(await node.hook(name)).toMatch(/^1 cannot ask Slurm/u);
  });

  it('a drain outlasts an outage of the controller, because the jobs still run', async () => {
    const node = new ReplayedNode(version);
    const outage: Printed = [
      1,
      '',
      'slurm_load_jobs error: Unable to contact slurm controller (connect failure)',
    ];
    const answers = ['busy', 'outage', 'outage', 'busy', 'drained'];
    node.afterUpdate('drained');
    const { respond } = node;
    node.respond = (line) => {
      if (node.scene !== 'drained' || !/^squeue .*--nodelist=/u.test(line)) return respond(line);
      const answer = answers.shift();
      return answer === 'outage' ? outage : node.recorded(answer === 'busy' ? 'busy' : 'drained', line);
    };
    expect(await node.hook('idle', DRAIN)).toBe('0');
    expect(answers).toEqual([]);
  });

  it('a node drains, and resumes even if the change turns the support off', async () => {
    const node = new ReplayedNode(version);
    expect(await node.hook('jobs')).toMatch(/^0 \w+$/u);
    node.afterUpdate('drained');
    expect([await node.hook('idle', DRAIN), await node.hook('jobs')]).toEqual(['0', '0']);
    rmSync(`${node.host.root}/etc/pact/slurm`);
    expect([await node.hook('resume'), await node.hook('resume')]).toEqual(['0', '']);
    expect(node.updates).toEqual(['NodeName=n1 State=DRAIN Reason=pact-rollout', 'NodeName=n1 State=RESUME']);
  });

  it.each([
    ['busy', ['NodeName=n1 State=RESUME']],
    ['badEpilog', []],
  ] as const)('an undo ends a drain by Slurm only if it is new: %s before', async (scene, expected) => {
    const node = new ReplayedNode(version);
    node.scene = scene;
    // A compute node notes only itself.
    node.respond = (line) => (line === 'pgrep -ax slurmctld' ? [1, ''] : undefined);
    await node.hook('health', BEFORE);
    node.scene = 'badEpilog';
    node.afterUpdate('busy');
    for (const name of ['idle', 'resume', 'undone'] as const) expect(await node.hook(name, DRAIN)).toBe('0');
    expect(node.updates).toEqual(expected);
  });

  it("the observer blames a drain, but not a user's failed or canceled job", async () => {
    const node = new ReplayedNode(version);
    const [slurm, results] = [new SlurmClient(node.host, parseSlurmSettings('')), new CheckResults()];
    const before = await takeView(slurm);
    node.scene = 'badEpilog';
    const after = await takeView(slurm);
    compareNode(results, before, after, 'n1', {});
    await compareJobs(slurm, results, [before, after], ['n1']);
    expect(results.lines).toEqual(['broken scheduler n1 n1 drained Epilog error', 'works queue *']);
    node.respond = (line) => (line.includes('--jobs=') ? [0, ''] : undefined);
    await compareJobs(slurm, results, [before, { ...after, jobs: [] }], []);
    expect(results.lines.at(-1)).toMatch(/^broken queue .*forgotten/u);
  });

  it.each([
    ['drained', 'unknown'],
    ['mixed', 'works'],
  ])('the reason of a failed test job on a node that is %s gives %s', async (state, result) => {
    const slurm = new SlurmClient(new ReplayedNode(version).host, parseSlurmSettings(''));
    const [view, results] = [await takeView(slurm), new CheckResults()];
    const nodes = view.nodes.map((node) => ({ ...node, state, reason: 'pact-test: the test job failed' }));
    compareNode(results, { ...view, nodes }, { ...view, nodes }, 'n1', {});
    expect(results.lines.map((line) => line.split(' ', 3).join(' '))).toEqual([`${result} scheduler n1`]);
  });

  it.each([
    ['alice', 'n1', 1, 'unknown'],
    ['alice', 'n2', 1, 'works'],
    ['alice', 'n2', 5, 'unknown'],
  ])('a requeued job is no evidence: %s on %s, %d times', async (user, nodes, length, expected) => {
    const slurm = new SlurmClient(new ReplayedNode(version).host, parseSlurmSettings(''));
    const [view, results] = [await takeView(slurm), new CheckResults()];
    const running = view.jobs.find(({ state }) => state === 'RUNNING') ?? expect.fail();
    const jobs = Array.from({ length }, (_, id) => ({ ...running, id: String(id), nodes, user }));
    const requeued = jobs.map((job) => ({ ...job, state: 'PENDING', nodes: '', restarts: 1 }));
    await compareJobs(
      slurm,
      results,
      [
        { ...view, jobs },
        { ...view, jobs: requeued },
      ],
      ['n1'],
    );
    expect(results.lines.map((line) => line.split(' ')[0])).toEqual([expected]);
  });

  it.each([
    ['root', true],
    ['pact-test', false],
  ])("only a test job leaves a node free: root's job with account = %s", async (account, isFree) => {
    const node = new ReplayedNode(version, { '/etc/pact/slurm': `account = ${account}` });
    const slurm = new SlurmClient(node.host, parseSlurmSettings(`account = ${account}`));
    const view = await takeView(slurm);
    expect(view.nodes.some((each) => each.name === 'n1' && hasRoom(slurm, view, each))).toBe(isFree);
    expect((await node.hook('jobs')) === '0').toBe(isFree);
  });
});

it("runs the site's own hooks too, and stays drained until its `resume` succeeds", async () => {
  const node = new ReplayedNode('24.11', { '/etc/pact/hooks/health': '', '/etc/pact/hooks/resume': '' });
  node.scene = 'drained';
  node.respond = (line) => (line.startsWith('/etc/pact/hooks') ? [3, 'no GPU'] : undefined);
  expect([await node.hook('health'), await node.hook('resume')]).toEqual(['3 no GPU', '3 no GPU']);
  expect(node.updates).toEqual([]);
});

it('resumes without slurmd only if the last drain took the node out of service without it', async () => {
  const node = new ReplayedNode('24.11');
  node.afterUpdate('drained');
  const { respond } = node;
  node.respond = (line) => {
    if (line === 'systemctl --quiet is-enabled slurmd') return [0, ''];
    return line === 'pgrep -ax slurmd' ? [1, ''] : respond(line);
  };
  expect([await node.hook('idle', DRAIN), await node.hook('resume')]).toEqual(['0', '0']);
  await node.hook('idle', DRAIN);
  expect(await node.hook('resume')).toBe('1 n1 stays drained until slurmd runs');
});

it('watches 10,000 nodes with one call', async () => {
  const node = new ReplayedNode('24.11');
  const lines = Array.from({ length: 10_000 }, (_, at) => `n${String(at)} drained 1700000000 Epilog error\n`);
  node.respond = () => [0, lines.join('')];
  expect((await (await slurmHooksOf(node.host))?.outages())?.outages).toHaveLength(10_000);
  expect(node.calls).toHaveLength(1);
});

it('reports its own drains too, because a node can fail to resume', async () => {
  const node = new ReplayedNode('24.11');
  node.respond = () => [0, 'n1 drained 1700000000 pact-rollout\nn2 idle Unknown pact-rollout'];
  expect((await (await slurmHooksOf(node.host))?.outages())?.outages).toMatchObject([
    { name: 'n1', isAutomatic: false, isForRollout: true },
  ]);
});

it('runs no program for a node in a directory', async () => {
  const node = new ReplayedNode('24.11');
  expect(await callHook({ ...node.host, isLive: false }, 'idle')).toMatchObject({ status: 0 });
  expect(node.calls).toEqual([]);
});

it.each(['drained', 'badEpilog'] as const)(
  'ignores the reason that a resumed node keeps: %s',
  async (scene) => {
    const node = new ReplayedNode('24.11');
    await node.hook('health', BEFORE);
    node.respond = (line) => [
      0,
      node.recorded(scene, line)[1].replace('+DRAIN', '').replaceAll('drained', 'idle'),
    ];
    expect([await node.hook('resume'), await node.hook('undone')]).toEqual(['0', '0']);
    expect(node.updates).toEqual([]);
  },
);
