/** Reports of package updates on three secured members. `outcomes/adoptions.test.ts` has the rules of an adoption. */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseUpdates, type PackageInventory } from '@pact-journal/boot-files/internal/protocol';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { anInventory, postAs, SSL_FIX } from '../../support/server/inventories.ts';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

vi.setConfig({ testTimeout: 240_000 });
const PATIENCE = { timeout: 60_000, interval: 200 };
const NODES = ['a1', 'b1', 'b2', 'g1', 'h1'];
let cluster: SecuredCluster;
let people: People;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: NODES });
  people = await People.of(cluster, {
    viewer: ['pact-viewer-b'],
    ada: ['pact-ops-g'],
    bob: ['pact-platform-admin'],
  });
  for (const node of NODES) await pact(`node assign ${node} ${node.charAt(0)} --create`);
}, 240_000);

afterAll(() => cluster.stop());

async function pact(line: string, status = 0, member = 1): Promise<string> {
  const { code, stdout, stderr } = await runHere([
    '--endpoint',
    cluster.localSocket(member),
    ...line.split(' '),
  ]);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

const report = async (node: string, fields: Partial<PackageInventory> = { pending: [SSL_FIX] }) =>
  expect(await postAs(cluster, node, anInventory(fields))).toBe(204);
const fileOf = async (vcluster: string) =>
  parseUpdates(await pact(`file get /etc/pact/updates --vcluster ${vcluster}`));
const adopted = async (vcluster: string) =>
  (await fileOf(vcluster)).versions.map(({ name, version }) => `${name}=${version}`).join();

it('shows a report on every member as soon as the node has its answer', async () => {
  for (const version of ['7', '8', '9']) {
    await report('h1', { pending: [{ ...SSL_FIX, version }] });
    for (const member of [2, 3])
      expect(await pact('updates --node h1', 0, member)).toContain(`1 -> ${version}`);
  }
});

it('accepts a large inventory with new fields, but only from its node', async () => {
  const names = Array.from({ length: 5_000 }, (_, at) => `a-package-with-a-long-name-${String(at)}.x86_64`);
  const [from, version] = ['1:23.02.6-150500.5.15.1', '1:23.02.7-150500.5.15.1'];
  const large = anInventory({
    installed: names.map((name) => `${name} ${from}\n`).join(''),
    pending: names.slice(0, 1_000).map((name) => ({ name, from, version, security: 'fix', heldBy: 'a pin' })),
  });
  expect(await postAs(cluster, 'h1', { ...large, future: 1 })).toBe(204);
  expect(await postAs(cluster, 'h1', anInventory(), 'a1/updates')).toBe(403);
  expect(await postAs(cluster, 'h1', '{')).toBe(400);
  await expect.poll(() => pact('updates --node h1', 0, 2), PATIENCE).toContain('h1: held');
});

it('takes a digest in place of an inventory that an equal node has sent', async () => {
  const body = JSON.stringify(anInventory({ broken: ['rare'] }));
  const digest = `sha256:${hash('sha256', body)}`;
  expect(await postAs(cluster, 'h1', digest)).toBe(200);
  expect([await postAs(cluster, 'a1', body), await postAs(cluster, 'h1', digest)]).toEqual([204, 204]);
  expect(await pact('updates --node h1')).toContain('h1: broken');
});

it("shows a viewer only the nodes of the viewer's virtual cluster", async () => {
  await report('a1');
  expect(await people.done('viewer', 'updates', 'show', 'ssl', '--json')).toMatch(
    /^.*"nodes":"b\[1-2\]".*\n$/u,
  );
});

it('an adoption waits for its approval, and blocks the next one', async () => {
  await report('g1');
  await pact('policy set g --set two_person_approval=true');
  const { sequence } = JSON.parse((await people.as('ada', 'updates', 'adopt', '--now', '--json')).stdout) as {
    sequence: number;
  };
  expect((await people.as('ada', 'updates', 'adopt', 'passwd=2')).stderr).toContain(
    'approve or deny it first',
  );
  await people.done('bob', 'policy', 'approve', String(sequence));
  expect(await adopted('g')).toBe('ssl=2');
});

it('the reports survive a restart of all members, and a damaged file', async () => {
  const line = 'updates show ssl --json';
  const before = await pact(line);
  await Promise.all(cluster.nodes.map(({ server }) => server.stop()));
  writeFileSync(join(cluster.dataDir(2), 'updates.jsonl'), '{"texts":');
  await Promise.all([1, 2, 3].map((id) => cluster.startAlone(id)));
  await expect.poll(() => pact(line, 0, 2), PATIENCE).toBe(before);
});
