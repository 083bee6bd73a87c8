/** How the hooks run Slurm's programs, and read what they print. */
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { attempt, SlurmClient, SlurmError } from '../../src/slurm/client.ts';
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import { cancelJobs, isAlive, jobsIn } from '../../src/slurm/jobs.ts';
import { listNodes } from '../../src/slurm/nodes.ts';
import { Cluster, OUTAGE } from './cluster.ts';
import { ComputeNode } from './compute-node.ts';
import { orderFor } from './observing.ts';

const clientOf = ({ host }: Cluster, settings = ''): SlurmClient =>
  new SlurmClient(host, parseSlurmSettings(settings));

describe("Slurm's programs", () => {
  it.each([
    ['', { PATH: '/bin' }],
    [
      'prefix = /opt/slurm\nconfig = /srv/slurm.conf',
      { PATH: '/opt/slurm/bin:/opt/slurm/sbin:/bin', SLURM_CONF: '/srv/slurm.conf' },
    ],
  ])(
    "get the site's settings %j, and not the filters of an administrator's shell",
    async (settings, location) => {
      onTestFinished(() => void vi.unstubAllEnvs());
      const shell = {
        PATH: '/bin',
        SQUEUE_USERS: 'root',
        SLURM_CONF: '/other/slurm.conf',
        SITE_SLURM_HOME: '/srv',
      };
      for (const [name, value] of Object.entries(shell)) vi.stubEnv(name, value);
      const cluster = new Cluster([]);
      await clientOf(cluster, `${settings}\nstep_seconds = 7`).run(['squeue']);
      const { env = {}, timeoutMs } = cluster.runs[0]?.options ?? {};
      expect(Object.fromEntries(Object.entries(env).filter(([name]) => name in shell))).toStrictEqual({
        ...location,
        SITE_SLURM_HOME: '/srv',
      });
      expect([env['LC_ALL'], env['SLURM_TIME_FORMAT'], timeoutMs]).toEqual(['C', '%s', 7_000]);
    },
  );

  it.each([
    ['', '/opt/etc/slurm.conf', '/etc/slurm/slurm.conf'],
    ['', '/usr/local/etc/slurm.conf', '/usr/local/etc/slurm.conf'],
    ['prefix = /opt', '/opt/etc/slurm.conf', '/opt/etc/slurm.conf'],
    ['config = /srv/slurm.conf', '/usr/local/etc/slurm.conf', '/srv/slurm.conf'],
  ])('with %j and the file %s read %s', (settings, file, path) => {
    expect(clientOf(new Cluster([], { [file]: '' }), settings).configPath).toBe(path);
  });

  it('never run for a node in a directory, whose observer knows nothing', async () => {
    const cluster = new Cluster(['n1']);
    const hooks = new SlurmHooks({ ...cluster.host, isLive: false }, '');
    expect(await hooks.run('idle', [], {})).toEqual({ status: 0, stdout: '', output: '' });
    expect((await hooks.run('observe', ['n1'], {})).stdout).toBe(
      'unknown hook * the observer is only a directory\n',
    );
    const order = orderFor(['n1'], { reserves: true, changed: { nodes: 'n1', since: 0 } });
    expect([
      await hooks.reserve(order),
      await hooks.review(order, new Map()),
      await hooks.isUnreserved(7),
    ]).toEqual(['the observer is only a directory', [], false]);
    expect(cluster.calls).toEqual([]);
  });

  it("do not hide a defect behind Slurm's errors", async () => {
    await expect(attempt(Promise.reject(new TypeError('defect')))).rejects.toThrow('defect');
    expect(await attempt(Promise.reject(new SlurmError('down')))).toBeInstanceOf(SlurmError);
  });
});

describe('a hook that has no time left', () => {
  const LATE = { status: 124, stdout: '', output: 'Slurm did not respond in time' };

  /** Its timers run out at once. */
  function withTimers(node: Cluster): { hooks: SlurmHooks; limits: Set<number> } {
    const limits = new Set<number>();
    const every: typeof node.host.clock.every = (seconds, work) => {
      limits.add(seconds);
      queueMicrotask(work);
      return () => void limits.delete(seconds);
    };
    return { hooks: new SlurmHooks({ ...node.host, clock: { ...node.host.clock, every } }, ''), limits };
  }

  it.each([
    [{}, 60],
    [{ timeoutMs: 5_000 }, 5],
  ])('fails before it drains the node: %j', async (options, seconds) => {
    const node = new ComputeNode();
    const { hooks, limits } = withTimers(node);
    const result = hooks.run('idle', [], options);
    expect([...limits]).toEqual([seconds]);
    expect([await result, node.updates, [...limits]]).toEqual([LATE, [], []]);
    expect(node.runs.map(({ options: { signal } }) => signal?.aborted)).toEqual([true]);
  });

  it('is never the guard', async () => {
    expect(await withTimers(new ComputeNode()).hooks.run('restart', ['slurmd.service'], {})).toMatchObject({
      status: 0,
    });
  });

  it('starts no program after an abort', async () => {
    const node = new ComputeNode();
    expect([
      await new SlurmHooks(node.host, '').run('idle', [], { signal: AbortSignal.abort() }),
      node.calls,
    ]).toEqual([LATE, []]);
  });

  it('does not succeed if the abort comes during its last program', async () => {
    const [node, abort] = [new ComputeNode(), new AbortController()];
    node.on(/^pgrep -f/u, () => void abort.abort());
    expect(
      await new SlurmHooks(node.host, '').run('restart', ['slurmd.service'], { signal: abort.signal }),
    ).toEqual(LATE);
  });
});

