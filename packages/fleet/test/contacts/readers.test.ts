/** What each role can read about the condition of nodes. */
import { status } from '@grpc/grpc-js';
import { anEmergencyStart } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { ADMIN, aSite } from '../site.ts';
import { explain, list } from './nodes.ts';

const OPERATOR = aUser('ops@example.org', 'pact-ops-lab');

async function twoClusters() {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  (await site.assign('m1', 'ml')).follow();
  return site;
}

test.each([
  ['an administrator sees all nodes', ADMIN, [], ['m1', 'n1', 'n2']],
  ['an administrator can select nodes', ADMIN, ['m1', 'n2'], ['m1', 'n2']],
  ['an operator sees only the nodes of their virtual cluster', OPERATOR, [], ['n1', 'n2']],
  ['an operator cannot select other nodes', OPERATOR, ['m1', 'n2'], ['n2']],
])('%s', async (_, user, nodeIds, expected) => {
  const { nodes } = await list(await twoClusters(), { nodeIds }, user);
  expect(nodes.flatMap((each) => each.nodeIds).sort()).toEqual(expected);
});

test('an operator gets no explanation for a node of another virtual cluster', async () => {
  await expect(explain(await twoClusters(), 'm1', OPERATOR)).rejects.toMatchObject({
    code: status.PERMISSION_DENIED,
  });
});

test('an explanation lists only the emergencies that include its node', async () => {
  const site = await twoClusters();
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ VCluster: 'ml' }) });
  await site.commit({ type: 'AppendEntry', entry: anEmergencyStart({ Node: 'n2' }) });
  const explanations = await Promise.all(['n1', 'n2', 'm1'].map((name) => explain(site, name)));
  expect(explanations.map(({ emergencies }) => emergencies.length)).toEqual([0, 1, 1]);
});
