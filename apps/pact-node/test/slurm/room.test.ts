import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { expect, it } from 'vitest';
import { SlurmClient } from '../../src/slurm/client.ts';
import { SlurmHooks } from '../../src/slurm/hooks.ts';
import { TestAccount } from '../../src/slurm/observe/account.ts';
import { awaitRoom } from '../../src/slurm/observe/room.ts';
import { startJob } from '../../src/slurm/observe/test-job.ts';
import { takeView } from '../../src/slurm/observe/view.ts';
import { ReplayedNode } from './replay.ts';

/** The partition allows only 4 minutes, which the test job needs too. */
const PLACEHOLDER_SECONDS = 230;

interface Placeholder {
  readonly node: string;
  startedAt?: number;
  isCanceled?: boolean;
}

/** Waits for room on n1 of two nodes. Each has one CPU, which is free from the given second on. */
async function waitFor(
  freeAt: Readonly<Record<'n1' | 'n2', number>>,
  needsPeer: boolean,
): Promise<{ readonly seconds: number; readonly held: readonly string[] }> {
  const [node, jobs] = [new ReplayedNode('24.11'), [] as Placeholder[]];
  const now = (): number => node.host.clock.uptime();
  const isOpen = ({ isCanceled, startedAt = Infinity }: Placeholder): boolean =>
    isCanceled !== true && now() < startedAt + PLACEHOLDER_SECONDS;
  const held = (): readonly string[] =>
    jobs.flatMap((job) => (isOpen(job) && job.startedAt !== undefined ? job.node : []));
  const isFree = (name: string): boolean => now() >= freeAt[name as 'n1'] && !held().includes(name);
  const squeue = (job: Placeholder, id: number): string => {
    const [state, nodes] = job.startedAt === undefined ? ['PENDING', ''] : ['RUNNING', job.node];
    return isOpen(job) ? `${String(id)}|${state}|0|pact-test|N/A|${nodes}|None|\n` : '';
  };
  const sinfo = (name: string): string =>
    `${name} ${isFree(name) ? 'idle' : 'allocated'} cpu* ${name} 6818 none\n`;
  node.respond = (line) => {
    for (const job of jobs) if (isOpen(job) && isFree(job.node)) job.startedAt = now();
    if (line.includes(' sbatch '))
      return [0, String(jobs.push({ node: /--nodelist=(\w+)/u.exec(line)?.[1] ?? '' }) - 1)];
    if (line.startsWith('scancel'))
      for (const id of line.match(/\d+/gu) ?? []) Object.assign(jobs[Number(id)] ?? {}, { isCanceled: true });
    if (line.startsWith('squeue')) return [0, jobs.map(squeue).join('')];
    if (line.endsWith('%l')) return [0, '4:00\n'];
    if (line.startsWith('sinfo')) return [0, sinfo('n1') + sinfo('n2')];
    return line === 'scontrol show config' ? undefined : [0, ''];
  };
  const found = await TestAccount.use(new SlurmClient(node.host, parseSlurmSettings('')), (account) =>
    awaitRoom(account, { candidates: ['n1'], isBefore: true, needsPeer }),
  );
  expect(found).toBe('n1');
  for (const line of node.calls)
    if (line.includes(' sbatch ')) expect(line).toMatch(/placeholder --time=4 /u);
  return { seconds: now(), held: held().toSorted() };
}

it.each([0, 600])(
  'keeps a CPU that is free after %d s until a second node has one, an hour later',
  async (n1) => {
    const { held, seconds } = await waitFor({ n1, n2: 3_600 }, true);
    expect(held).toEqual(['n1', 'n2']);
    expect(seconds).toBeLessThan(3_660);
  },
);

it('waits for one node if the check `step` is turned off', async () => {
  const { held, seconds } = await waitFor({ n1: 600, n2: 3_600 }, false);
  expect(held).toEqual(['n1']);
  expect(seconds).toBeLessThan(660);
});

it('needs no placeholder if two nodes are idle', async () => {
  expect(await waitFor({ n1: 0, n2: 0 }, true)).toEqual({ seconds: 0, held: [] });
});

it.each(['PartitionTimeLimit', 'QOSMaxWallDurationPerJobLimit'])(
  'names the limit that refuses a placeholder: %s',
  async (reason) => {
    const node = new ReplayedNode('24.11');
    node.respond = (line) => {
      if (line.startsWith('squeue') && line.includes('placeholder'))
        return [0, `7|PENDING|0|pact-test|N/A||${reason}|`];
      return /^id | setpriv |%l$/u.test(line) ? [0, '7'] : undefined;
    };
    const request = { candidates: ['n1'], isBefore: true, needsPeer: true };
    expect(await new SlurmHooks(node.host, '').awaitRoom(request, new AbortController().signal)).toEqual({
      failure: `job 7 cannot start: ${reason}`,
    });
  },
);

it.each([
  ['pact-test', { result: 'broken', reason: 'the epilog hangs: job 5 on n1 is still COMPLETING' }],
  ['ada', { result: 'unknown', reason: 'the test job found no free CPU: Resources' }],
])('judges a node on which a job of %s never ends its epilog', async (user, expected) => {
  const node = new ReplayedNode('24.11');
  node.respond = (line) => {
    if (line.includes(' sbatch ')) return [0, '7'];
    if (line.includes('--jobs=7')) return [0, '7|PENDING|0|pact-test|N/A||Resources|'];
    if (line.startsWith('squeue')) return [0, `5|COMPLETING|0|${user}|N/A|n1|None|`];
    if (line.startsWith('sinfo')) return [0, 'n1 completing cpu* n1 6818 none'];
    return line === 'scontrol show config' ? [0, 'PreemptMode = OFF'] : [0, ''];
  };
  const start = await TestAccount.use(new SlurmClient(node.host, parseSlurmSettings('')), async (account) => {
    const view = await takeView(account.slurm);
    return Promise.all(view.nodes.map((each) => startJob(account, view, each)));
  });
  expect(start).toMatchObject([expected]);
});
