/** Reads with a scope answer for what was in effect there. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

type Line = Record<string, string | number> & { in_effect: { value: string } };

let journal: RunningJournal;

const run = (line: string) => runHere(line.split(' '), { env: journal.env });

async function lines(line: string) {
  const { code, stderr, stdout } = await run(`${line} --json`);
  expect(code, stderr).toBe(0);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((each) => JSON.parse(each) as Line);
}

const sequences = async (line: string) => (await lines(line)).map(({ sequence }) => sequence);

beforeAll(async () => {
  journal = await startJournal();
  for (const line of [
    'set kernel vm.swappiness 10 --vcluster gpu --create',
    'node assign n[1-2] gpu',
    'set kernel vm.swappiness 1 --global', // 2: the virtual cluster hides it
    'set kernel vm.swappiness 20 --vcluster gpu -m Tuning',
    'group set rack7 n1',
    'set kernel vm.swappiness 30 --group rack7', // 5
    'set kernel vm.swappiness 40 --node n1',
    'set kernel vm.swappiness 21 --vcluster gpu', // 7: hidden on n1
    'unset kernel vm.swappiness --node n1',
    'group set rack7 n2', // 9
    'set kernel vm.swappiness 50 --vcluster cpu --create',
    'op record --detail before-the-move --vcluster gpu --author ann',
    'op record --detail own --node n1 --author bob',
    'op record --detail too-early --vcluster cpu --author ann',
    'node assign n1 cpu', // 11
    'set kernel vm.swappiness 22 --vcluster gpu',
    'set packages htop 3.2 --global', // 13
    'op record --detail too-late --vcluster gpu --author ann',
    'op record --detail neighbor --node n2 --author ann',
  ])
    await lines(line);
});
afterAll(() => journal.stop());

it('history follows the value of a node through groups and moves, and agrees with blame', async () => {
  const changes = await lines('history kernel vm.swappiness --node n1');
  const values = changes.map(({ sequence, in_effect }) => `${sequence}: ${in_effect.value}`);
  expect(values).toEqual(['1: 10', '3: 20', '5: 30', '6: 40', '8: 30', '9: 21', '11: 50']);
  for (let asOf = 1; asOf <= 13; asOf += 1) {
    const { value, set_by } = (await lines(`blame --node n1 --kind kernel --as-of ${asOf}`))[0] as Line;
    expect(await lines(`get kernel vm.swappiness --node n1 --as-of ${asOf}`)).toMatchObject([
      { value, set_by },
    ]);
  }
  expect((await run('history packages htop --node n77')).stderr).toContain('there is no node "n77"');
  expect(await sequences('history kernel vm.swappiness --node n1 -n 2')).toEqual([9, 11]);
  expect(await sequences('history kernel vm.swappiness --node n1 --own')).toEqual([6, 8]);
  expect((await run('history kernel vm.swappiness --node n1')).stdout).toContain('from group rack7, entry 5');
});

it('get prints only the value, and fails without one', async () => {
  expect(await run('get kernel vm.swappiness --node n2')).toMatchObject({ code: 0, stdout: '30\n' });
  const missing = await run('get kernel vm.swapiness --node n2');
  expect([missing.code, missing.stderr]).toEqual([4, expect.stringContaining('did you mean vm.swappiness')]);
  expect((await run('get kernel vm.swappiness --node n77')).stderr).toContain('n77');
  expect((await run('get packages htop --node n77')).code).not.toBe(0);
});

it('log lists what has reached a node, or says that it leaves that out', async () => {
  expect(await sequences('log --node n1 --inherited')).toEqual([1, 3, 5, 6, 8, 9, 11, 13]);
  expect(await sequences('log --node n1 --inherited --kind kernel -n 2')).toEqual([9, 11]);
  expect((await run('log --node n1 --kind packages')).stderr).toContain('add --inherited');
  expect((await run('log --node n1 --kind gpu')).stderr).toBe('');
});

it('log searches texts and periods', async () => {
  expect(await sequences('log --grep tuning')).toEqual([3]);
  expect(await sequences('log --grep HTOP')).toEqual([13]);
  const { timestamp } = (await lines('log --from 2 --to 2'))[0] as Line;
  expect(await sequences(`log --until ${timestamp}`)).toEqual([0, 1]);
});

it.each([
  ['--node n1', ['before-the-move', 'own']],
  ['--node @rack7 -n 2', ['too-late', 'neighbor']],
  ['--vcluster gpu', ['before-the-move', 'own', 'too-late', 'neighbor']],
  ['--vcluster cpu', ['too-early']],
  ['--author bob --since 1h', ['own']],
  ['--grep TOO- -n 1', ['too-late']],
  ['--until 1h', []],
])('op list %s', async (flags, details) => {
  expect((await lines(`op list ${flags}`)).map(({ detail }) => detail)).toEqual(details);
});

it('vcluster list counts the nodes', async () => {
  expect(await lines('vcluster list')).toMatchObject([
    { vcluster_id: 'cpu', nodes: 1 },
    { vcluster_id: 'gpu', nodes: 1 },
  ]);
});
