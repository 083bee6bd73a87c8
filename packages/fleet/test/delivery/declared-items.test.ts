/** The GPUs and packages in the header of a bundle. Nodes with the same scopes share one result, and other nodes must not get it. */
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { aDelta, anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { aSite } from '../site.ts';

type Items = Parameters<typeof aDelta>[0];

const author = anIdentity();

/** Only n1 is in the group `gpu`, and only m1 is in the virtual cluster `ml`. */
async function mixedSite() {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  await site.assign('m1', 'ml');
  const commit = (change: object) =>
    site.commit({ type: 'CommitChange', author, change: parseChange(change) });
  const setGroup = (...nodes: string[]) => commit({ groups: [{ name: 'gpu', nodes }] });
  await setGroup('n1');
  const headerOf = (name: string) => site.node(name).requests.fetch().header;
  return {
    setGroup,
    declare: (scope: object, items: Items) => commit({ values: [{ scope, state_delta: aDelta(items) }] }),
    gpusOf: (name: string) => headerOf(name).gpus,
    newestPackageOf: (name: string) => headerOf(name).compared,
  };
}

describe.each<[string, object, string]>([
  ['a group', { Group: 'gpu' }, 'n1'],
  ['a virtual cluster', { VCluster: 'ml' }, 'm1'],
  ['a node', { Node: 'n2' }, 'n2'],
])('only the nodes in the scope of %s', (_, scope, owner) => {
  const names = ['n1', 'n2', 'm1'];

  test('get its GPUs', async () => {
    const { declare, gpusOf } = await mixedSite();
    const sequence = await declare(scope, { gpu: { '0': 'A100' } });
    expect(names.map(gpusOf)).toEqual(
      names.map((name) => (name === owner ? [['0', sequence, 'A100']] : undefined)),
    );
  });

  test('get the entry of its packages', async () => {
    const { declare, newestPackageOf } = await mixedSite();
    const sequence = await declare(scope, { packages: { htop: '3' } });
    expect(names.map(newestPackageOf)).toEqual(names.map((name) => (name === owner ? sequence : undefined)));
  });
});

test('a newer value replaces the shared result', async () => {
  const { declare, gpusOf } = await mixedSite();
  for (const model of ['A100', 'H100']) {
    const sequence = await declare({ Group: 'gpu' }, { gpu: { '0': model } });
    expect(gpusOf('n1')).toEqual([['0', sequence, model]]);
  }
});

test('the GPUs of a group follow its list of nodes', async () => {
  const { declare, gpusOf, setGroup } = await mixedSite();
  const gpus = [['0', await declare({ Group: 'gpu' }, { gpu: { '0': 'A100' } }), 'A100']];
  expect(['n1', 'n2'].map(gpusOf)).toEqual([gpus, undefined]);
  await setGroup('n2');
  expect(['n1', 'n2'].map(gpusOf)).toEqual([undefined, gpus]);
});
