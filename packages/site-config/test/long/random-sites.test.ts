/** Applies random sites to a real journal in memory, and compares the archives that its nodes boot with. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { BootFiles } from '@pact-journal/boot-files';
import {
  JournalState,
  PLATFORM_ADMIN,
  type Change,
  type EntrySeq,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { NewFiles, readSite, writeDocument } from '../../src/internal/files.ts';
import { changesOf, exportSite, planSite, type Present } from '../../src/internal/plan.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n10'];
const NOTHING = { moves: [], groups: [], parts: [] };
const author = { principal: 'admin', principal_type: 'Human', role: PLATFORM_ADMIN } as const;
const folder = mkdtempSync(join(tmpdir(), 'pact-sites-'));
afterAll(() => rmSync(folder, { recursive: true }));

const some = <Value>(keys: readonly string[], value: fc.Arbitrary<Value>) =>
  fc.dictionary(fc.constantFrom(...keys), value, { maxKeys: 2, noNullPrototype: true });
const table = fc.record(
  {
    kernel: some(['vm.swappiness', 'kernel.panic'], fc.constantFrom('1', '10')),
    services: some(['sshd', 'slurmd.service'], fc.constantFrom('enabled', 'disabled', 'masked')),
    network: some(
      ['eth0', 'ib0'],
      fc.constantFrom(
        'mtu=9000',
        'ip=dhcp',
        'gateway=10.0.0.254 dns=10.0.0.2',
        'ip=10.0.0.9/24 gateway=',
        'ip=10.0.0.8/24 inherit=no',
      ),
    ),
    mounts: some(
      ['/home', '/scratch'],
      fc.record({ source: fc.constantFrom('nas:/a', 'nas:/b'), type: fc.constant('nfs') }),
    ),
    variables: some(
      ['rack'],
      fc.constantFrom<unknown>('7', 'a "b"', ['a', 1, { b: true }], { z: { y: '1' }, a: [] }),
    ),
    files: some(
      ['/etc/motd', '/etc/a b'],
      fc.constantFrom<object>(
        { content: 'one\n' },
        { content: 'two', mode: '0755' },
        { content: 'key', secret: true },
        { content: '{{node.name}} {{variables.rack}}', template: true },
        {
          content: '{{ nodes | hostlist }} {{ variables.rack | default: 0 | json }}',
          template: true,
          reload: 'sshd',
        },
        { content: '{% if a %}', template: true, syntax: 'plain' },
        { link: '../run/motd', restart: ['a', 'b.socket'] },
        { directory: true, mode: '0750', owner: 'slurm:slurm' },
        { absent: true },
      ),
    ),
    remove: fc.constant({ kernel: ['fs.file-max'], files: ['/etc/old'] }),
  },
  { requiredKeys: [] },
);
const sites = fc
  .record({
    split: fc.nat(NODES.length),
    global: table,
    a: table,
    b: table,
    groups: some(['gpu', 'rack'], fc.tuple(fc.subarray(NODES), table)),
    nodes: some(['n1', 'n[1-3]', 'n[2-4],n10', '@a'], table),
  })
  .map(({ split, global, a, b, groups, nodes }) => ({
    name: 'lab',
    global,
    vclusters: { a: { nodes: NODES.slice(0, split), ...a }, b: { nodes: NODES.slice(split), ...b } },
    groups: Object.fromEntries(
      Object.entries(groups).map(([name, [members, values]]) => [name, { nodes: members, ...values }]),
    ),
    nodes,
  }));

const run = (journal: JournalState, command: JournalCommand) =>
  journal.apply({ time: '2026-01-01T00:00:00.000Z', command }).result;
const commit = (journal: JournalState, change: Change, policy_ref = '') =>
  run(journal, { type: 'CommitChange', author, change, policy_ref });

const presentOf = (journal: JournalState): Present => ({
  declarations: [...journal.declarations(), ...journal.nodeGroups.declarations()],
  assignments: new Map(Array.from(journal.nodes(), ({ node_id, vcluster_id }) => [node_id, vcluster_id])),
  groups: journal.groups(),
});

async function apply(journal: JournalState, site: string | object, prune: boolean): Promise<void> {
  const files = new NewFiles();
  const context = { stdin: Readable.from([JSON.stringify(site)]), out: { warn: () => undefined } };
  const read = await readSite(context, typeof site === 'string' ? site : '-', files);
  for (const { content, secret } of files.contents.values())
    run(journal, {
      type: 'StoreContent',
      author,
      data: Buffer.from(content).toString('base64'),
      ...(secret === true ? { secret } : {}),
    });
  const plan = () => planSite(read, presentOf(journal), { prune });
  const changes = changesOf(plan());
  expect(changes.length).toBeLessThanOrEqual(1);
  for (const change of changes) {
    const before = journal.headHash;
    const stale = { from: 'elsewhere', nodes: ['n99'], to: 'a' };
    expect(commit(journal, { ...change, moves: [...change.moves, stale] })).toMatchObject({
      code: 'nodeChanged',
    });
    expect(journal.headHash).toBe(before);
    expect(commit(journal, change, read.id)).toMatchObject({ type: 'EntryAppended' });
  }
  expect(plan()).toEqual(NOTHING);
}

/** The archives without the number of the entry. */
function archivesOf(journal: JournalState): readonly string[] {
  const view = new Proxy(journal, {
    get(target, name: keyof JournalState) {
      const value: unknown = name === 'reports' ? { configVersion: () => undefined } : target[name];
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  const files = new BootFiles({ view: () => view });
  return NODES.map((node) => files.archive(node).tag);
}

function exported(journal: JournalState): string {
  const present = presentOf(journal);
  const contents = new Map(
    present.declarations.flatMap(({ kind, item: { value } }) =>
      kind === 'files' && value !== null
        ? [
            [
              value,
              { content: journal.fileContent(value), secret: journal.contentAccess(value) === 'secret' },
            ] as const,
          ]
        : [],
    ),
  );
  const { document, files } = exportSite(present, contents);
  for (const [path, { content }] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  writeFileSync(join(folder, 'site.toml'), writeDocument(document, 'toml'));
  return folder;
}

test('1,000 sites: the next plan is empty, prune forgets the site before, an export boots the same, and one entry undoes it', async () => {
  await fc.assert(
    fc.asyncProperty(sites, sites, fc.boolean(), async (first, second, prune) => {
      const [journal, fresh, copy] = [0, 1, 2].map(() => new JournalState({ sha256: nativeSha256 })) as [
        JournalState,
        JournalState,
        JournalState,
      ];
      await apply(journal, first, false);
      const before = archivesOf(journal);
      await apply(journal, second, prune);
      const after = archivesOf(journal);
      if (prune) {
        await apply(fresh, second, false);
        expect(after).toEqual(archivesOf(fresh));
      }
      await apply(copy, exported(journal), false);
      expect(archivesOf(copy)).toEqual(after);
      if (journal.entryCount === 2) commit(journal, toEnd(journal.config.inverseSteps(1 as EntrySeq)));
      expect(archivesOf(journal)).toEqual(before);
    }),
    { numRuns: 1_000 },
  );
}, 600_000);
