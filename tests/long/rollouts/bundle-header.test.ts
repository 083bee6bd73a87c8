/** What a member tells a node besides its items. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';

const PATIENCE_MS = 60_000;

let cluster: TestCluster;

async function pact(line: string, ...more: readonly string[]): Promise<void> {
  const { code, stderr } = await runHere([
    '--endpoint',
    cluster.node(1).place.grpc,
    ...line.split(' '),
    ...more,
  ]);
  expect(code, stderr).toBe(0);
}

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  await pact('node assign n[1-2] ml --create');
  await pact('set files /etc/name --content {{node.name}} --template --vcluster ml');
  const racks = '{% for n in nodes %}{{ n.variables.rack | default: 0 }}{% endfor %}';
  await pact('set files /etc/racks --template --vcluster ml --content', racks);
});

afterAll(() => cluster.stop());

it.each([
  ['set files /etc/ä%b --content 1 --vcluster ml', ['files /etc/ä%b']],
  ['set files /etc/pact/variables/rack --content 7 --node n2', ['files /etc/racks']],
])('a node in a wave gets the names of the items that "%s" changes', async (line, names) => {
  const node = new ScriptedNode('n1', cluster.node(1).place.grpc);
  await node.fetch();
  expect(node.header).not.toHaveProperty('changes');
  node.poll();
  await pact(`${line} --rollout 1`);
  await vi.waitUntil(() => node.fetch().then(() => 'rollout' in node.header), PATIENCE_MS);
  await pact('rollout abort');
  expect(node.header['changes']).toBe(names.map(encodeURIComponent).join(' '));
});

it('each answer for a bundle has the time since the client port opened', async () => {
  const node = new ScriptedNode('n1', cluster.node(1).place.grpc);
  const { headers } = await node.request('bundle');
  expect(headers['pact-uptime']).toMatch(/^\d+$/u);
  await vi.waitFor(async () => {
    const again = await node.request('bundle', { 'if-none-match': headers.etag ?? '' });
    expect(again.status).toBe(304);
    expect(Number(again.headers['pact-uptime'])).toBeGreaterThan(Number(headers['pact-uptime']));
  }, PATIENCE_MS);
});
