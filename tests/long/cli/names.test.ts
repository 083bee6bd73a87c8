/** Tests unknown names of virtual clusters and compute nodes, and lists of names. */
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { JournalClient } from '@pact-journal/journal-client';
import { foldNames } from '@pact-journal/journal-state';
import { parseHostList } from '@pact-journal/site-config/internal/host-list';
import { unknownVCluster } from '../../../packages/journal-cli/src/input/unknown-vcluster.ts';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal();
});

afterAll(() => journal.stop());

const run = (args: readonly string[], stdin = ''): Promise<CliResult> =>
  runHere(args, { env: journal.env, stdin });

const USES = [
  ['boot', 'n1', '--vcluster', 'trainin'],
  ['overlay', 'show', 'trainin'],
  ['overlay', 'verify', 'trainin'],
  ['node', 'assign', 'n1', 'trainin'],
  ['emergency', 'start', '--vcluster', 'trainin', '-m', 'repair'],
  ['rollback', '--vcluster', 'trainin', '--to', '0'],
];

test('an unknown virtual cluster is reported with a correction and the existing names', async () => {
  const commit = 'commit to it first: pact-journal commit --vcluster trainin --create -f FILE';
  for (const args of USES) {
    const result = await run(args);
    expect(failureLine(result), args[0]).toBe(`there is no virtual cluster "trainin"; ${commit}`);
    expect(result).toMatchObject({ code: 4, stdout: '' });
  }
  for (const vcluster of ['inference', 'training'])
    expect((await run(['commit', '--vcluster', vcluster, '--create', '-f', '-'], '{"kernel":[]}')).code).toBe(
      0,
    );
  const expected = `there is no virtual cluster "trainin": use one of training, inference, or ${commit}`;
  for (const args of USES) {
    const result = await run(args);
    expect(failureLine(result), args[0]).toBe(expected);
    expect(result).toMatchObject({ code: 4, stdout: '' });
  }

  const log = await run(['log', '--vcluster', 'trainin']);
  expect(log).toMatchObject({ code: 0, stdout: '' });
  expect(log.stderr).toContain(expected);
  expect(await run(['log', '--vcluster', 'trainin', '--json'])).toEqual({ code: 0, stdout: '', stderr: '' });
  expect(await run(['log', '--vcluster', 'training', '--type', 'Rollback'])).toEqual({
    code: 0,
    stdout: '',
    stderr: '',
  });
});

test('a misspelled name is reported, instead of an empty configuration', async () => {
  expect((await run(['commit', '--node', 'n1', '-f', '-'], '{"kernel":[]}')).code).toBe(0);
  for (const [args, expected] of [
    [['diff', '--node', 'n1', '--with-node', 'n999'], 'there is no node "n999"'],
    [['diff', '--node', 'n1', '--with-vcluster', 'nowhere'], 'there is no virtual cluster "nowhere"'],
    [['blame', '--node', 'n999'], 'there is no node "n999"'],
  ] as const) {
    const result = await run(args);
    expect(failureLine(result)).toContain(expected);
    expect(result).toMatchObject({ code: 4, stdout: '' });
  }
});

test('a removed node is no longer listed, but keeps its history', async () => {
  const delta = '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"10"}]}';
  const committed = await run(['commit', '--node', 'old[1-3]', '--create', '-f', '-'], delta);
  expect(committed.code).toBe(0);
  await run(['node', 'assign', 'old[1-2]', 'training']);
  const last = /committed (\d+) /u.exec(committed.stdout)?.[1] ?? '';
  expect(await run(['node', 'remove', 'old1', '-m', 'scrapped', '--author', 'ann'])).toEqual({
    ...{ code: 0, stdout: 'removed old1\n', stderr: '' },
  });
  const listed = async (): Promise<string> => (await run(['node', 'list'])).stdout;
  expect(await listed()).toMatch(/old2 .*\n.*old3/u);
  expect(await listed()).not.toContain('old1');
  expect((await run(['log', '--node', 'old1'])).stdout).toMatch(/ann .*removed: scrapped/u);
  expect((await run(['blame', '--node', 'old1', '--as-of', last])).stdout).toContain('vm.swappiness = 10');
  for (const args of [
    ['node', 'show', 'old1'],
    ['node', 'remove', 'old1'],
    ['blame', '--node', 'old1'],
  ])
    expect(failureLine(await run(args)), args.join(' ')).toContain('there is no node "old1"');

  expect((await run(['node', 'remove', 'old[2-3]'])).stdout).toBe('removed old2\nremoved old3\n');
  expect(await listed()).not.toContain('old');
  expect((await run(['node', 'assign', 'old1', 'training', '--create'])).code).toBe(0);
  expect((await run(['boot', 'old1'])).stdout).not.toContain('vm.swappiness');
});

test('of many names, the three most similar ones are shown', () => {
  const known = ['alpha', 'beta', 'gamma', 'delta', 'betas'];
  expect(unknownVCluster('Bet', known)).toMatch(
    /use one of beta, betas, \w+ and 2 more \(pact-journal overlay list\), or/u,
  );
});

