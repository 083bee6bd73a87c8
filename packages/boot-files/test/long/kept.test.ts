/** What a member keeps for single nodes must never show in a response. A new instance, which has kept nothing, is the judge. */
import { hash } from 'node:crypto';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { aCommit, aDelta, anIdentity, node, vcluster } from '@pact-journal/journal-state/testing';
import { expect, it, vi } from 'vitest';
import { BootFiles } from '../../src/index.ts';
import { buildBundle, ownDigestIn } from '../../src/internal/plans.ts';
import { LIQUID, Site } from '../site.ts';

const NODES = ['n1', 'n2', 'n3'];
const SEEDS = Array.from({ length: Number(process.env['PACT_TEST_SEEDS'] ?? 3) }, (_, seed) => seed);
const PATHS = [
  '/a',
  '/b',
  '/a/c',
  '/etc/hostname',
  '/etc/systemd/system/u.service',
  '/etc/systemd/network/10-pact-eth0.network',
  `${VARIABLES_FOLDER}v`,
];
const CONTENTS = [
  ['one', {}],
  ['two', { mode: 0o600 }],
  [null, { type: 'directory' }],
  ['{{ node.name }}', { template: true }],
  ['{{ variables.v }}', { template: true }],
  ['{{ node.name }} {{ node.address }} {{ variables.v }}', LIQUID],
  ['{% for n in nodes %}{{ n.name }} {{ n.address }}{% endfor %}', LIQUID],
  ['{{ node.name }} {{ nodes.size }}', LIQUID],
] as const;
const VALUES = {
  kernel: [
    ['k.a', 'k.b'],
    ['1', '2'],
  ],
  network: [
    ['eth0', 'eth1'],
    ['ip=10.0.0.1/8', 'ip=10.0.0.2/8 mtu=1400', 'inherit mtu=9000', 'inherit ip=10.0.0.3/8'],
  ],
  mounts: [
    ['/m', '/n'],
    ['s:/x nfs defaults', 's:/y nfs ro'],
  ],
  services: [
    ['u', 'w'],
    ['enabled', 'masked'],
  ],
  packages: [['p'], ['1', '2']],
} as const;

function randomChanges(site: Site, seed: number): () => void {
  let drawn = 0;
  const pick = <Value>(all: readonly Value[]): Value =>
    all[hash('sha256', `${seed} ${(drawn += 1)}`, 'buffer').readUInt16BE() % all.length] as Value;
  const commit = (delta: object): void => {
    const scope = pick(['Global', vcluster('a'), vcluster('a'), { Group: 'g' }, ...NODES.map(node)] as const);
    const change = { groups: [], moves: [], values: [{ scope, state_delta: aDelta(delta) }] };
    if (scope === 'Global' || !('Group' in scope))
      site.try({ type: 'AppendEntry', entry: aCommit(scope, delta) });
    else site.try({ type: 'CommitChange', author: anIdentity(), change } as never);
  };
  const late = (): string => pick(['late 1', 'late 2']);
  const setValue = (): void => {
    const [kind, [keys, values]] = pick(Object.entries(VALUES));
    commit({ [kind]: { [pick<string>(keys)]: pick([...values, null]) } });
  };
  const setFile = (): void => {
    const [content, spec] = pick(CONTENTS);
    commit({ files: { [pick(PATHS)]: { value: content && site.store(content), spec } } });
  };
  const changes = [
    ...[setValue, setValue, setValue, setValue, setFile, setFile, setFile],
    () => commit({ files: { [pick(PATHS)]: null } }),
    () =>
      commit({
        files: { [pick(PATHS)]: { value: `sha256:${hash('sha256', late())}`, spec: pick([{}, LIQUID]) } },
      }),
    () => site.store(pick([late(), 'one']), pick([false, false, true])),
    () => site.assign(pick([...NODES, `new${drawn}`]), pick(['a', 'a', 'b'])),
    () =>
      site.try({
        type: 'CommitChange',
        author: anIdentity(),
        change: { groups: [{ name: 'g', nodes: NODES.slice(pick([0, 1, 2])) }], moves: [], values: [] },
      } as never),
  ];
  return () => void pick(changes)();
}

async function responses(files: BootFiles, name: string) {
  await files.prepareWhile(name, () => true, 'bundle');
  const tags = [];
  for (const onlyPublic of [false, true])
    tags.push(
      buildBundle(await files.bundle(name, { onlyPublic }).plan()).tag,
      files.archive(name, { onlyPublic }).tag,
    );
  return [...tags, files.stamp(name)];
}

it.each(SEEDS)('no change leaves outdated values of a node: seed %d', async (seed) => {
  const site = new Site();
  for (const name of NODES) site.assign(name, 'a');
  site.change({ groups: [{ name: 'g', nodes: ['n1', 'n2'] }] });
  const [files, change] = [new BootFiles({ view: () => site.journal }), randomChanges(site, seed)];
  const digests = new Map<string, string | undefined>();
  let repeated = 0;
  for (let step = 0; step < 60; step += 1) {
    change();
    // A class gets its values from another node each time.
    for (const name of [...NODES.slice(step % 3), ...NODES.slice(0, step % 3)]) {
      const found = await responses(files, name);
      expect(found, `${name} at step ${step}`).toEqual(
        await responses(new BootFiles({ view: () => site.journal }), name),
      );
      const [revision, digest] = [name + files.bundle(name).ownRevision, files.bundle(name).ownDigest()];
      if (digests.has(revision)) repeated += 1;
      else digests.set(revision, digest);
      expect(digest).toBe(digests.get(revision));
      expect(ownDigestIn(`"${found[0]}.`) ?? digest).toBe(digest);
    }
  }
  expect(repeated).toBeGreaterThan(30);
});

it('after a commit to a virtual cluster and a new node, only one node of a class is evaluated', async () => {
  const site = new Site();
  const files = new BootFiles({ view: () => site.journal });
  site.declare('Global', '/name', '{{ node.name }}', LIQUID);
  site.declare('Global', '/motd', 'old');
  site.declare('Global', '/hosts', '{{ nodes | hostlist }}', LIQUID);
  for (const [at, name] of NODES.entries()) {
    site.assign(name, 'a');
    site.append(aCommit(node(name), { network: { eth0: `ip=10.0.0.${at + 1}/24` } }));
  }
  for (const name of NODES) await responses(files, name);
  site.append(aCommit(vcluster('a'), { kernel: { 'k.a': '1' } }));
  site.declare('Global', '/motd', 'new');
  site.assign('n4', 'a');
  const evaluations = vi.spyOn(site.journal, 'nodeDelta');
  for (const name of NODES) await responses(files, name);
  expect(evaluations.mock.calls).toEqual([['n1']]);
});
