/** The journal can have other names for its nodes than Slurm. */
import { expect, test } from 'vitest';
import { asNode, http } from '../delivery/http.ts';
import { slurmSite } from './slurm-site.ts';

const NODES = ['a.example.org', 'b.example.org', 'c.example.org'];

async function namedSite() {
  const parts = await slurmSite({ nodes: NODES });
  await parts.slurm.name('a.example.org', 'n1,n2');
  await parts.slurm.name('b.example.org', '-');
  await parts.slurm.name('c.example.org', 'bad name');
  return parts;
}

test('an order has the names that a node has reported, or else its full and its short one', async () => {
  const { site, slurm } = await namedSite();
  slurm.room = Object.fromEntries(NODES.map((name) => [name, []]));
  await slurm.submit('second');
  await site.pass(5);
  expect(slurm.order?.slurmNames).toEqual({
    'a.example.org': ['n1', 'n2'],
    'b.example.org': ['b.example.org', 'b'],
    'c.example.org': ['c.example.org', 'c'],
  });
});

test.each([
  ['n2', 'a.example.org'],
  ['b', 'b.example.org'],
  ['a', undefined],
])('an outage of %s in Slurm concerns the node %s', async (name, nodeId) => {
  const { site, slurm } = await namedSite();
  const outages = [{ name, state: 'drained', reason: 'repair', since: 1, isAutomatic: false }];
  await http(site, asNode('login'), 'self/slurm', {
    body: JSON.stringify({ total: 4, outages, isStale: false }),
  });
  slurm.results['before'] = undefined;
  const id = await slurm.submit('second');
  await site.pass(5);
  const { nodes } = await site.status(id);
  expect(nodes.find(({ output }) => output.includes('out of service'))?.names).toBe(nodeId);
});
