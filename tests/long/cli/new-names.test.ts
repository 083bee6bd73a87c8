/** New names of virtual clusters and nodes, and groups of nodes. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

const run = (...args: readonly string[]): Promise<CliResult> => runHere(args, { env: journal.env });
const set = (...args: readonly string[]): Promise<CliResult> =>
  run('set', 'kernel', 'vm.swappiness', ...args);

beforeAll(async () => {
  journal = await startJournal();
  // The first names of a journal need no --create.
  for (const scope of [
    ['--vcluster', 'training'],
    ['--node', 'n[001-003],login1'],
  ])
    expect((await set('1', ...scope)).code).toBe(0);
});

afterAll(() => journal.stop());

describe('a new name', () => {
  test('needs --create', async () => {
    for (const [scope, name, meant] of [
      ['--vcluster', 'trainin', 'virtual cluster "trainin": did you mean training?'],
      ['--node', 'logni1', 'node "logni1": did you mean login1?'],
      ['--node', 'login1,login2', 'node "login2": did you mean login1?'],
      ['--node', 'n[1-3]', 'node "n1": did you mean n001?'],
    ] as const) {
      const refused = await set('2', scope, name);
      expect(failureLine(refused)).toBe(`there is no ${meant} If the name is new, pass --create`);
      expect(refused.code).toBe(4);
    }
    expect(await set('2', '--vcluster', 'trainin', '--create')).toMatchObject({ code: 0, stderr: '' });
    expect(await set('3', '--vcluster', 'trainin')).toMatchObject({ code: 0, stderr: '' });
    const site = '[vclusters.trainig.kernel]\nvm.swappiness = 1\n';
    const apply = (...more: readonly string[]): Promise<CliResult> =>
      runHere(['apply', '--format', 'toml', '-f', '-', ...more], { env: journal.env, stdin: site });
    expect(failureLine(await apply())).toContain('there is no virtual cluster "trainig": did you mean ');
    expect((await apply('--create')).code).toBe(0);
  });

  test('must be a name, not a pattern of another program', async () => {
    for (const list of ['n*', 'n{001..003}'])
      for (const command of [
        ['set', 'kernel', 'vm.swappiness', '5', '--node', list],
        ['node', 'assign', list, 'training'],
        ['rollback', '--to', '0', '--node', list],
        ['group', 'set', 'odd', list],
      ]) {
        const refused = await run(...command);
        expect(failureLine(refused)).toMatch(/^there is no node ".+", and "." selects nothing: use names/u);
        expect(refused.code).toBe(4);
      }
    expect((await run('node', 'list')).stdout).not.toMatch(/[*!{^]/u);
  });

  test('needs --create also in an assignment and in a group', async () => {
    const unknown = 'there is no node "x1": did you mean n001? If the name is new, pass --create';
    for (const command of [
      ['node', 'assign', 'x1', 'training'],
      ['group', 'set', 'new', 'x1'],
      ['emergency', 'start', '--node', 'x1', '-m', 'why'],
    ])
      expect(failureLine(await run(...command))).toBe(unknown);
    const policy = await run('policy', 'set', 'trainnig', '--set', 'regulated=true');
    expect(failureLine(policy)).toContain('there is no virtual cluster "trainnig": did you mean ');
    expect((await run('group', 'set', 'new', 'x1', '--create')).code).toBe(0);
    expect((await set('2', '--node', '@new')).stdout).toContain('to node x1');
    expect((await run('group', 'remove', 'new')).code).toBe(0);
  });

  test('is refused by commands that only make sense for existing nodes', async () => {
    for (const command of [
      ['rollback', '--to', '0', '--node', 'x9'],
      ['node', 'set-state', 'x9', 'Committed'],
      ['node', 'reset', 'x9'],
      ['unset', 'kernel', 'vm.swappiness', '--node', 'x9'],
    ]) {
      const refused = await run(...command);
      expect(failureLine(refused), command[0]).toContain('there is no node "x9"');
      expect(refused.code).toBe(4);
    }
  });

  test('gets a state only after it is assigned, and the error names that command', async () => {
    expect(failureLine(await run('node', 'set-state', 'x9', 'Committed'))).toContain(
      'node assign NODE VCLUSTER --create',
    );
  });

  test('is reported if there is nothing to list', async () => {
    expect((await run('log', '--node', 'x9')).stderr).toMatch(/^there is no node "x9"/u);
    expect((await run('history', 'kernel', 'vm.swapiness')).stderr).toBe(
      'no entry has changed kernel vm.swapiness: did you mean vm.swappiness?\n',
    );
  });

  test('is reported with the most similar one', async () => {
    for (const [args, expected] of [
      [['node', 'show', 'n01'], 'there is no node "n01": did you mean n001?'],
      [['blame', '--node', 'n01'], 'there is no node "n01": did you mean n001?'],
      [['log', '--node', 'n01'], 'there is no node "n01": did you mean n001?'],
      [['export', '--vcluster', 'traning'], 'there is no virtual cluster "traning": did you mean training?'],
      [
        ['node', 'list', '--vcluster', 'traning'],
        'there is no virtual cluster "traning": use one of training',
      ],
    ] as const)
      expect((await run(...args)).stderr, args.join(' ')).toContain(expected);
  });

  test('of a key is refused if there is nothing to unset', async () => {
    const unset = (key: string): Promise<CliResult> => run('unset', 'kernel', key, '--node', 'n[001-003]');
    expect(failureLine(await unset('vm.swapiness'))).toBe(
      'nothing to unset: nodes n[001-003] have no own value of kernel vm.swapiness: did you mean kernel vm.swappiness?',
    );
    await set('4', '--node', 'n002');
    expect((await unset('vm.swappiness')).code).toBe(0);
    expect((await unset('vm.swappiness')).code).toBe(4);
  });

  test('can be created by an assignment', async () => {
    expect((await run('node', 'assign', 'n001', 'empty')).code).toBe(4);
    expect((await run('node', 'assign', 'n001', 'empty', '--create')).stdout).toBe('n001 belongs to empty\n');
    expect((await run('boot', 'n001')).code).toBe(0);
  });
});

test('a group names nodes in every host list, before a virtual cluster with the same name', async () => {
  expect((await run('group', 'set', 'rack1', 'n[001-002],login1', '--author', 'ann')).stdout).toBe(
    '@rack1 has 3 nodes\n',
  );
  expect((await run('group', 'set', 'training', '@rack1,n003')).stdout).toBe('@training has 4 nodes\n');
  expect((await run('group', 'list')).stdout).toBe(
    'GROUP     COUNT  NODES\nrack1     3      login1,n[001-002]\ntraining  4      login1,n[001-003]\n',
  );
  expect((await set('7', '--node', '@rack1')).stdout).toContain('login1');
  expect((await run('boot', 'n001')).stdout).toContain('vm.swappiness = 7');
  expect((await run('log', '--author', 'ann')).stdout).toContain('group rack1: login1,n[001-002]');
  expect((await run('group', 'remove', 'rack1')).stdout).toBe('removed group rack1\n');
  expect(failureLine(await run('group', 'remove', 'rack1'))).toContain('there is no group "rack1"');
  expect((await set('8', '--node', '@rack1')).code).toBe(4);
  expect(failureLine(await run('group', 'set', 'a b', 'n001'))).toContain('a name without spaces');
});
