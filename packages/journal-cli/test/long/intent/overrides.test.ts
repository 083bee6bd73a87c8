/** A plan names each node that does not get an item of the site, and a command that ends this. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, test } from 'vitest';
import { memoryJournal, type MemoryJournal } from '../../../../../tests/support/memory-journal.ts';

const folder = mkdtempSync(join(tmpdir(), 'pact-overrides-'));
const HEAD =
  'name = "s"\ncomplete = true\non_conflict = "refuse"\nvclusters.a.nodes = "n[1-3]"\ngroups.g.nodes = "n[1-2]"';
let journal: MemoryJournal;

beforeEach(async () => {
  journal = await memoryJournal();
});
afterEach(() => journal.stop());
afterAll(() => rmSync(folder, { recursive: true }));

async function done(line: string, code = 0) {
  const result = await journal.run(line);
  expect(result.code, `${line}: ${result.stderr}`).toBe(code);
  return result.stdout + result.stderr;
}

function apply(text: string, flags = '', code = 0) {
  writeFileSync(join(folder, 'site.toml'), `${HEAD}\n${text}`);
  return done(`apply ${folder} ${flags}`, code);
}

const newest = () => String(journal.state.entryCount - 1);

/** Runs the commands that the plan recommends. All nodes must then have the global values. */
async function repair(site: string) {
  const plan = await apply(site, '--plan');
  expect(plan).not.toContain('nothing to change');
  for (const [, line = ''] of plan.matchAll(/run "pact-journal (.*)"/gu))
    await done(line.replaceAll("'", ''));
  expect(await apply(site, '--plan')).toBe('nothing to change\n');
  for (const Node of ['n1', 'n2', 'n3'])
    expect(journal.state.effectiveConfig({ Node })).toEqual(journal.state.effectiveConfig('Global'));
  return plan;
}

test.each([
  ['files."/etc/access" = { content = "v#" }', 'files /etc/access', '--content v#', '--node n1', 'n1'],
  ['kernel.vm.swappiness = #', 'kernel vm.swappiness', '#', '--node n[2-3]', 'n[2-3]'],
  ['packages.tool = "#"', 'packages tool', '#', '--vcluster a', 'n[1-3]'],
  ['variables.rack = "#"', 'variables rack', '#', '--group g', 'n[1-2]'],
  ['users.ada.uid = 200#', 'users ada', '--uid 200#', '--node n3', 'n3'],
  ['network.eth0 = "mtu=150#"', 'network eth0', 'mtu=150#', '--node n1', 'n1'],
  ['mounts."/a" = { source = "s:/#", type = "nfs" }', 'mounts /a', 's:/# --type nfs', '--group g', 'n[1-2]'],
])('a narrower value hides %s', async (declared, item, value, scope, nodes) => {
  const site = (version: string) => `global.${declared.replace('#', version)}`;
  await apply(site('1'));
  await done(`set ${item} ${value.replace('#', '2')} ${scope} --author vendor`);
  const cause = `has no effect on ${nodes}: entry ${newest()} by vendor`;
  expect(await done(`set ${item} ${value.replace('#', '3')} --global --plan`)).toContain(cause);
  expect(await apply(site('3'), '--plan --markdown', 6)).toContain('has no effect');
  expect(await apply(site('3'))).toContain(`${item}: this change ${cause}`);
  expect(await repair(site('3'))).toContain(`${item}: the site ${cause}`);
});

test('a rollback keeps an old value, hides a new item, and brings a removed one back', async () => {
  await apply('[global]\nkernel.vm.swappiness = 60\nusers.leaver.uid = 2001');
  const before = newest();
  const site = '[global]\nkernel.vm.swappiness = 10\nmounts."/a" = { source = "s:/a", type = "nfs" }';
  await apply(site);
  await done(`rollback --vcluster a --to ${before} --author ann`);
  const cause = `the site has no effect on n[1-3]: entry ${newest()} by ann, a rollback,`;
  expect(await apply(site.replace('10', '20'), '--plan', 6)).not.toMatch(/swappiness.*no effect/u);
  const plan = await repair(site);
  for (const item of ['kernel vm.swappiness', 'users leaver', 'mounts /a'])
    expect(plan).toContain(`${item}: ${cause}`);
});

test('a manual copy outlives the removal of its item', async () => {
  await apply('global.files."/etc/access" = { content = "leaver" }');
  await done('set files /etc/access --content leaver,vendor --node n1');
  expect(await apply('')).toContain('this change has no effect on n1:');
  await done('set files /etc/access --mode 0600 --node n1');
  await repair('');
  await done('set files /etc/access --content new --node n1');
  expect(await apply('')).toBe('nothing to change\n');
});

test.each(['a copy', 'a rollback'])('%s keeps the item of a group that the node has left', async (way) => {
  const site = (nodes: string) =>
    `[groups.h]\nnodes = "${nodes}"\nfiles."/etc/access" = { content = "leaver" }`;
  await apply(site('n[1-2]'));
  const before = newest();
  if (way === 'a copy') await done('set files /etc/access --content leaver,vendor --node n1');
  expect((await apply(site('n2'))).includes('no effect on n1:')).toBe(way === 'a copy');
  if (way === 'a rollback') await done(`rollback --node n1 --to ${before}`);
  expect(await apply(site('n2'), '--plan')).toContain('files /etc/access: the site has no effect on n1:');
});

test('a temporary value replaces the item in its own scope', async () => {
  const site = 'global.kernel.vm.a = 1';
  await apply(site);
  await done('set kernel vm.a 2 --global --ttl 1h');
  expect(await apply(site)).toMatch(/no effect on n\[1-3\].*until its TTL ends.*--overwrite/u);
  expect(await apply(site, '--overwrite')).not.toContain('no effect');
  expect(await apply(site)).toBe('nothing to change\n');
});

test('equal values, added attributes and the narrower items of the site are no overrides', async () => {
  const site = 'global.network.eth0 = "mtu=9000"\nglobal.kernel.vm.a = 1\nnodes.n1.kernel.vm.a = 2';
  await apply(site);
  for (const line of ['network eth0 ip=10.0.0.2/24', 'kernel vm.a 1', 'kernel vm.b 1'])
    await done(`set ${line} --node n2`);
  expect(await apply(site)).toBe('nothing to change\n');
  await done('set kernel vm.a 3 --vcluster a');
  expect(await apply(site)).toContain('the site has no effect on n3:');
});
