/** What worked before a change must still work, and everything else is named as not checked. */
import { describe, expect, it } from 'vitest';
import { OK, OUTAGE } from './cluster.ts';
import { BEFORE, ComputeNode, DRAIN, NONE } from './compute-node.ts';
import type { Printed } from './replay.ts';

const WATCH = { PACT_PHASE: 'watch' };
const PARTITIONS = /^scontrol .* show partitions/u;
const SILENT = 'the Slurm controller does not answer, or has no partition with nodes';

async function checked(node = new ComputeNode()): Promise<ComputeNode> {
  expect(await node.hook('health', BEFORE)).toBe('0');
  return node;
}

function withTree(): ComputeNode {
  const node = new ComputeNode();
  node.config += 'TopologyPlugin          = topology/tree\n';
  return node;
}

describe.each<[string, RegExp, Printed, string, boolean]>([
  ['controller', PARTITIONS, OUTAGE, SILENT, true],
  [
    'controller',
    PARTITIONS,
    [0, 'Name=a TotalNodes=0 \nName=b MaxTime=00:00:00 TotalNodes=2 \n'],
    SILENT,
    true,
  ],
  ['users', /^setpriv .* scontrol/u, [1, '', 'denied'], 'only root can use Slurm: denied', true],
  ['submit', /--test-only/u, [1, '', 'bad plugin'], 'users cannot submit jobs: bad plugin', false],
  [
    'submit',
    /--test-only/u,
    [1, '', 'allocation failure: No partition specified or system default partition'],
    'users cannot submit jobs: allocation failure: No partition specified or system default partition',
    false,
  ],
  ['slurmd', /show slurmd/u, NONE, 'slurmd does not answer', true],
  ['switch', /show topology/u, OK, 'no switch has n1', false],
  ['task', /--no-allocate/u, [1, '', 'bad cgroup'], 'n1 cannot start a task: bad cgroup', false],
])('the probe `%s`, when %s prints %j', (name, pattern, printed, problem, repeats) => {
  it('is named as not checked if it has failed before', async () => {
    const node = await checked(withTree().on(pattern, printed));
    const result = await node.hook('health');
    expect(result).toMatch(
      new RegExp(`^0 slurm:${name} is not checked.*before the change: ${problem}$`, 'u'),
    );
    expect(await node.hook('health', WATCH)).toBe(result);
  });

  it(`fails the change that breaks it, and ${repeats ? 'is' : 'is not'} repeated after a success`, async () => {
    const node = await checked(withTree());
    const { respond } = node;
    node.respond = (line) => (pattern.test(line) ? printed : respond(line));
    expect(await node.hook('health')).toBe(`1 ${problem}`);
    node.respond = respond;
    expect(await node.hook('health')).toBe('0');
    expect(await node.on(pattern, printed).hook('health')).toBe(repeats ? `1 ${problem}` : '0');
  });
});

it.each<[string, RegExp, Printed]>([
  [
    'the controller refuses the job of the probe',
    /--test-only/u,
    [1, '', 'srun: x\nallocation failure: Invalid account'],
  ],
  ['only one partition has nodes', PARTITIONS, [0, 'Name=a TotalNodes=0 \nName=b TotalNodes=2 \n']],
])('a node is healthy if %s', async (_, pattern, printed) => {
  expect(await (await checked(new ComputeNode().on(pattern, printed))).hook('health')).toBe('0');
});

it('a switch is looked up in both forms, and only in a tree', async () => {
  const newer = withTree()
    .on(/show topology/u, OK)
    .on(/^scontrol show topology node=n1$/u, [0, 'SwitchName=leaf Nodes=n1']);
  const flat = new ComputeNode().on(/show topology/u, OK);
  for (const node of [newer, flat]) expect(await (await checked(node)).hook('health')).toBe('0');
});

it.each([
  ['Prolog                  = /etc/prolog', false],
  ['Prolog[0]               = /etc/prolog', false],
  ['Prolog                  = (null)', true],
  ['TaskProlog              = /etc/prolog', true],
])('with %j, a task without an epilog starts: %s', async (setting, starts) => {
  const node = new ComputeNode();
  node.config += setting;
  await checked(node);
  expect(node.calls.some((line) => line.includes('--no-allocate'))).toBe(starts);
});

