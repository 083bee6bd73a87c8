/** A change needs the rights for all of its parts, and a conflict reveals only what the caller can read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'pact-rights-'));
let cluster: SecuredCluster;
let people: People;

function site(text: string): string {
  writeFileSync(join(folder, 'site.toml'), text);
  return folder;
}

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, {
    admin: ['pact-platform-admin'],
    otto: ['pact-ops-a'],
    both: ['pact-ops-a', 'pact-ops-hidden'],
  });
  const text =
    'name = "all"\n[vclusters]\na = { nodes = "n1", kernel.vm.a = 1 }\nhidden = { nodes = "hidden1", kernel.vm.hidden = 1, policy.regulated = true }';
  await people.done('admin', 'apply', site(text));
});
afterAll(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

test.each(['--now', '--rollout=100%'])(
  'an operator who cannot set the policy commits no part of a site: %s',
  async (way) => {
    const before = await people.done('admin', 'log');
    const path = site('[vclusters.a]\nkernel.vm.b = 1\npolicy.two_person_approval = true');
    expect((await people.as('otto', 'apply', path, way, '--plan')).stderr).toContain('you cannot apply');
    expect((await people.as('admin', 'apply', path, way, '--plan')).stderr).not.toContain('you cannot apply');
    expect(await people.as('otto', 'apply', path, way)).toMatchObject({ code: 4 });
    expect(await people.done('admin', 'log')).toBe(before);
  },
);

test('neither a conflict, a complete site nor the log shows the other parts of an entry', async () => {
  const refused = await people.as(
    'otto',
    'apply',
    site('name = "own"\non_conflict = "refuse"\nvclusters.a.kernel.vm.a = 2'),
  );
  expect(refused.stderr).toContain('kernel vm.a (vcluster a), which entry 1 by');
  const planned = await people.as(
    'otto',
    'apply',
    '--plan',
    site('name = "all"\ncomplete = true\nvclusters.a.nodes = "n1"'),
  );
  expect(planned.stderr).toContain('belongs to another role');
  expect(JSON.stringify([refused, planned, await people.done('otto', 'log', '--json')])).not.toMatch(
    /hidden|regulated/u,
  );
});

test('a site that spans two virtual clusters needs the roles for both', async () => {
  const own = 'name = "pair"\ncomplete = true\nvclusters.a.kernel.vm.pair = 1\n';
  for (const value of [1, 2])
    await people.done('both', 'apply', site(`${own}vclusters.hidden.kernel.vm.pair = ${value}`));
  const refused = await people.as('otto', 'apply', site(own.replace('vm.pair', 'vm.other')));
  expect([refused.code, refused.stderr]).toEqual([4, expect.stringContaining('belongs to another role')]);
});
