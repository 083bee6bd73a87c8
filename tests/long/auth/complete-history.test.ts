/** A search finds what `--patch` prints, and a reader of one virtual cluster sees exactly its part of each entry. */
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let people: People;

const run = (person: string, line: string): Promise<string> => people.done(person, ...line.split(' '));
const sequencesIn = (json: string): readonly number[] =>
  json
    .split('\n')
    .filter(Boolean)
    .map((line) => (JSON.parse(line) as { sequence: number }).sequence);
const found = async (person: string, line: string) => sequencesIn(await run(person, `${line} --json`));

/** Returns the sequence of the last entry. */
async function change(...lines: readonly string[]): Promise<number> {
  for (const line of lines) {
    const { code, stderr } = await people.as('admin', ...line.split(' '));
    expect(code, stderr).toBe(0);
  }
  return (await found('admin', 'log -n 1'))[0] ?? -1;
}

/** Everything that the reader of `a` must not see has `zebra` in it. */
const SITE = `
[vclusters.a]
nodes = "a[1-2]"
users.ada = { uid = 2001, groups = ["sudo"] }
[vclusters.b]
nodes = "zebra[1-2]"
variables.other = "zebra"
packages.zebra = "1"
[groups.others]
nodes = "zebra1"
variables.grouped = "zebra-group"
[groups.mixed]
nodes = "a1,zebra2"
variables.shared = "for-both"
[nodes.a1]
kernel."kernel.domainname" = "own"
[nodes.zebra1]
kernel."kernel.domainname" = "zebra-node"
`;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, {
    admin: ['pact-platform-admin'],
    vera: ['pact-viewer-a'],
    carl: ['pact-viewer-c'],
  });
  writeFileSync(cluster.file('site.toml'), SITE);
  await change(`apply ${cluster.file('site.toml')} -m both`, 'set kernel vm.dirty_ratio 7 --node a2,zebra2');
});
afterAll(() => cluster.stop());

it('a reader sees its own part of an entry for several virtual clusters, and nothing else', async () => {
  for (const [line, part] of [
    ['log', 'both'],
    ['log --json', 'users/ada'],
    ['log --json -n 1', 'dirty_ratio'],
    ['log --grep groups=sudo', 'both'],
    ['log --grep shared=for-both', 'both'],
    ['log --patch --json', 'dirty_ratio'],
    ['log --vcluster a --patch', 'groups=sudo'],
    ['timeline', 'both'],
    ['show 0', 'for-both'],
    ['show 0 --json --effect', 'own'],
    ['show 1', 'dirty_ratio = 7'],
  ] as const) {
    const output = await run('vera', line);
    expect(output, line).toContain(part);
    expect(output, line).not.toMatch(/zebra|grouped/u);
  }
  for (const filter of [
    '--grep zebra',
    '--grep zebra --vcluster a',
    '--grep zebra --global',
    '--kind packages',
  ])
    expect(await found('vera', `log ${filter}`), filter).toEqual([]);
  expect(await found('carl', 'log')).toEqual([]);
  for (const entry of ['0', '1']) expect((await people.as('carl', 'show', entry)).code).toBe(4);
});

it('a search finds a permission that a rollback or an unset restores', async () => {
  const given = await change('set users eve --uid 2002 --groups wheel --vcluster a');
  const taken = await change('set users eve --groups users --vcluster a');
  const restored = await change(`rollback --vcluster a --to ${given}`);
  const overridden = await change('set users eve --groups users --node a1');
  const unset = await change('unset users eve --node a1');
  await change('set users eve --shell /bin/zsh --vcluster a');
  for (const line of ['log --grep groups=wheel', 'log --grep groups=wheel --kind users'])
    expect(await found('vera', line)).toEqual([given, taken, restored, overridden, unset]);
});

it.each([
  [
    'set files /etc/p --content x --mode 4755 --owner zed:zed --run /bin/tool --vcluster a',
    '4755 mode=4755 zed /bin/tool',
  ],
  ['set kernel vm.swappiness 41 --vcluster a', 'swappiness=41'],
  ['set kernel vm.swappiness 42 --node a1', 'swappiness=41 swappiness=42'],
  ['policy set b --set two_person_approval=true', 'two_person two_person_approval=true'],
])('a search finds the fields of "%s"', async (line, texts) => {
  const sequence = await change(line);
  for (const text of texts.split(' '))
    expect(await found('admin', `log --grep ${text}`), text).toContain(sequence);
});

it('the history of a rendered file has the changes of its variables', async () => {
  const added = await change(
    'set variables who ann --vcluster a',
    'set files /etc/who --content admin:{{variables.who}} --template --vcluster a',
  );
  const changed = await change('set variables who eve --vcluster a');
  await change('set variables unused 1 --vcluster a', 'set variables who joe --node a2');
  expect(await found('vera', 'history files /etc/who --node a1')).toEqual([added, changed]);
  expect(await run('vera', 'history files /etc/who --node a1 -n 1')).toMatch(/-admin:ann\s+\+admin:eve/u);
  expect(await run('vera', 'blame --node a1')).toMatch(
    new RegExp(`^ +${changed} .*/etc/who \\(last change`, 'mu'),
  );
  expect(await found('vera', 'log --grep +admin:eve')).toEqual([changed]);
  expect((await people.as('vera', 'history', 'files', '/etc/who')).stderr).toContain('this is a template');
});

it('the output of a secret template is in no history and no search', async () => {
  await change(
    'set variables pin okapi-1 --secret --vcluster a',
    'set files /etc/pin --content pin:{{variables.pin}} --template --secret --vcluster a',
    'set variables pin okapi-2 --secret --vcluster a',
  );
  for (const person of ['admin', 'vera']) {
    expect(await run(person, 'history files /etc/pin --node a1 --json')).not.toContain('okapi');
    expect(await found(person, 'log --grep okapi')).toEqual([]);
  }
});

it('a search finds every changed line that --patch prints', async () => {
  let [sequence, count] = ['', 0];
  for (const line of (await run('admin', 'log --patch')).split('\n')) {
    sequence = /^ +(\d+) {2}\d{4}-/u.exec(line)?.[1] ?? sequence;
    if (!/^ +[-+~○]| -> /u.test(line)) continue;
    const output = await people.done(
      'admin',
      'log',
      '--json',
      `--grep=${line.trim()}`,
      '--from',
      sequence,
      '--to',
      sequence,
    );
    expect(sequencesIn(output), line).toEqual([Number(sequence)]);
    count += 1;
  }
  expect(count).toBeGreaterThan(5);
});

it.each(['log', 'timeline'])('%s rejects a search text that no retry could send', async (command) => {
  expect((await people.as('admin', command, '--grep', 'x'.repeat(70_000))).code).toBe(2);
});
