/** What `updates adopt` makes of the nodes' reports, as in "How updates work" of docs/guides/updates.md. */
import {
  NO_UPDATES,
  type AdoptedUpdates,
  type ListedUpdate,
  type UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import { namedChoices, pendingChoices, withChoices } from '../src/updates/choice.ts';
import { impactOf } from '../src/updates/impact.ts';

const system = 'debian-12-x64';
const NODES = { count: 1, vcluster_id: 'cpu', system, notes: [] };
const SSL = { name: 'ssl', from: '1.8-1', version: '1.9-1' };

const report = (
  nodes: string,
  update: Partial<ListedUpdate> = {},
  fields: Partial<UpdateGroup> = {},
): UpdateGroup => ({
  ...NODES,
  nodes,
  state: 'pending',
  pending: [{ ...SSL, restarts: [], ...update }],
  awaits_restart: [],
  awaits_reboot: [],
  ...fields,
});
const holder = (version: string, wanted = '', nodes = 'n1') => ({
  ...NODES,
  nodes,
  state: 'outdated' as const,
  name: 'ssl',
  version,
  wanted,
});
const adopted = (version: string): AdoptedUpdates => ({
  adoptions: ['may'],
  versions: [{ system, name: 'ssl', version, adoption: 'may' }],
});

describe.each(['first', 'second', 'last'].map((place, at) => ({ place, at })))(
  'if only the $place report',
  ({ at }) => {
    const among = (odd: UpdateGroup, usual: Partial<ListedUpdate> = {}) =>
      [report('n2', usual), report('n3', usual)].toSpliced(at, 0, odd);

    it.each<[string, Partial<ListedUpdate>]>([
      ['has the newest offer', { version: '1.10-1' }],
      ['has the oldest installed version', { from: '1.7-1' }],
      ['needs a reboot', { needs_reboot: true }],
      ['cannot be reverted', { irreversible: true }],
      ['is a security update', { security: 'fix' }],
      ['is needed by a security update', { security: 'dependency' }],
    ])('%s, the adoption follows it', (_, update) => {
      expect(pendingChoices(among(report('n1', update)), NO_UPDATES)).toEqual([
        { ...SSL, system, ...update },
      ]);
    });

    it('lags behind, its marks still count', () => {
      const marks = { needs_reboot: true, irreversible: true, security: 'fix' } as const;
      expect(
        pendingChoices(among(report('n1', marks), { version: '2-1', security: 'dependency' }), NO_UPDATES),
      ).toMatchObject([{ version: '2-1', ...marks }]);
    });

    it.each([
      ['is held back', report('n1', { version: '2-1', held_by: 'the pin of ssl' })],
      ['is unknown', report('n1', { version: '2-1' }, { state: 'unknown' })],
      ['has no exact version', report('n1', { version: '2*' })],
    ])('%s, the adoption ignores it', (_, odd) => {
      expect(pendingChoices(among(odd), NO_UPDATES)).toEqual([{ ...SSL, system }]);
    });

    it('needs a reboot, its nodes reboot, and so do similar ones with a disk that have not reported the update', async () => {
      const groups = [
        ...among(report('n1', { needs_reboot: true })),
        report('unknown', {}, { state: 'unknown' }),
        report('foreign', {}, { state: 'unknown', system: 'rhel-9-x64' }),
        ...['silent', 'patched', 'without'].map((nodes) => report(nodes, {}, { pending: [] })),
        report('diskless', { needs_reboot: true }, { image_lacks: 0 }),
        report('diskless-unknown', {}, { state: 'unknown', image_lacks: 0 }),
      ];
      const { rebootNodes } = await impactOf(
        { vcluster: 'cpu', groups, present: NO_UPDATES, choices: pendingChoices(groups, NO_UPDATES) },
        () => Promise.resolve([holder(SSL.from, '', 'silent'), holder(SSL.version, '', 'patched')]),
      );
      expect(rebootNodes.toSorted()).toEqual(['n1', 'silent', 'unknown']);
    });
  },
);

it('adopts a version for each package and system', () => {
  const groups = [
    report('n1'),
    report('n2', { version: '3-1' }, { system: 'rhel-9-x64' }),
    report('n3', { name: 'zip', version: '2-1' }),
  ];
  expect(pendingChoices(groups, NO_UPDATES).map(({ version }) => version)).toEqual(['1.9-1', '3-1', '2-1']);
});

it('never lowers or repeats an adopted version by itself', () => {
  expect(
    ['1.8-2', '1.9-1', '1.10-1'].map((version) => pendingChoices([report('n1')], adopted(version)).length),
  ).toEqual([1, 0, 0]);
});

it('shows the reports that differ, and the restarts', async () => {
  const groups = [
    report('n[1,3]', { version: '1.10-1', restarts: ['sshd'] }),
    report('n2', { security: 'fix' }),
  ];
  const adoption = {
    vcluster: 'cpu',
    groups,
    present: NO_UPDATES,
    choices: pendingChoices(groups, NO_UPDATES),
  };
  expect(await impactOf(adoption, () => Promise.resolve([]))).toEqual({
    lines: [
      'the reports about ssl differ, and 1.10-1 is adopted. A node fails if its mirror lacks that version:',
      '  n2: offered 1.9-1 as a security update',
      '  n[1,3]: offered 1.10-1',
      'n[1,3]: will restart sshd',
    ],
    rebootNodes: [],
  });
});

it('replaces the lines of the updated packages, and keeps the other lines and all adoptions', () => {
  const june = withChoices(adopted('1.8-2'), [{ system, name: 'zip', version: '2-1' }], 'june');
  expect(withChoices(june, [{ ...SSL, system }], 'july')).toMatchObject({
    adoptions: ['may', 'june', 'july'],
    versions: [
      { name: 'ssl', version: '1.9-1', adoption: 'july' },
      { name: 'zip', version: '2-1', adoption: 'june' },
    ],
  });
});

describe('a named version', () => {
  const MARKS = { needs_reboot: true, irreversible: true };

  it('can lower an adopted version, but does not repeat it', () => {
    const choose = (present: string) => namedChoices([holder('1.8-1', '1.9-1')], [], adopted(present));
    expect([choose('1.10-1'), choose('1.9-1')]).toEqual([[{ ...SSL, system }], []]);
    expect(namedChoices([], [], adopted('1.9-1'))).toEqual([]);
  });

  it.each([
    [['1.8-1', '1.8-2', '1.9-1'], { from: '1.8-1', ...MARKS }],
    [['1.9-1', '1.8-2', '1.8-1'], { from: '1.8-1', ...MARKS }],
    [['1.9-1', '2-1'], { from: '2-1', ...MARKS }],
    [['1.9-1'], { from: '1.9-1' }],
  ])('has the marks of the reports unless all nodes have it: %j', (installed, expected) => {
    const holders = installed.map((version) => holder(version, '1.9-1'));
    expect(namedChoices(holders, [report('n1', MARKS), report('n2')], NO_UPDATES)).toEqual([
      { ...SSL, system, ...expected },
    ]);
  });

  const complete = (wanted: string, installed: string, offered: string) =>
    namedChoices(
      [
        holder(installed, wanted),
        { ...holder('9:2-9', '9:2-9'), name: 'zip' },
        { ...holder('9:2-9', '9:2-9'), system: 'rhel-9-x64' },
      ],
      [report('n1', { version: offered }), report('n2', { name: 'zip', version: '9:2-9' })],
      NO_UPDATES,
    ).find((each) => each.name === 'ssl' && each.system === system)?.version;

  it.each([
    ['2', '10:1-1', '10:2-11', '10:2-11'],
    ['2-rc', '1-1', '2-rc-1', '2-rc-1'],
    ['2-1', '1:1-1,1:2-1', '1:3-1', '1:2-1'],
    ['2-1', '2-1', '1:2-1', '2-1'],
    ['4-1', '1-1', '2-1', '4-1'],
  ])('%s gets its epoch and release from %s and %s', (wanted, installed, offered, version) => {
    expect(complete(wanted, installed, offered)).toBe(version);
  });

  it.each([
    ['2', '2-1', '2-2'],
    ['3-1', '1:1-1', '1:2-1'],
  ])('%s is refused if %s and %s do not complete it', (wanted, installed, offered) => {
    expect(() => complete(wanted, installed, offered)).toThrow(
      `expected the whole version with its epoch and release, as in ${installed}`,
    );
  });
});