describe('the jobs', () => {
  it('have an end only if squeue prints seconds', () => {
    const text = '7|RUNNING|2|alice|1700000000|n[1-2]|None|\n\n8|PENDING|0|bob|2027-01-05||Priority|\n';
    expect(jobsIn(text)).toEqual([
      {
        id: '7',
        state: 'RUNNING',
        restarts: 2,
        user: 'alice',
        endsAt: 1_700_000_000,
        nodes: 'n[1-2]',
        reason: 'None',
      },
      {
        id: '8',
        state: 'PENDING',
        restarts: 0,
        user: 'bob',
        endsAt: undefined,
        nodes: '',
        reason: 'Priority',
      },
    ]);
  });

  it('are alive while they have work left', () => {
    const alive = ['PENDING', 'CONFIGURING', 'RUNNING', 'SUSPENDED'];
    const jobs = jobsIn([...alive, 'COMPLETING', 'FAILED'].map((state) => `7|${state}|`).join('\n'));
    expect(jobs.filter(isAlive).map(({ state }) => state)).toEqual(alive);
  });

  it('are canceled only by their IDs', async () => {
    const cluster = new Cluster(['n1']);
    const [first, second] = [cluster.addJob('n1'), cluster.addJob('n1')];
    await cancelJobs(clientOf(cluster), []);
    await cancelJobs(clientOf(cluster), [second.id]);
    expect([first.state, second.state]).toEqual(['RUNNING', 'CANCELLED']);
  });
});

describe('the nodes', () => {
  it('appear once, with the default partition before their other ones', async () => {
    const cluster = new Cluster([
      { name: 'n1', partitions: ['long', 'cpu*', 'short'], reason: 'pact-rollout' },
      { name: 'n2', partitions: ['long', 'short'], state: 'drained', reason: 'bad DIMM' },
    ]);
    expect(await listNodes(clientOf(cluster))).toEqual([
      {
        name: 'n1',
        state: 'idle',
        partitions: ['cpu', 'long', 'short'],
        isInDefault: true,
        address: 'n1-ib',
        port: 6_818,
        reason: 'none',
      },
      {
        name: 'n2',
        state: 'drained',
        partitions: ['long', 'short'],
        isInDefault: false,
        address: 'n2-ib',
        port: 6_818,
        reason: 'bad DIMM',
      },
    ]);
  });

  const outagesIn = (text: string): ReturnType<SlurmHooks['outages']> =>
    new SlurmHooks(
      new Cluster([]).on(/^sinfo --all --noheader --Node --format=%N %T %H %E$/u, [0, text]).host,
      '',
    ).outages();

  it.each([
    ['drained', 'Epilog error', true, false],
    ['drained', 'NHC: check_fs_mount', true, false],
    ['inval', 'fan', true, false],
    ['down*', 'fan', true, false],
    ['down~', 'pact-rollout : Not responding', true, false],
    ['down', 'fan', false, false],
    ['future', 'spare', false, false],
    ['reboot^', 'new firmware', false, false],
    ['failing', 'pact-rollout', false, false],
    ['drained*', 'pact-rollout : Not responding', false, true],
  ])(
    'that are %s, %s are reported (by Slurm: %s, for a rollout: %s)',
    async (state, reason, isAutomatic, isForRollout) => {
      const line = `n1  ${state} 1700000000 ${reason} \n`;
      expect(await outagesIn(`${line}${line}n2 idle 1700000000 old\nn3 powered_down Unknown none\n`)).toEqual(
        {
          total: 3,
          isStale: false,
          outages: [
            {
              name: 'n1',
              state,
              since: 1_700_000_000,
              reason,
              isAutomatic,
              ...(isForRollout && { isForRollout }),
            },
          ],
        },
      );
    },
  );

  it('are reported without a stale time and without the end of a long reason', async () => {
    expect(
      (await outagesIn(`n1 idle* 1700000000 old\nn2 down Unknown ${'x'.repeat(200)}`))?.outages,
    ).toMatchObject([
      { since: 0, reason: 'none' },
      { since: 0, reason: 'x'.repeat(100) },
    ]);
  });

  it('have no report without a controller', async () => {
    expect(await new SlurmHooks(new Cluster([]).on(/^sinfo/u, OUTAGE).host, '').outages()).toBeUndefined();
  });
});