it.each([
  ['auth/slurm', 'slurm.key', ['/etc/slurm/slurm.key', undefined]],
  ['auth/slurm', 'slurm.jwks', [undefined, '/etc/slurm/slurm.jwks']],
  ['auth/munge', 'slurm.key', [undefined, undefined]],
])('with %s and %s, a task is signed with %j', async (type, file, paths) => {
  const node = new ComputeNode(['n1'], { [`/etc/slurm/${file}`]: '' });
  node.config += `AuthType                = ${type}`;
  await checked(node);
  const { env = {} } = node.runs.find(({ words }) => words.includes('--no-allocate'))?.options ?? {};
  expect([env['SLURM_SACK_KEY'], env['SLURM_SACK_JWKS']]).toEqual(paths);
});

describe('a compute node', () => {
  it.each([
    ['IDLE+NOT_RESPONDING', 'n1 idle* none'],
    ['IDLE+DRAIN+INVALID_REG', 'n1 inval Low CPUs'],
  ])('fails if it becomes %s', async (flags, status) => {
    const node = (await checked()).enter(flags, 'Low CPUs');
    expect(await node.hook('health')).toBe(`1 the Slurm controller rejects or cannot reach ${status}`);
  });

  it('gets a moment for its slurmd to start', async () => {
    const node = await checked();
    node.on(/show slurmd/u, () => (node.now < 10 ? NONE : undefined));
    expect(await node.hook('health')).toBe('0');
  });

  it('fails without slurmd, unless the change has disabled it', async () => {
    const node = (await checked(withTree()))
      .stopSlurmd()
      .enter('IDLE+NOT_RESPONDING')
      .on(/show slurmd|show topology|--no-allocate/u, NONE);
    expect(await node.hook('health')).toMatch(/^1 /u);
    expect(await node.on(/is-enabled/u, NONE).hook('health')).toBe('0');
  });

  it('is not checked if its slurmd was dead before', async () => {
    const node = await checked(new ComputeNode().stopSlurmd());
    expect(await node.hook('health', WATCH)).toMatch(/^0 slurm:slurmd is not checked.*slurmd does not run$/u);
  });

  it('names each probe that had no controller', async () => {
    const node = await checked(new ComputeNode().on(/scontrol|srun/u, OUTAGE));
    expect(await node.hook('health')).toMatch(
      /^0 slurm:controller,users,submit,node is not checked.*has no partition with nodes$/u,
    );
  });

  it('is not checked if the hook before the change has not ended', async () => {
    const node = new ComputeNode().on(PARTITIONS, () => expect.fail('killed'));
    expect(await node.hook('health', BEFORE)).toBe('1 killed');
    expect(await node.hook('health')).toMatch(
      /^0 slurm is not checked.*it did not answer before the change$/u,
    );
  });

  it('is excused only for the node that a person has set to FUTURE', async () => {
    const node = (await checked()).enter('FUTURE').on(/--no-allocate/u, NONE);
    expect(await node.hook('health')).toMatch(/^0 slurm:service is not checked/u);
    expect(await node.on(PARTITIONS, OUTAGE).hook('health')).toBe(`1 ${SILENT}`);
  });

  it('is not excused because its other node is FUTURE', async () => {
    const node = new ComputeNode(['n1', 'n2']);
    node.hostnames.set('n2', 'n1');
    node.on(/^pgrep -ax slurmd$/u, [0, '7 slurmd -N n1\n8 slurmd -N n2\n']);
    await checked(node);
    node.enter('IDLE+FUTURE', '', { name: 'n2' }).on(/--nodelist=n1 /u, NONE);
    expect(await node.hook('health')).toMatch(/^1 n1 cannot start a task/u);
  });

  it('that has passed fails if the controller rejects one of its two nodes', async () => {
    const node = await checked(
      new ComputeNode(['n1', 'n2'])
        .on(/^pgrep -ax slurmd$/u, [0, '7 slurmd -N n1\n8 slurmd -N n2\n'])
        .on(/--no-allocate/u, OK),
    );
    expect(await node.enter('DRAIN+INVALID_REG', 'Low CPUs').hook('health', WATCH)).toBe(
      '1 the Slurm controller rejects n1 inval Low CPUs',
    );
  });

  it('is not excused because Slurm does not respond', async () => {
    const node = (await checked()).on(/show node|--no-allocate/u, NONE);
    expect(await node.hook('health')).toMatch(/^1 n1 cannot start a task/u);
  });

  it('in a strict rollout is checked when it drains', async () => {
    const [strict, phased] = [new ComputeNode(), new ComputeNode()];
    expect([await strict.hook('idle'), await phased.hook('idle', DRAIN)]).toEqual(['0', '0']);
    for (const node of [strict, phased]) node.on(/show slurmd/u, NONE);
    expect(await strict.hook('health')).toBe('1 slurmd does not answer');
    expect(await phased.hook('health')).toMatch(/^0 slurm:slurmd is not checked.*without an earlier result/u);
  });

  it('without an earlier result must reach the controller only if it has to resume', async () => {
    const [serving, cutOff, silent] = [new ComputeNode(), new ComputeNode(), new ComputeNode()];
    expect(await serving.on(PARTITIONS, OUTAGE).hook('health')).toMatch(
      /^0 slurm:controller is not checked/u,
    );
    expect(await cutOff.enter('IDLE+DRAIN', 'pact-rollout').on(PARTITIONS, OUTAGE).hook('health')).toBe(
      `1 ${SILENT}`,
    );
    expect(await silent.enter('IDLE+DRAIN+NOT_RESPONDING', 'pact-rollout').hook('health')).toMatch(
      /^1 .* cannot reach n1 /u,
    );
  });

  it('that has resumed no longer fails for an outage of the controller', async () => {
    const node = await checked();
    await node.hook('resume');
    expect(await node.on(PARTITIONS, OUTAGE).hook('health')).toBe('0');
  });

  it('that has passed fails only if the controller rejects it', async () => {
    const node = await checked(new ComputeNode(['n1', 'n2']).enter('IDLE+DRAIN', 'pact-rollout'));
    expect(await node.enter('DRAIN+INVALID_REG', 'Low CPUs', { name: 'n2' }).hook('health', WATCH)).toBe('0');
    expect(await node.enter('DRAIN+INVALID_REG', 'Low CPUs').hook('health', WATCH)).toBe(
      '1 the Slurm controller rejects n1 inval Low CPUs',
    );
    expect(await node.on(/^sinfo/u, OUTAGE).hook('health', WATCH)).toBe('0');
  });
});

