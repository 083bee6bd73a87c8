/** "How updates work" in docs/guides/packages.md. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import { takeInventory } from '../../src/kinds/updates/inventory.ts';
import { updatesKind } from '../../src/kinds/updates/updates.ts';
import { file, type Declared } from '../bundles.ts';
import { directory, text } from '../paths/disk.ts';
import { adopted, AptNode, packages, type Mirror } from './apt.ts';
import { ModelNode } from './node.ts';

const inventoryOf = (node: AptNode, items: readonly Declared[] = []) =>
  takeInventory(node.host, node.bundle(items));
const holdsOf = async (...args: Parameters<typeof inventoryOf>) =>
  Object.fromEntries((await inventoryOf(...args)).pending.map(({ name, heldBy }) => [name, heldBy]));

const NEWER = { 'lib=2': '', 'lib=3': '', 'spare=2': '' };
const SIBLINGS = { ...NEWER, 'tool=1': 'lib=1', 'tool=2': 'lib=2', 'tool=3': 'lib=3' };

it.each<[string, string, Mirror, string, string]>([
  ['installs exactly the adopted version', 'lib=1 spare=1', NEWER, 'lib=2', 'lib=2 spare=1'],
  ['keeps a newer version', 'lib=3', NEWER, 'lib=2', 'lib=3'],
  ['installs no missing package', 'spare=1', NEWER, 'lib=2', 'spare=1'],
  [
    'installs a new dependency in its adopted version',
    'tool=1',
    { ...NEWER, 'tool=2': 'lib=*' },
    'tool=2 lib=2',
    'lib=2 tool=2',
  ],
  ['upgrades a dependency that is not adopted', 'lib=1 tool=1', SIBLINGS, 'tool=2', 'lib=2 tool=2'],
  [
    'does not take a dependency back to an older adopted version',
    'lib=2 tool=1',
    { ...NEWER, 'lib=1': '', 'tool=2': 'lib=3' },
    'tool=2 lib=1',
    'lib=3 tool=2',
  ],
  ['takes a package along that needs the exact version', 'lib=1 tool=1', SIBLINGS, 'lib=2', 'lib=2 tool=2'],
  [
    'moves such packages to the newest adopted version',
    'lib=1 tool=1',
    SIBLINGS,
    'lib=3 tool=2',
    'lib=3 tool=3',
  ],
  [
    'takes no package along that has another version',
    'lib=1 tool=0',
    { ...SIBLINGS, 'tool=0': 'lib=1' },
    'lib=2',
    'lib=1 tool=0',
  ],
])('a node %s', async (_, installed, mirror, may, expected) => {
  const node = new AptNode(installed, mirror);
  expect([await node.apply([adopted({ may })]), node.installed]).toEqual(['', expected]);
  expect([await node.apply([]), node.installed]).toEqual(['', installed]);
});

it('a node ignores the versions for another system', async () => {
  const node = new AptNode('lib=1', NEWER);
  expect([await node.apply([adopted({ may: 'lib=2' }, 'debian-13-x64')]), node.installed]).toEqual([
    '',
    'lib=1',
  ]);
});

it('a node fails if its mirror lacks the adopted version', async () => {
  const node = new AptNode('lib=1', { 'lib=3': '' });
  expect(await node.apply([adopted({ may: 'lib=2' })])).toContain('cannot install lib 2');
  expect(node.installed).toBe('lib=1');
});

it('an update never downgrades another package', async () => {
  const node = new AptNode('lib=3 spare=1 tool=1', { ...NEWER, 'tool=2': 'lib=2' });
  expect(await node.apply([adopted({ may: 'spare=2 tool=2' })])).toContain(
    'that would downgrade the package lib',
  );
  expect(node.installed).toBe('lib=3 spare=2 tool=1');
});

describe('an update is held back', () => {
  it.each([
    ['pin of', 'lib', 'lib'],
    ['pin of', 'lib', 'tool'],
    ['pin of', 'tool', 'lib'],
    ['hold on', 'lib', 'lib'],
    ['hold on', 'lib', 'tool'],
    ['hold on', 'tool', 'lib'],
  ])('until the %s %s ends, if %s is adopted', async (hold, held, updated) => {
    const node = new AptNode('lib=1 spare=1 tool=1', SIBLINGS);
    const [pins, updates] = [
      packages(hold === 'pin of' ? `${held}=1` : ''),
      adopted({ may: `${updated}=2 spare=2` }),
    ];
    node.held = hold === 'hold on' ? held : '';
    expect([await node.apply([...pins, updates]), node.installed]).toEqual(['', 'lib=1 spare=2 tool=1']);
    expect(await holdsOf(node, pins)).toEqual({ lib: `the ${hold} ${held}`, tool: `the ${hold} ${held}` });
    node.held = '';
    expect([await node.apply([updates]), node.installed]).toEqual(['', 'lib=2 spare=2 tool=2']);
  });

  it('for all kernel packages if a kernel is pinned', async () => {
    const kernels = 'linux-headers-amd64=1 linux-image-6.1=1 linux-image-amd64=1';
    const mirror = { 'linux-headers-amd64=2': '', 'linux-image-amd64=2': '', 'spare=2': '' };
    const node = new AptNode(`${kernels} spare=1`, mirror);
    expect(
      await node.apply([...packages('linux-image-6.1=1'), adopted({ may: Object.keys(mirror).join(' ') })]),
    ).toBe('');
    expect(node.installed).toBe(`${kernels} spare=2`);
  });

  it.each([
    ['tmpfs', 1],
    ['ext4', 2],
  ])('for a kernel only if the node is diskless: %s', async (type, version) => {
    const node = new AptNode('linux-image-amd64=1', { 'linux-image-amd64=2': '' });
    node.host = { ...node.host, isLive: true };
    node.disk.add({ '/proc/self/mountinfo': text(`1 0 0:1 / / rw - ${type} root rw\n`) });
    await node.apply([adopted({ may: 'linux-image-amd64=2' })]);
    expect(node.installed).toBe(`linux-image-amd64=${version}`);
  });

  it('if it would remove another package, and the node prints the reason', async () => {
    const node = new AptNode('lib=1 plugin=1 spare=1', { ...NEWER, 'plugin=1': 'lib=1' });
    expect([await node.apply([adopted({ may: 'lib=2 spare=2' })]), node.installed]).toEqual([
      '',
      'lib=1 plugin=1 spare=2',
    ]);
    expect(await holdsOf(node)).toEqual({ lib: 'a conflict, which pact-node updates explains' });
    expect(node.printed).toContain('cannot update lib: that would remove other packages: plugin');
  });
});

it("an adoption overrides apt's preferences", async () => {
  const node = new AptNode('lib=1', NEWER);
  node.disk.add({ '/etc/apt/preferences': text('') });
  expect(await holdsOf(node)).toEqual({ lib: 'a setting of the package manager' });
  expect([await node.apply([adopted({ may: 'lib=2' })]), node.installed]).toEqual(['', 'lib=2']);
});

const RPM_UPDATE = adopted({ may: 'lib.x86_64=2-1' }, 'linux-9-x64');

function rpmNode(manager: string, settings: string): ModelNode {
  const node = new ModelNode({
    [settings]: directory(),
    '/var/lib/rpm': directory(),
    '/etc/os-release': text('ID=linux\nVERSION_ID=9\n'),
  });
  node.header = { vcluster: 'cpu', peers: 0 };
  node.programs.add('rpm').add(manager);
  return node;
}

it('a failed install script fails an update until a reinstallation, although rpm counts the package as installed', async () => {
  const node = rpmNode('dnf', '/etc/dnf');
  let [version, transaction] = ['1-1', 1];
  node.respond = (words) => {
    if (words.includes('--eval')) return version === '1-1' ? 'older\n' : 'other\n';
    if (words[0] === 'rpm') return `lib x86_64 ${version} ${transaction}\n`;
    if (words.includes('--assumeno')) return '---> Package lib.x86_64 2-1 will be an upgrade\n';
    if (words.includes('shell')) {
      [version, transaction] = ['2-1', transaction + 1];
      node.disk.add({
        '/run/pact-node/packages.log': text(
          'warning: %post(lib-2-1.x86_64) scriptlet failed, exit status 1\n',
        ),
      });
    }
    return '';
  };
  expect(await node.apply([RPM_UPDATE])).toMatch(/failed: lib.*script/u);
  expect(await node.apply([RPM_UPDATE])).toMatch(/failed: lib.*script/u);
  transaction += 1;
  expect([await node.apply([RPM_UPDATE]), version]).toEqual(['', '2-1']);
});

it.each([
  ['dnf', '/etc/dnf', 'No match for argument: lib-2-1.x86_64'],
  ['zypper', '/etc/zypp', 'Problem: conflicting requests'],
])('an adoption fails if the settings of %s restrict it', async (manager, settings, refusal) => {
  const node = rpmNode(manager, settings);
  node.respond = (words) => {
    if (words[0] === 'rpm') return words.includes('--eval') ? 'older\n' : 'lib x86_64 1-1 1\n';
    if (words.includes('shell')) return refusal;
    return words.includes('install') ? `<description>${refusal}</description>` : '';
  };
  expect(await node.apply([RPM_UPDATE])).toMatch(
    new RegExp(`failed: cannot install lib.x86_64 2-1: .*${refusal}`, 'u'),
  );
  expect(node.commands.join()).not.toMatch(/disableexcludes|disableplugin|removelock/u);
});

it('the updates are unknown if a repository is unreachable', async () => {
  const node = new AptNode('lib=1', NEWER);
  node.isReachable = false;
  expect(await inventoryOf(node)).toMatchObject({
    pending: [],
    unknown: 'the package manager cannot read its repositories',
  });
});

it('the security updates are unknown if no repository has security information', async () => {
  const node = new AptNode('lib=1', NEWER);
  expect(await inventoryOf(node)).toMatchObject({
    marksSecurity: true,
    pending: [{ version: '3', security: 'fix' }],
  });
  node.suite = 'stable';
  expect(await inventoryOf(node)).toMatchObject({
    marksSecurity: false,
    pending: [{ version: '3', security: undefined }],
  });
});

it('a revert downgrades only what its adoption has installed', async () => {
  const node = new AptNode('lib=1 spare=2 tool=1', { ...SIBLINGS, 'spare=1': '' });
  await node.apply([adopted({ may: 'tool=2' })]);
  await node.apply([adopted({ may: 'tool=2', june: 'tool=3 spare=2' })]);
  expect(node.installed).toBe('lib=3 spare=2 tool=3');
  expect([await node.apply([adopted({ may: 'tool=2' })]), node.installed]).toEqual([
    '',
    'lib=2 spare=2 tool=2',
  ]);
});

it('a revert fails if a later package needs the new version', async () => {
  const node = new AptNode('lib=1', SIBLINGS);
  await node.apply([adopted({ may: 'lib=2' })]);
  node.versions.set('tool', '2');
  expect(await node.apply([])).toContain('that would remove other packages: tool');
  expect(node.installed).toBe('lib=2 tool=2');
});

it('a malformed file reverts nothing', async () => {
  const node = new AptNode('lib=1', NEWER);
  await node.apply([adopted({ may: 'lib=2' })]);
  expect(await node.apply([file(UPDATES_PATH, '')])).toContain('expected "adoptions"');
  expect(node.installed).toBe('lib=2');
});

it("a node that moves keeps its updates, and gets the new virtual cluster's", async () => {
  const node = new AptNode('lib=1 spare=1', NEWER);
  await node.apply([adopted({ may: 'lib=2' })]);
  node.header = { vcluster: 'gpu' };
  expect([await node.apply([adopted({ june: 'spare=2' })]), node.installed]).toEqual(['', 'lib=2 spare=2']);
});

it('a pin ends without a downgrade if its version is adopted', async () => {
  const [node, updates] = [new AptNode('lib=1', NEWER), adopted({ may: 'lib=2' })];
  node.header = { managesPackages: true };
  await node.apply([...packages('lib=2'), updates]);
  expect([await node.apply([updates]), node.installed]).toEqual(['', 'lib=2']);
  expect(node.commands.join()).not.toContain('lib=1');
});

it('an update fails until its partly installed dependency is repaired', async () => {
  const [node, updates] = [new AptNode('lib=1 tool=1', SIBLINGS), adopted({ may: 'tool=2' })];
  node.unconfigured = 'lib=2';
  expect(await node.apply([updates])).toContain('an install script of lib has failed');
  expect(await node.apply([updates])).toContain('an install script of lib has failed');
  node.unconfigured = '';
  expect([await node.apply([updates]), node.installed]).toEqual(['', 'lib=2 tool=2']);
});

describe('if no repository has an installed version', () => {
  const lossesOf = (node: AptNode, stored: Declared[], next: Declared) =>
    updatesKind.findLosses?.(node.host, node.bundle(stored), node.bundle([next]));

  it.each(['package:lib', 'package'])('a wave that replaces it needs --accept-loss %s', async (loss) => {
    const node = new AptNode('lib=1 spare=1 tool=1', SIBLINGS);
    node.withdraw('lib=1');
    expect(await lossesOf(node, [], adopted({ may: 'tool=2' }))).toEqual([
      expect.stringContaining('pass --accept-loss package:lib'),
    ]);
    expect(await lossesOf(node, [], adopted({ may: 'spare=2' }))).toEqual([]);
    node.header = { ...node.header, acceptedLosses: [loss] };
    expect(await lossesOf(node, [], adopted({ may: 'tool=2' }))).toEqual([]);
    expect(node.installed).toBe('lib=1 spare=1 tool=1');
  });

  it('its adoption can still be reverted', async () => {
    const [node, updates] = [new AptNode('lib=1', NEWER), adopted({ may: 'spare=2', june: 'lib=2' })];
    await node.apply([updates]);
    node.withdraw('lib=2');
    expect(await lossesOf(node, [updates], adopted({ may: 'spare=2' }))).toEqual([]);
  });
});
