/** Tests what the people of both virtual clusters can see of a node that moves. */
import { journal, stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let people: People;

const PEOPLE: Readonly<Record<string, readonly string[]>> = {
  admin: ['pact-platform-admin'],
  alice: ['pact-ops-sec', 'pact-ops-open'],
  bob: ['pact-ops-sec'],
  otto: ['pact-ops-open'],
  eve: ['pact-ops-other'],
  vera: ['pact-viewer-sec'],
};

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, PEOPLE);
  await done('admin', 'policy', 'set', 'sec', '--set', 'two_person_approval=true');
  await done('admin', 'set', 'kernel', 'vm.secret', 'of-open', '--vcluster', 'open', '--create');
  await done('admin', 'node', 'assign', 'n1', 'open');
  for (const [key, own, ofSec] of [
    ['vm.own', 'mine', 'of-sec'],
    ['vm.same', 'all', 'all'],
    ['vm.only', 'here', undefined],
  ] as const) {
    await done('admin', 'set', 'kernel', key, own, '--node', 'n1');
    if (ofSec !== undefined) await approved('admin', 'set', 'kernel', key, ofSec, '--vcluster', 'sec');
  }
});
afterAll(async () => {
  await cluster.stop();
});

const done = (who: string, ...args: readonly string[]): Promise<string> => people.done(who, ...args);

/** Requests a change, and returns the id of its approval. */
async function requested(who: string, ...args: readonly string[]): Promise<string> {
  const [, id] = /policy approve (\d+)/.exec(await done(who, ...args)) ?? [];
  expect(id).toBeDefined();
  return id ?? '';
}

async function approved(who: string, ...args: readonly string[]): Promise<void> {
  await done('bob', 'policy', 'approve', await requested(who, ...args));
}

it('people find the newest entries of their virtual cluster by time', async () => {
  expect(await done('otto', 'log', '--vcluster', 'open', '--since', '1h')).toContain('vcluster open');
  expect(await done('otto', 'log', '--vcluster', 'open', '--since', '2099-01-01')).toBe('');
});

it('people of both virtual clusters can see a move, with the values that the node keeps', async () => {
  const id = await requested('alice', 'node', 'assign', 'n1', 'sec');
  for (const list of [['sec'], ['vcluster sec'], []])
    expect(await done('bob', 'policy', 'approvals', ...list)).toMatch(
      new RegExp(`^${id} +node_assign +node n1`, 'm'),
    );
  expect(await done('otto', 'policy', 'approvals', 'open')).toContain('node n1');
  expect(await done('eve', 'policy', 'approvals')).not.toContain('node n1');

  const shown = await done('bob', 'show', id);
  expect(shown).toContain('moved from open to sec');
  expect(shown).toMatch(/vm\.own = mine \(instead of of-sec\)/);
  expect(shown).toMatch(/\+ vm\.only = here/);
  expect(shown).not.toMatch(/vm\.same|vm\.secret|of-open/);
  expect(JSON.parse(await done('bob', 'show', id, '--json'))).toMatchObject({
    assignment: { from: 'open', to: 'sec' },
    own_values: {
      n1: { kernel: [{ key: 'vm.only' }, { key: 'vm.own', value: 'mine', previous: 'of-sec' }] },
    },
  });
  // Otto must not read the virtual cluster sec, not even by what the node has in common with it.
  expect(await done('otto', 'show', id)).toMatch(/\+ vm\.own = mine\n.*\+ vm\.same = all/);
  expect(await people.refused('eve', 'show', id)).toContain('"n1"');

  for (const [who, vcluster] of [
    ['bob', 'sec'],
    ['otto', 'open'],
  ] as const)
    expect(await done(who, 'log', '--vcluster', vcluster)).toMatch(new RegExp(`^ *${id} .*moved from`, 'm'));

  // The request gives no right to the old virtual cluster, or to the node while it is there.
  for (const args of [
    ['--vcluster', 'open'],
    ['--node', 'n1'],
  ])
    expect(await people.refused('bob', 'log', ...args)).toContain('is not allowed to read');

  await done('bob', 'policy', 'approve', id);
  expect(await done('bob', 'policy', 'approvals')).not.toContain('node n1');
  for (const who of ['bob', 'otto'])
    expect(await done(who, 'show', String(Number(id) + 1))).toContain('moved from open to sec');
});

