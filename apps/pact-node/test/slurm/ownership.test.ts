/** Who keeps a node out of service. `pnpm test:long slurm drains` provokes the main cases with a real Slurm. */
import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { askJobs, noteDueHook } from '../../src/follow/hooks.ts';
import { slurmHooksOf } from '../../src/hooks.ts';
import { ReplayedNode, VERSIONS } from './replay.ts';

const DRAIN = { PACT_PHASE: 'drain' };
const SHOW = 'scontrol --all --oneliner show node n1';
const [BEFORE_BOOT, AFTER_BOOT] = ['1000000000', '4000000000'];

/** Gives the node this state until a hook changes it. `reason` ends with its author and its time. */
function enter(node: ReplayedNode, state: string, reason: string): void {
  node.scene = 'drained';
  node.calls.length = 0;
  node.afterUpdate('busy');
  const { respond } = node;
  node.respond = (line) => {
    if (line === 'scontrol show config') return [0, 'SlurmUser               = slurm(64030)\n'];
    if (line !== SHOW || node.scene !== 'drained') return respond(line);
    const [, text] = node.recorded('drained', line);
    return [0, text.replace(/ State=\S+/u, ` State=${state}`).replace(/ Reason=.*/u, ` Reason=${reason}`)];
  };
}

describe.each(VERSIONS)('with Slurm %s', (version) => {
  async function drainedNode(): Promise<ReplayedNode> {
    const node = new ReplayedNode(version);
    node.afterUpdate('drained');
    await node.hook('idle', DRAIN);
    await node.hook('health', { PACT_PHASE: 'before' });
    return node;
  }

  /** It has got the change without a drain. */
  async function changedNode(): Promise<ReplayedNode> {
    const node = new ReplayedNode(version);
    await node.hook('health', { PACT_PHASE: 'before' });
    return node;
  }

  it.each([
    ['IDLE+DRAIN', 'pact-rollout : Not responding [slurm@1]', 'RESUME'],
    ['DOWN+DRAIN', 'pact-rollout : reboot issued : reboot timed out [slurm@1]', 'RESUME'],
    ['IDLE+DRAIN', 'pact-rollout  [root@1]', 'RESUME'],
    ['IDLE+DRAIN', 'pact-rollout  : Not responding [slurm@1]', 'RESUME'],
    ['DOWN', 'Node unexpectedly rebooted [slurm@1]', 'RESUME'],
    ['IDLE+DRAIN', 'Low RealMemory (reported:1 < 100.00% of configured:2) [slurm@1]', 'RESUME'],
    ['ALLOCATED+DRAIN+REBOOT_REQUESTED', 'pact-rollout [root@1]', 'UNDRAIN'],
  ])('a node returns from %s, %s', async (state, reason, update) => {
    const node = await drainedNode();
    enter(node, state, reason);
    expect([await node.hook('health'), await node.hook('resume')]).toEqual(['0', '0']);
    expect(node.updates).toEqual([`NodeName=n1 State=${update}`]);
  });

  it.each([
    ['DOWN+DRAIN+REBOOT_ISSUED', 'pact-rollout : reboot issued [slurm@1]'],
    ['IDLE+DRAIN+INVALID_REG', 'Low RealMemory [slurm@1]'],
    ['IDLE+DRAIN', 'Kill task failed [root@1]'],
    ['IDLE+DRAIN', 'NHC: check_fs_mount [root@1]'],
    ['IDLE+NOT_RESPONDING', ''],
  ])('a node neither resumes nor passes in %s, %s', async (state, reason) => {
    const node = await drainedNode();
    enter(node, state, reason);
    for (const name of ['resume', 'recover'] as const) expect(await node.hook(name)).toMatch(/^1 n1 is /u);
    expect(node.updates).toEqual([]);
  });

  it('a node has not returned if the controller marks it down again', async () => {
    const node = await drainedNode();
    enter(node, 'DOWN', 'pact-rollout : reboot issued [slurm@1]');
    const { respond } = node;
    node.respond = (line) => (line.startsWith('scontrol update') ? [0, ''] : respond(line));
    expect(await node.hook('resume')).toMatch(/^1 .*has not returned to service/u);
    node.respond = respond;
    expect(await node.hook('resume')).toBe('0');
  });

  describe.each([
    ['IDLE+FAIL', 'bad DIMM [root@1]'],
    ['ALLOCATED+DRAIN+POWER_DOWN', 'pact-rollout [root@1]'],
    ['ALLOCATED+DRAIN+REBOOT_REQUESTED NextState=RESUME', 'pact-rollout [root@1]'],
    ['DOWN+DRAIN', 'bad DIMM : Not responding [slurm@1]'],
    ['IDLE+DRAIN', 'pact-rollout : keep for ticket 7 [root@1]'],
    ['DOWN', 'pact-rollout : reboot issued : reboot complete [slurm@1]'],
    ['IDLE+DRAIN', 'gres/gpu 3 is too hot [ada@example.org@1]'],
    ['IDLE+DRAIN', 'Low fan speed [slurm@1]'],
    ['IDLE+DRAIN', 'batch jobs are slow here [root@1]'],
  ])("a person's %s, %s stays", (state, reason) => {
    it('if it comes before the drain', async () => {
      const node = new ReplayedNode(version);
      enter(node, state, reason);
      expect(await askJobs(node.host)).toEqual({ state: 'idle', output: 'slurm:service is not checked' });
      await node.hook('idle', DRAIN);
      expect(await node.hook('health')).toMatch(/^0 slurm:service is not checked/u);
      expect([await node.hook('resume'), node.updates]).toEqual(['0', []]);
    });

    it('if it comes after the drain', async () => {
      const node = await drainedNode();
      enter(node, state, reason);
      expect(await node.hook('health')).toMatch(/^0 slurm:resume is not checked/u);
      expect([await node.hook('resume'), node.updates]).toEqual(['0', []]);
    });
  });

  it("a person's FUTURE stays, although Slurm hides the node", async () => {
    const node = await drainedNode();
    enter(node, 'FUTURE', 'pact-rollout [root@1]');
    const { respond } = node;
    node.respond = (line) => {
      if (line.endsWith('show node --future')) return respond(SHOW);
      return /show node|--nodelist=n1/u.test(line) ? [1, 'Node n1 not found\n'] : respond(line);
    };
    expect(await node.hook('health')).toMatch(/^0 slurm:resume is not checked.*FUTURE/u);
    expect([await node.hook('resume'), await node.hook('idle', DRAIN), node.updates]).toEqual(['0', '0', []]);
  });

  it.each([
    ['resume', AFTER_BOOT, 1],
    ['resume', BEFORE_BOOT, 0],
    ['recover', AFTER_BOOT, 0],
  ] as const)(
    'without a disk, %s and a reason of Slurm from %s make %i updates',
    async (name, time, count) => {
      const node = await drainedNode();
      for (const file of ['drained-nodes', 'drained-slurm'])
        rmSync(`${node.host.state}/${file}`, { force: true });
      noteDueHook(node.host, name);
      enter(node, 'IDLE+DRAIN', `Low RealMemory [slurm@${time}]`);
      expect(await node.hook(name)).toBe('0');
      expect(node.updates).toHaveLength(count);
    },
  );

  it.each([
    ['DRAIN', 'Low RealMemory', 'slurm', 1],
    ['DRAIN', 'Low fan speed', 'slurm', 0],
    ['DRAIN', 'gres/gpu 3 is too hot', 'root', 0],
    ['FAIL', 'Epilog error', 'root', 0],
  ])('after %s with %j from %s, an undo makes %i updates', async (flag, reason, author, count) => {
    const node = await changedNode();
    enter(node, `IDLE+${flag}`, `${reason} [${author}@1]`);
    const { respond } = node;
    node.respond = (line) =>
      line.startsWith('sinfo') && node.scene === 'drained'
        ? [0, `n1 ${flag === 'FAIL' ? 'fail' : 'drained'} short* n1 6818 ${reason}`]
        : respond(line);
    expect(await node.hook('undone')).toBe('0');
    expect(node.updates).toHaveLength(count);
  });

  it.each([
    ['', ['NodeName=n1 State=DRAIN Reason=pact-rollout', 'NodeName=n1 State=RESUME']],
    ['reboot', ['NodeName=n1 State=DRAIN Reason=pact-rollout']],
  ])(
    'an undo ends the drain for a failed test job, unless %j remains',
    async (PACT_UNDO_REMAINS, updates) => {
      const node = await changedNode();
      enter(node, 'IDLE+DRAIN', 'pact-test: the test job failed [root@1]');
      expect([await node.hook('undone', { PACT_UNDO_REMAINS }), node.updates]).toEqual(['0', updates]);
    },
  );
});

it('an observer does not take a slow reboot for an outage', async () => {
  const node = new ReplayedNode('24.11');
  node.respond = () => [
    0,
    'n1 drained* 1 pact-rollout : Not responding\nn2 reboot^ 1 pact-rollout : reboot issued',
  ];
  const slow = { isAutomatic: false, isForRollout: true };
  expect((await (await slurmHooksOf(node.host))?.outages())?.outages).toMatchObject([slow, slow]);
});

it('a node that is lost after its rollout is out of service, although Slurm has kept the old reason', async () => {
  const reason = 'pact-rollout : Not responding';
  const node = new ReplayedNode('24.11');
  enter(node, 'DOWN', `${reason} [slurm@${AFTER_BOOT}]`);
  expect(await askJobs(node.host)).toEqual({ state: 'idle', output: 'slurm:service is not checked' });
  node.respond = () => [0, `n1 down 1 ${reason}`];
  expect((await (await slurmHooksOf(node.host))?.outages())?.outages).toEqual([
    { name: 'n1', state: 'down', since: 1, reason, isAutomatic: true },
  ]);
});
