/** "How updates work" in docs/guides/updates.md. */
import { OR_NEWER, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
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
    'takes a package along whose versions have other numbers',
    'lib=1 tool=4',
    { ...NEWER, 'tool=4': 'lib=1', 'tool=5': 'lib=2', 'tool=6': 'lib=3' },
    'lib=2',
    'lib=2 tool=5',
  ],
  [
    'removes a package that the update replaces',
    'compat=1 lib=1',
    { 'lib=2': 'compat=--' },
    'lib=2',
    'lib=2',
  ],
  [
    'keeps a package that only conflicts',
    'compat=1 lib=1',
    { 'lib=2': 'compat=-' },
    'lib=2',
    'compat=1 lib=1',
  ],
  ['keeps a replaced package without a successor', 'lib=1 old=1', NEWER, 'lib=2 old=-', 'lib=2 old=1'],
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

describe('if the mirror has replaced an adopted version', () => {
  const ROLLOUT = { id: 5, healthySeconds: 0 };

  it.each([
    ['outside a rollout', `may${OR_NEWER}`, undefined],
    ['if the adoption has named that version', 'may', ROLLOUT],
  ])('a node fails %s, and installs the other updates', async (_, id, rollout) => {
    const node = new AptNode('lib=1 spare=1 tool=1', SIBLINGS);
    node.withdraw('lib=2');
    node.header = { ...node.header, rollout };
    expect(await node.apply([adopted({ [id]: 'tool=2 lib=2 spare=2' })])).toMatch(
      /cannot install lib 2: no repository has this version.*The repositories have 1, 3\. .*run updates adopt again$/u,
    );
    expect(node.installed).toBe('lib=1 spare=2 tool=1');
  });

  it('a node outside a rollout takes no version that the canaries have not had', async () => {
    const node = new AptNode('lib=1', NEWER);
    node.withdraw('lib=2');
    expect(await node.apply([adopted({ [`may${OR_NEWER}`]: 'lib=2' })])).toContain('cannot install lib 2');
    expect(node.installed).toBe('lib=1');
  });

  it('a late node installs the newer one in the rollout, and can revert that', async () => {
    const node = new AptNode('lib=1 spare=1 tool=1', { ...SIBLINGS, 'spare=3': '' });
    node.withdraw('lib=2 tool=2');
    node.header = { ...node.header, rollout: ROLLOUT };
    const updates = adopted({ [`may${OR_NEWER}`]: 'lib=2 spare=2 tool=2' });
    expect([await node.apply([updates]), node.installed]).toEqual(['', 'lib=3 spare=2 tool=3']);
    expect([await node.apply([]), node.installed]).toEqual(['', 'lib=1 spare=1 tool=1']);
  });
});

describe('the listing', () => {
  const linesOf = async (...args: Parameters<typeof inventoryOf>) =>
    (await inventoryOf(...args)).pending.map(({ name, version, security, securityVersion, heldBy }) =>
      [`${name}=${version}`, security, securityVersion, heldBy].filter(Boolean).join(', '),
    );

  it("has the manager's replacements and new dependencies, and marks what the fixes need", async () => {
    const mirror = { 'lib=2': 'compat=-- helper=*', 'helper=1': '', 'spare=2': 'extra=*', 'extra=1': '' };
    const node = new AptNode('compat=1 lib=1 spare=1', mirror);
    node.fixes = 'lib=2';
    expect(await linesOf(node)).toEqual([
      'compat=-, dependency',
      'extra=1',
      'helper=1, dependency',
      'lib=2, fix',
      'spare=2',
    ]);
  });

  it('holds a replacement back if the replaced package is declared', async () => {
    const node = new AptNode('compat=1 lib=1 spare=1', { 'lib=2': 'compat=--', 'spare=2': '' });
    node.fixes = '';
    expect(await linesOf(node, packages('compat=*'))).toEqual([
      'compat=-, the declaration of compat',
      'lib=2, a conflict, which pact-node updates explains',
      'spare=2',
    ]);
  });

  it('holds an update back that needs a package whose removal is declared', async () => {
    const node = new AptNode('lib=1 spare=1', { 'lib=2': 'telnet=*', 'telnet=1': '', 'spare=2': '' });
    expect(await holdsOf(node, packages('telnet=-'))).toEqual({ lib: 'the pin of telnet', spare: undefined });
  });

  it('has the newest version that a pin allows', async () => {
    expect(await linesOf(new AptNode('lib=1', NEWER), packages('lib=1,2'))).toEqual(['lib=2, fix']);
  });

  it('holds a deferred update back', async () => {
    const node = new AptNode('lib=1 spare=1', NEWER);
    [node.phased, node.fixes] = ['lib=3', ''];
    expect(await linesOf(node)).toEqual(['lib=3, its phasing', 'spare=2']);
  });

  it.each([
    ['', 'lib=3, fix, 2'],
    ['lib=3', 'lib=3, fix, 2, its phasing'],
  ])('has the smaller fix of the security pocket, with its dependencies', async (phased, line) => {
    const node = new AptNode('lib=1', { ...NEWER, 'lib=2': 'helper=*', 'helper=1': '' });
    [node.phased, node.fixes] = [phased, 'lib=2'];
    expect(await linesOf(node)).toEqual([
      'helper=1, dependency, 1, a newer update that does not need it',
      line,
    ]);
  });

  it('holds an update back that is older than the adopted one', async () => {
    expect(await holdsOf(new AptNode('lib=1', NEWER), [adopted({ may: 'lib=4' })])).toEqual({
      lib: 'the adopted version 4, which is newer',
    });
  });

  it('plans the updates by name if the manager cannot plan its upgrade', async () => {
    const node = new AptNode('lib=1 spare=1', NEWER);
    const apt = node.respond;
    node.respond = (words, input) => (words.includes('dist-upgrade') ? 'nonsense' : apt(words, input));
    expect(await linesOf(node, packages('spare=1'))).toEqual([
      'lib=3, fix',
      'spare=2, fix, the pin of spare',
    ]);
    expect([await node.apply([adopted({ may: 'lib=2' })]), node.installed]).toEqual(['', 'lib=2 spare=1']);
  });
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
    if (words.includes('--available')) return 'lib 2-1\n';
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
    if (words.includes('--available')) return 'lib 2-1\n';
    if (words.includes('search')) return '<solvable name="lib" edition="2-1" repository="site"/>';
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
  expect(await node.apply([])).toContain('that would also change tool');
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
  expect(await node.apply([updates])).toContain('lib: is only partly installed');
  expect(await node.apply([updates])).toContain('lib: is only partly installed');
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