describe('a host list', () => {
  test.each([
    ['n1', ['n1']],
    ['n001,n002, login1', ['n001', 'n002', 'login1']],
    ['n[008-011]', ['n008', 'n009', 'n010', 'n011']],
    ['n[1,3-4]-ib,x', ['n1-ib', 'n3-ib', 'n4-ib', 'x']],
    ['r[1-2]n[01-02]', ['r1n01', 'r1n02', 'r2n01', 'r2n02']],
    ['n[1-2],n2', ['n1', 'n2']],
  ])('%s means %j', (text, names) => {
    expect(parseHostList('--node', text)).toEqual(names);
  });

  test.each([
    '',
    'n1,',
    ',n1',
    'n1,,n2',
    'n[1-2',
    'n1-2]',
    'n[[1]]',
    'n[]',
    'n[2-1]',
    'n[a-b]',
    'n[1-99999999]',
  ])('%j is refused', (text) => {
    expect(() => parseHostList('--node', text)).toThrow(/^--node: /u);
  });

  test('names the same nodes after it was shortened', () => {
    expect(foldNames(['n10', 'n8', 'n9', 'login', 'r1-ib'])).toBe('n[8-10],login,r1-ib');
    const name = fc.tuple(
      fc.constantFrom('n', 'r1n', ''),
      fc.constantFrom('', '0', '00'),
      fc.nat({ max: 120 }),
    );
    fc.assert(
      fc.property(
        fc.uniqueArray(
          name.map((parts) => parts.join('')),
          { minLength: 1 },
        ),
        (names) => {
          expect([...parseHostList('x', foldNames(names))].sort()).toEqual([...names].sort());
        },
      ),
    );
  });

  const delta = '{"kernel":[{"action":"Add","key":"vm.swappiness","value":"10"}]}';
  const sysctls = async (node: string): Promise<string> => (await run(['node', 'show', node])).stdout;

  test('is supported by every command that changes nodes, which reports their number', async () => {
    const commit = await run(['commit', '--node', 'h[01-03]', '--node', 'h09', '--create', '-f', '-'], delta);
    expect(commit).toMatchObject({ code: 0, stderr: '' });
    expect(commit.stdout).toMatch(/^committed \d+ to nodes h\[01-03,09\]: \+1\n$/u);
    for (const node of ['h01', 'h02', 'h03', 'h09'])
      expect(await sysctls(node)).toContain('vm.swappiness = 10');
    for (const [args, expected] of [
      [['node', 'assign', 'h[01-03]', 'training'], '3 nodes belong to training\n'],
      [['node', 'set-state', 'h01,h02', 'drifted'], '2 nodes are Drifted\n'],
      [['emergency', 'start', '--node', 'h01,h02', '-m', 'x'], /^emergency of 2 nodes started/u],
      [['emergency', 'end', '--node', 'h01,h02'], /^emergency of 2 nodes ended/u],
      [['op', 'record', '--node', 'h01,h02', '--detail', 'x'], /^recorded \S+\n$/u],
      [
        ['rollback', '--to', '0', '--node', 'h01,h02'],
        /^nodes h\[01-02\] are restored to their configuration after entry 0 \(new entry \d+\)\n$/u,
      ],
    ] as const) {
      const result = await run(args);
      expect(result, args.join(' ')).toMatchObject({ code: 0, stderr: '' });
      expect(result.stdout).toMatch(expected);
    }
    const { stdout } = await run(['commit', '--node', 'h01,h02', '-f', '-', '--json'], delta);
    const { sequence } = JSON.parse(stdout) as { sequence: number };
    const shown = await run(['show', String(sequence), '--json']);
    expect(JSON.parse(shown.stdout)).toMatchObject({ scope: { Nodes: ['h01', 'h02'] }, sequence });
  });

  test('is shown by a dry run in groups of nodes that change alike', async () => {
    const commit = ['commit', '--node', 'd[1-3]', '--create', '-f', '-'];
    expect((await run([...commit, '--dry-run'], delta)).stdout).toBe(
      'nodes d[1-3]:\nkernel (1)\n  + vm.swappiness = 10\nreaches 3 nodes: d[1-3]\nwould change +1 on 3 nodes, 0 overlays to rebuild; ' +
        'this was a dry run, so nothing was committed\n',
    );
    await run(['set', 'kernel', 'vm.swappiness', '5', '--node', 'd2', '--create']);
    const { stdout } = await run([...commit, '--dry-run'], delta);
    expect(stdout).toContain('nodes d[1,3]:\nkernel (1)\n  + vm.swappiness = 10\n');
    expect(stdout).toContain('node d2:\nkernel (1)\n  ~ vm.swappiness = 10 (was 5)\n');
    expect(stdout).toContain('would change +1 or ~1 on 3 nodes');
  });

  test('is refused by a command for a single node', async () => {
    for (const args of [
      ['log', '--node', 'n1,n2'],
      ['blame', '--node', 'n[1-2]'],
      ['diff', '--node', 'n1', '--with-node', 'n2,n3'],
      ['boot', 'n1,n2'],
      ['watch', '--node', 'n1,n2'],
      ['node', 'show', 'n1,n2'],
    ]) {
      const result = await run(args);
      expect(failureLine(result), args.join(' ')).toContain('takes one node, not 2');
      expect(result).toMatchObject({ code: 2, stdout: '' });
    }
  });

  test('cannot be the name of a node', async () => {
    const client = new JournalClient({ endpoints: journal.endpoints });
    try {
      for (const name of ['n[001-512]', 'n1,n2'])
        await expect(client.assignNode(name, 'gpu')).rejects.toMatchObject({ code: 'refused' });
    } finally {
      client.close();
    }
    expect((await run(['node', 'list'])).stdout).not.toMatch(/[[,]/u);
  });

  test('changes the other nodes if one fails, and reports the failed one', async () => {
    expect((await run(['emergency', 'start', '--node', 'h03', '-m', 'x'])).code).toBe(0);
    const result = await run(['emergency', 'start', '--node', 'h[01-03]', '-m', 'x']);
    expect(result.stdout).toMatch(/^emergency of 2 nodes started/u);
    expect(failureLine(result)).toMatch(/^1 of 3 nodes were not changed; node h03: /u);
    expect(result.code).toBe(4);
  });
});