it('people of both virtual clusters can see that a move was rejected', async () => {
  const id = await requested('alice', 'node', 'assign', 'n1', 'open');
  await done('bob', 'policy', 'deny', id, '-m', 'not today');
  expect(await done('otto', 'show', String(Number(id) + 1))).toContain('not today');
});

it('a change of one node is listed with the virtual cluster whose people can approve it', async () => {
  const id = await requested('alice', 'set', 'kernel', 'vm.own', 'new', '--node', 'n1');
  expect(await done('bob', 'policy', 'approvals', 'sec')).toMatch(new RegExp(`^${id} +commit +node n1`, 'm'));
  await done('bob', 'policy', 'deny', id);
});

it('a move is sent to those who watch one of the virtual clusters, without the configuration of the other one', async () => {
  const grpc = new stream.BootConfigServiceClient(cluster.only.grpc, cluster.channel());
  const texts = new Map<string, string>();
  const calls = ['pact-viewer-open', 'pact-viewer-sec'].map(async (role) => {
    const vclusterId = role.replace('pact-viewer-', '');
    const call = grpc.subscribeConfigUpdates(
      { nodeId: '', vclusterId, fromSequence: 0 },
      await cluster.as(role),
    );
    call
      .on('error', () => undefined)
      .on('data', ({ update }: stream.ConfigUpdate) => {
        texts.set(vclusterId, `${texts.get(vclusterId) ?? ''}${Buffer.from(update?.value ?? []).toString()}`);
      });
    return call;
  });
  await done('admin', 'node', 'assign', 'n2', 'open', '--create');
  const id = await requested('alice', 'node', 'assign', 'n2', 'sec');
  await done('bob', 'policy', 'approve', id);
  for (const vcluster of ['open', 'sec'])
    await expect
      .poll(() => texts.get(vcluster)?.match(/"message":"moved from open to sec"/g)?.length)
      .toBe(4);
  expect(texts.get('sec')).not.toContain('of-open');
  expect(texts.get('open')).not.toContain('of-sec');
  for (const call of calls) (await call).cancel();
  grpc.close();
});

it('a move of several nodes shows the values of each', async () => {
  const grpc = new journal.NodeServiceClient(cluster.only.grpc, cluster.channel());
  for (const node of ['n3', 'n4', 'n5']) await done('admin', 'node', 'assign', node, 'open', '--create');
  for (const node of ['n3', 'n4']) await done('admin', 'set', 'kernel', 'vm.own', node, '--node', node);
  const request = { nodeIds: ['n3', 'n4', 'n5'], vclusterId: 'sec', author: undefined, message: undefined };
  const metadata = await cluster.as('pact-platform-admin');
  const { sequence } = await new Promise<journal.AssignNodeResponse>((resolve, reject) => {
    grpc.assignNodes(request, metadata, (error, response) => {
      if (error === null) resolve(response);
      else reject(error);
    });
  });
  grpc.close();
  const shown = await done('bob', 'show', String(sequence));
  for (const node of ['n3', 'n4'])
    expect(shown).toMatch(
      new RegExp(`node ${node} keeps its own values:\\nkernel \\(1\\)\\n.*vm.own = ${node} \\(inst`),
    );
  expect(shown).not.toContain('node n5 keeps');
});

it('only those who can approve a move see the values of the node, until it changes', async () => {
  await done('admin', 'node', 'assign', 'n6', 'open', '--create');
  await done('admin', 'set', 'kernel', 'vm.own', 'mine', '--node', 'n6');
  const into = await requested('alice', 'node', 'assign', 'n6', 'sec');
  expect(await done('bob', 'show', into)).toContain('vm.own');
  expect(await done('vera', 'show', into)).toMatch(/moved from open to sec(?![^]*vm\.own)/);

  // After a change, the request can no longer be approved.
  await done('admin', 'set', 'kernel', 'vm.own', 'later', '--node', 'n6');
  expect(await done('bob', 'show', into)).not.toMatch(/vm\.own|later/);
  expect(await done('otto', 'show', into)).toContain('later');
  await done('bob', 'policy', 'deny', into);

  // The people of the new virtual cluster cannot approve this one, because only the old one requires approval.
  await done('bob', 'policy', 'approve', await requested('alice', 'node', 'assign', 'n6', 'sec'));
  const out = await requested('alice', 'node', 'assign', 'n6', 'open');
  expect(await done('otto', 'show', out)).toMatch(/moved from sec to open(?![^]*vm\.own)/);
  expect(await done('vera', 'show', out)).toContain('vm.own');
  await done('bob', 'policy', 'deny', out);
});
