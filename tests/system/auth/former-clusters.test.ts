/** A compute node that has moved: a role for its new virtual cluster must not reveal the old one. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let people: People;
/** Entries while the node was in the virtual cluster `old`, and its move to `new`. */
const [INSIDE, MOVE] = ['2', '5'];

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, {
    admin: ['pact-platform-admin'],
    ann: ['pact-ops-new'],
    both: ['pact-ops-new', 'pact-ops-old'],
  });
  const changes = [
    ['set', 'kernel', 'vm.secret', 'of-old', '--vcluster', 'old'],
    ['node', 'assign', 'n1', 'old'],
    ['set', 'kernel', 'vm.own', '1', '--node', 'n1'],
    ['set', 'kernel', 'vm.secret', 'later', '--vcluster', 'old'],
    ['set', 'kernel', 'vm.other', 'of-new', '--vcluster', 'new', '--create'],
    ['node', 'assign', 'n1', 'new'],
    ['set', 'kernel', 'vm.own', '2', '--node', 'n1'],
  ];
  for (const change of changes) await people.done('admin', ...change);
});
afterAll(async () => {
  await cluster.stop();
});

it.each([
  ['the earlier configuration', ['diff', INSIDE, '--node', 'n1']],
  ['the configuration between two entries', ['diff', INSIDE, MOVE, '--node', 'n1']],
  ['what a rollback would restore', ['rollback', '--to', INSIDE, '--node', 'n1', '--dry-run']],
  ['a rollback', ['rollback', '--to', INSIDE, '--node', 'n1']],
  ['earlier updates', ['watch', '--node', 'n1', '--from', '0']],
  ['the update of the move itself', ['watch', '--node', 'n1', '--from', MOVE]],
])('%s is refused', async (_what, args) => {
  expect(await people.refused('ann', ...args)).toMatch(
    /compute node "n1" as it was in virtual cluster "old"/,
  );
});

it('the time in the new virtual cluster can be read, and the rest with a role for both', async () => {
  expect(await people.done('ann', 'diff', MOVE, '--node', 'n1')).toContain('vm.own = 2');
  expect(await people.done('ann', 'rollback', '--to', MOVE, '--node', 'n1', '--dry-run')).toContain('vm.own');
  expect(await people.done('both', 'diff', INSIDE, '--node', 'n1')).toContain('of-old');
  expect(await people.done('both', 'rollback', '--to', INSIDE, '--node', 'n1', '--dry-run')).toContain(
    'of-old',
  );
});

it('the effect of a change names no node and no value of another virtual cluster', async () => {
  const hosts = '{% for node in nodes %}host {{ node.name }}\n{% endfor %}';
  await people.done('admin', 'node', 'assign', 'stranger', 'old', '--create');
  const set = ['set', 'files', '/etc/hosts', '--template', '--content', hosts, '--global'];
  const planned = await people.done('ann', ...set, '--dry-run');
  const { sequence } = JSON.parse(await people.done('admin', ...set, '--json')) as { sequence: number };
  for (const text of [planned, await people.done('ann', 'show', String(sequence))]) {
    expect(text).toContain(
      '+host n1\n    +\nreaches 1 node: n1\nthis covers only the nodes and values that you can read',
    );
    expect(text).not.toContain('stranger');
  }
  expect(await people.done('both', 'show', String(sequence))).toContain('+host n1\n    +host stranger');

  const global = await people.done(
    'ann',
    'set',
    'kernel',
    'vm.secret',
    '1',
    '--global',
    '--dry-run',
    '--json',
  );
  expect(global + (await people.done('ann', 'show', MOVE))).not.toMatch(/later|of-old|stranger/u);
  expect(await people.done('both', 'show', MOVE)).toContain('- vm.secret (was later)');
});