describe('a controller', () => {
  const controller = (): ComputeNode =>
    new ComputeNode(['n2', 'n3'])
      .stopSlurmd()
      .on(/is-enabled/u, NONE)
      .on(/^pgrep -ax slurmctld$/u, [0, '7 slurmctld']);

  it('is not excused because its own node is FUTURE', async () => {
    const node = await checked(
      new ComputeNode(['n1', 'n2']).on(/^pgrep -ax slurmctld$/u, [0, '7 slurmctld']),
    );
    node.enter('FUTURE').enter('DRAIN+INVALID_REG', 'Low CPUs', { name: 'n2' });
    expect(await node.hook('health')).toBe('1 the Slurm controller rejects n2 inval Low CPUs');
  });

  it('fails if it rejects a node since the change, but not later in the rollout', async () => {
    const node = await checked(controller());
    expect(await node.hook('health')).toBe('0');
    node.enter('DRAIN+INVALID_REG', 'Low CPUs', { name: 'n3' });
    expect(await node.hook('health')).toBe('1 the Slurm controller rejects n3 inval Low CPUs');
    expect(await node.hook('health', WATCH)).toBe('0');
  });

  it.each([
    ['DRAIN+INVALID_REG', 'pact-rollout'],
    ['IDLE+DRAIN', 'fan'],
  ])('is not blamed for a node that was in %s, %s before', async (flags, reason) => {
    const node = await checked(controller().enter(flags, reason, { name: 'n3' }));
    expect(await node.enter('DRAIN+INVALID_REG', 'Low CPUs', { name: 'n3' }).hook('health')).toBe('0');
  });
});
