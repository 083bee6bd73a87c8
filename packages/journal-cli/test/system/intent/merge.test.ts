/** Changes that wait, overlap or contain policies, as people type them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { emptyDelta, parseNewEntry } from '@pact-journal/journal-state';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { memoryJournal, type MemoryJournal } from '../../../../../tests/support/memory-journal.ts';

// This journal has no nodes, so a command would wait in vain for the first wave of its rollout.
vi.mock('../../../src/site/wait.ts', async (original) => ({
  ...(await original<object>()),
  waitForNodes: () => undefined,
}));

const folder = mkdtempSync(join(tmpdir(), 'pact-merge-'));
let journal: MemoryJournal;

beforeEach(async () => {
  journal = await memoryJournal();
  await done('node assign n[1-2] a --create');
  await done('node assign m[1-2] b --create');
  await done('group set g n[1-2]');
});
afterEach(() => journal.stop());
afterAll(() => rmSync(folder, { recursive: true }));

async function done(line: string, code = 0): Promise<string> {
  const result = await journal.run(line);
  expect(result.code, `${line}: ${result.stderr}`).toBe(code);
  return result.stdout + result.stderr;
}

const requested = async (line: string): Promise<string> =>
  /policy approve (\d+)/u.exec(await done(`${line} --author ann`))?.[1] ?? '';
const approve = (id: string, code = 0): Promise<string> => done(`policy approve ${id} --author bob`, code);
const requireApproval = (): Promise<string> => done('policy set a --set two_person_approval=true');

function apply(text: string): string {
  writeFileSync(join(folder, 'site.toml'), text);
  return `apply ${folder}`;
}

const ITEMS = [
  ['users bob', '--groups ops,wheel', '--groups ops', '--shell /bin/zsh', 'wheel', 'zsh'],
  ['unix_groups adm', '--members ann,eve', '--members ann', '--gid 4711', 'eve', '4711'],
  ['network eth0', 'mtu=9000', 'mtu=1500', 'gateway=10.0.0.9', '9000', '10.0.0.9'],
] as const;

test.each(
  ITEMS.flatMap((item) =>
    ['--vcluster a', '--node n[1-2]', '--group g'].map((scope) => [scope, ...item] as const),
  ),
)(
  'an approval changes only the requested fields: %s %s',
  async (scope, item, grant, revoke, other, granted, added) => {
    await done(`set ${item} ${grant} ${scope}`);
    await requireApproval();
    const [first, second] = [
      await requested(`set ${item} ${revoke} ${scope}`),
      await requested(`set ${item} ${other} ${scope}`),
    ];
    const third = await requested(`set ${item} ${grant} ${scope}`);
    await approve(first);
    for (const shown of [
      await done(`show ${second}`),
      await approve(second),
      await done(`get ${item} --node n1`),
    ]) {
      expect(shown).toContain(added);
      expect(shown.replaceAll(/sha256:\w+/gu, '')).not.toContain(granted);
    }
    expect(await approve(third, 4)).toMatch(/entry \d+ by ann has changed it/u);
  },
);

test.each([
  ...ITEMS,
  ['files /etc/x', '--mode 0666', '--content x --mode 0600', '--owner bin:bin', '666', 'bin'],
] as const)(
  'another field does not make a temporary one permanent: %s',
  async (item, grant, revoke, other, granted) => {
    await done(`set ${item} ${revoke} --vcluster a`);
    await done(`set ${item} ${grant} --vcluster a --ttl 1h --author ann`);
    for (const way of ['', '--dry-run', '--ttl 2h', '--rollout 100%'])
      expect(await done(`set ${item} ${other} --vcluster a ${way}`, 4)).toMatch(
        /entry 6 by ann has set \w+ with a TTL until/u,
      );
    await done(`set ${item} ${other} --vcluster a --ttl 30m`);
    await done(`set ${item} ${other} --node n1`, item.startsWith('network') ? 0 : 4);
    await journal.pass(61);
    expect(await done(`get ${item} --node n1`)).not.toContain(granted);
  },
);

test('a change of an account names the nodes that do not get it', async () => {
  await done('set users ada --groups sudo --vcluster a');
  await done('set users ada --shell /bin/sh --node n1');
  for (const line of [
    'set users ada --locked --vcluster a',
    'set users ada --locked --global',
    apply('vclusters.a.users.ada = {}'),
  ])
    expect(await done(line)).toMatch(/ada: this change has no effect on n(1|\[1-2\]):/u);
  expect(await done('set users ada --locked --vcluster b')).not.toContain('no effect');
});

test('requests for different fields of a policy keep each other', async () => {
  await requireApproval();
  const ids = [
    await requested('policy set a --set emergency_allowed=false'),
    await requested(apply('vclusters.a.policy.manage_packages = true')),
    await requested('policy set a --set regulated=true'),
  ];
  for (const id of ids) await approve(id);
  expect(journal.state.policy('a')).toMatchObject({
    emergency_allowed: false,
    manage_packages: true,
    regulated: true,
  });
});

test('an older version of a site cannot be approved over a newer one, and a repeated apply adds no request', async () => {
  await requireApproval();
  const older = await requested(apply('vclusters.a.kernel.vm.swappiness = 1'));
  const newer = await requested(apply('vclusters.a.kernel.vm.swappiness = 2'));
  expect(await requested(`apply ${folder}`)).toBe(newer);
  await approve(newer);
  expect(await approve(older, 4)).toContain('kernel vm.swappiness (vcluster a): entry 8 by ann');
});

const WITH_POLICY =
  'global.kernel.vm.swappiness = 33\nvclusters.b.policy = { manage_packages = true, required_rollout = false }';

test('a policy waits, takes effect and is reverted with its site', async () => {
  await requireApproval();
  await done(`policy deny ${await requested(apply(WITH_POLICY))}`);
  const id = await requested(apply(WITH_POLICY));
  expect(await done(`show ${id}`)).toContain('manage_packages: false -> true');
  expect(journal.state.policy('b').manage_packages).toBeUndefined();
  await approve(id);
  const entry = String(journal.state.entryCount - 1);
  expect(await done(`show ${entry} --effect`)).toContain('manage_packages: false -> true');
  expect(journal.state.policy('b').manage_packages).toBe(true);
  await done('policy set b --set regulated=true');
  await approve(await requested(`rollback --change ${entry}`));
  expect(journal.state.policy('b').manage_packages).toBeUndefined();
  expect(journal.state.policy('b').regulated).toBe(true);
});

test.each(['undo', 'complete'] as const)(
  'only the nodes of a wave get the policy of a rollout, until its %s',
  async (step) => {
    const managing = (): readonly string[] =>
      ['m1', 'm2'].filter((node) => journal.state.review.policyOfNode(node)?.manage_packages);
    await done(`${apply(WITH_POLICY)} --rollout 1,100% --queue`);
    await journal.step(5, 'wave', ['m1']);
    expect(managing()).toEqual(['m1']);
    expect(await done(`apply ${folder}`)).toContain('already in rollout-5');
    expect(await done('policy set b --set manage_packages=false --plan')).toContain(
      'replaces policy manage_packages (vcluster b) of rollout-5',
    );
    await done('policy set b --set regulated=true');
    await journal.step(5, step);
    expect(managing()).toEqual(step === 'undo' ? [] : ['m1', 'm2']);
    expect(journal.state.policy('b').regulated).toBe(true);
  },
);

test('a policy for a misspelled virtual cluster gets a warning, or a refusal if the site opts in', async () => {
  const policy = 'vclusters.aa.policy.regulated = true';
  expect(await done(apply(`name = "s"\non_conflict = "refuse"\n${policy}`), 4)).toContain('did you mean a?');
  expect(await done(apply(policy))).toContain('did you mean a?');
  expect(journal.state.policy('aa').regulated).toBe(true);
});

test('a client that sends no intent can still modify a temporary file', async () => {
  await done('set files /etc/x --content x --mode 0600 --vcluster a --ttl 1h');
  await done('set files /etc/x --owner bin:bin --vcluster a', 4);
  const item = { action: 'Modify', key: '/etc/x', previous: null, spec: { owner: 'bin:bin' }, value: null };
  const entry = parseNewEntry({
    author: { principal: 'ann', principal_type: 'Human', role: 'pact-platform-admin' },
    entry_type: 'Commit',
    scope: { VCluster: 'a' },
    state_delta: { ...emptyDelta(), files: [item] },
  });
  const client = new JournalClient({ endpoints: [journal.endpoint] });
  await client.append(entry).finally(() => client.close());
  expect(await done('get files /etc/x --node n1')).toContain('bin:bin');
});

test.each(['global.files."/etc/key"', 'vclusters.a.files."/etc/renamed"', 'nodes.n1.files."/etc/key"'])(
  'an old secret does not return as %s',
  async (moved) => {
    const site = (place: string, secret: string): string => {
      writeFileSync(join(folder, 'key'), secret);
      return `${apply(`${place} = { source = "key", secret = true }`)} ${place.startsWith('nodes') ? '' : '--prune'}`;
    };
    for (const secret of ['old', 'new']) await done(site('vclusters.a.files."/etc/key"', secret));
    expect(await done(site(moved, 'old'), 2)).toContain('your copy is an old secret');
    await done(site(moved, 'new'));
  },
);

test('a complete site does not end an urgent value by removing its group', async () => {
  const head = 'name = "s"\ncomplete = true\non_conflict = "refuse"\nglobal.kernel.vm.a = 1\n';
  await done(apply(`${head}groups.h.nodes = "n1"`));
  await done('set kernel vm.urgent 1 --group h --author cem');
  expect(await done(apply(head), 4)).toMatch(/vm.urgent \(group h\), which entry \d+ by cem/u);
  await done('unset kernel vm.urgent --group h');
  await done(apply(head));
});
