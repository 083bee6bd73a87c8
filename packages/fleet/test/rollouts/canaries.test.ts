/** Which nodes a rollout reaches, and which of them try the change first. */
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { asNode, declare, FACTS, http } from '../delivery/http.ts';
import { aSite, SYSCTL, type Site } from '../site.ts';

async function wavesOf(site: Site, items = SYSCTL) {
  const id = await site.submit(items);
  await site.secondsUntil(id, 'complete');
  return site.steps(id).filter((step) => step.startsWith('wave'));
}

test.each<[string, (site: Site) => Promise<unknown>]>([
  ['has its own value', (site) => declare(site, { Node: 'n1' }, { kernel: { 'vm.a': '2' } })],
  ['is revoked', (site) => site.commit({ type: 'RevokeNode', author: anIdentity(), node_id: 'n1' })],
  ['is in another virtual cluster', (site) => site.assign('n1', 'ml')],
])('a node that %s is in no wave', async (_, prepare) => {
  const site = await aSite();
  await prepare(site);
  expect(await wavesOf(site)).toEqual(['wave n2', 'wave n3']);
});

test.each([
  ['another CPU model', 'cpu_model=a', 'cpu_model=c', true],
  ['another GPU model', 'gpu_models=b', 'gpu_models=c', true],
  ['less memory', 'memory_mib=9', 'memory_mib=8', false],
])('whether a node with %s is a separate canary', async (_, usual, own, isCanary) => {
  const site = await aSite({ nodes: ['n1', 'n2', 'n3', 'n4'] });
  for (const name of ['n1', 'n2', 'n3', 'n4']) {
    const headers = { 'pact-facts': name === 'n3' || name === 'n4' ? FACTS.replace(usual, own) : FACTS };
    await http(site, asNode(name), 'self/report', { body: '', headers });
  }
  expect(await wavesOf(site)).toEqual(
    isCanary ? ['wave n1', 'wave n2 n3', 'wave n4'] : ['wave n1', 'wave n2 n3 n4'],
  );
});
