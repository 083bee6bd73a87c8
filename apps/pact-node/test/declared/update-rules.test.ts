/** The single rules behind updates.test.ts and reverts.test.ts: what the manager is asked, and what the node's log decides. */
import { OR_NEWER } from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import { readInstalled } from '../../src/kinds/packages/managers.ts';
import { readBacklog, readUpdateLog, saveUpdateLog } from '../../src/kinds/updates/backlog.ts';
import { pinsIn } from '../../src/kinds/updates/holds.ts';
import { takeInventory } from '../../src/kinds/updates/inventory.ts';
import { limitsOf, planOwnUpgrade } from '../../src/kinds/updates/planning.ts';
import type { Declared } from '../bundles.ts';
import { directory, text } from '../paths/disk.ts';
import { adopted, AptNode, packages } from './apt.ts';
import { ModelNode } from './node.ts';

const NEWER = { 'lib=2': '', 'lib=3': '', 'spare=2': '' };
const RENAMED = { 'heir=2': 'old=--', 'meta=2': 'heir=*' };

const contextOf = async (node: ModelNode, pins = '') => ({
  host: node.host,
  installed: await readInstalled(node.host),
  declared: pinsIn(node.bundle(packages(pins))),
});
const pendingOn = async (node: ModelNode, pins = '') =>
  (await takeInventory(node.host, node.bundle(packages(pins)))).pending;
const runsOf = (node: ModelNode, word: string) => node.commands.filter((each) => each.includes(word)).length;

/** Takes each step as `NAME FROM TO ADOPTION`. */
const stepsOf = (lines: readonly string[], fields = {}) =>
  lines.map((line) => {
    const [name = '', from = '', to = '', adoption = ''] = line.split(' ');
    return { name, from, to, adoption, vcluster: 'cpu', ...fields };
  });

async function backlogOf(node: ModelNode, steps: readonly string[], items: readonly Declared[] = []) {
  saveUpdateLog(node.host, { steps: stepsOf(steps), held: [] });
  return readBacklog({ host: node.host, bundle: node.bundle(items) });
}

/** `installed`: the lines of rpm. `answers`: dnf's output for a word of its command. */
function dnfNode(installed: string, answers: Readonly<Record<string, string>> = {}): ModelNode {
  const node = new ModelNode({ '/etc/dnf': directory(), '/var/lib/rpm': directory() });
  node.header = { vcluster: 'cpu' };
  node.programs.add('rpm').add('dnf');
  node.respond = (words, input) => {
    if (words.includes('--eval'))
      return input.replaceAll(/^0 0 (\S+) (\S+).*/gmu, (_, a: string, b: string) =>
        a < b ? 'older' : 'other',
      );
    if (words[0] === 'rpm') return words.includes('--all') ? installed : '';
    return Object.entries(answers).find(([word]) => words.includes(word))?.[1];
  };
  return node;
}

describe('a line of a dnf plugin', () => {
  const inventoryWith = (answers: Readonly<Record<string, string>>) => {
    const node = dnfNode('lib noarch 1-1 1\n', { '--available': 'lib 1-1\n', ...answers });
    return takeInventory(node.host, node.bundle([]));
  };

  it.each([
    ['updateinfo', 'NOTE: Skipping kernel-5.14.0-70.el9.x86_64, because it has no module\n', false],
    ['check-update', 'kernel.x86_64 5.14.0-70.el9 skipped\n', false],
    ['updateinfo', 'a note\ni RLSA-2024:1 Important/Sec. lib-1-1.noarch\n', true],
    ['updateinfo', '  FEDORA-1 bugfix lib-1:2-1.el9.noarch\n', true],
  ])('is no advisory: %s prints %j', async (command, output, marksSecurity) => {
    expect(await inventoryWith({ [command]: output })).toMatchObject({ marksSecurity });
  });

  it('is no repository', async () => {
    expect((await inventoryWith({ '--available': 'plugin loaded\n' })).unknown).toContain('cannot read');
  });
});

describe('the constraints for the manager', () => {
  it.each([
    ['', {}, []],
    ['lib=1', {}, ['lib']],
    ['lib=1,2', { lib: ['3'] }, []],
    ['lib=-', {}, ['lib']],
    ['telnet=-', { telnet: ['*'] }, []],
    ['telnet=2', {}, []],
  ])('for the pins "%s"', async (pins, hidden, kept) => {
    const limits = limitsOf(
      await contextOf(new AptNode('lib=1', NEWER), pins),
      new Map([['lib', ['3', '2', '1']]]),
    );
    expect([Object.fromEntries(limits.hidden), limits.kept]).toEqual([hidden, kept]);
  });

  it('make its first plan the listing', async () => {
    const node = new AptNode('lib=1 spare=1', NEWER);
    expect((await pendingOn(node, 'lib=1')).map(({ heldBy }) => heldBy)).toEqual([
      'the pin of lib',
      undefined,
    ]);
    expect([node.plans, runsOf(node, ' show '), runsOf(node, 'madison')]).toEqual([1, 0, 0]);
  });

  it('reach dnf, which lists only the offers that it has not listed yet', async () => {
    const node = dnfNode('lib noarch 1-1 1\n', {
      '--available': 'lib 1-1\nlib 2-1\n',
      upgrade: 'Dependencies resolved.\n',
    });
    expect(await pendingOn(node, 'lib=1-1')).toMatchObject([{ version: '2-1', heldBy: 'the pin of lib' }]);
    expect([runsOf(node, '--exclude=lib.noarch upgrade'), runsOf(node, '--available')]).toEqual([1, 1]);
  });

  it('reach zypper, which is asked for the offers of pinned and of replaced packages', async () => {
    const node = new ModelNode({ '/etc/zypp': directory(), '/var/lib/rpm': directory() });
    node.programs.add('rpm').add('zypper');
    const offer = (name: string, edition: string, element = 'solvable') =>
      `<${element} type="package" name="${name}" arch="noarch" edition="${edition}" repository="site"/>`;
    node.respond = (words) => {
      if (words.includes('--all') && words[0] === 'rpm') return 'lib noarch 1-1 1\nspare noarch 1-1 1\n';
      if (words.includes('list-updates'))
        return `<update-list>${offer('lib', '2-1', 'update')}${offer('spare', '2-1', 'update')}`;
      if (words.includes('list-patches')) return '<update-list>';
      if (words.includes('search'))
        return ['1-1', '2-1'].map((each) => offer(words.at(-1) ?? '', each)).join('');
      return `<install-summary packages-to-change="1"><to-upgrade>${offer('spare', '2-1')}</to-upgrade></install-summary>`;
    };
    expect(await pendingOn(node, 'lib=1-1')).toMatchObject([
      { name: 'lib.noarch', heldBy: 'the pin of lib', restarts: [] },
      { name: 'spare.noarch', heldBy: undefined, isIrreversible: undefined },
    ]);
    expect(node.commands.flatMap((each) => /search .* -- (.*)/u.exec(each)?.[1] ?? [])).toEqual([
      'lib',
      'spare',
    ]);
    expect(runsOf(node, 'ZYPP_CONF=')).toBe(1);
  });
});

describe("the manager's own upgrade", () => {
  it.each([
    ['x86_64', 'noarch', { 'lib.noarch': '2-1', 'lib.x86_64': '-' }],
    ['noarch', 'x86_64', { 'lib.x86_64': '2-1', 'lib.noarch': '-' }],
    ['x86_64', 'i686', { 'lib.i686': '2-1' }],
  ])('from %s to %s', async (from, to, expected) => {
    const node = dnfNode(`lib ${from} 1-1 1\n`, {
      upgrade: `---> Package lib.${to} 2-1 will be an upgrade\nDependencies resolved.\n`,
    });
    expect(Object.fromEntries((await planOwnUpgrade(await contextOf(node), {})).changes ?? [])).toEqual(
      expected,
    );
  });

  it('has a successor only for a package that it removes', async () => {
    const node = dnfNode('a noarch 1-1 1\nb noarch 1-1 1\nlib noarch 1-1 1\n', {
      upgrade: `${['heir', 'lib'].map((name) => `---> Package ${name}.noarch 2-1 will be installed\n`).join('')}
        replacing a.noarch\n     replacing b.noarch\nDependencies resolved.\n`,
      repoquery: 'Name : heir\nObsoletes : a < 2\nb\n\nName : lib\nObsoletes : gone\n\n',
    });
    const { successors } = await planOwnUpgrade(await contextOf(node), {});
    expect([...(await successors())]).toEqual([['heir.noarch', ['a.noarch', 'b.noarch']]]);
  });

  it('can fail, and the node says why', async () => {
    const node = dnfNode('lib noarch 1-1 1\n', { upgrade: 'Error: broken\n' });
    const { changes, successors } = await planOwnUpgrade(await contextOf(node), {});
    expect([changes, (await successors()).size, runsOf(node, 'repoquery')]).toEqual([undefined, 0, 0]);
    expect(node.printed).toContain('cannot plan an upgrade of all packages: Error: broken');
  });
});

describe('an adopted replacement', () => {
  it.each([
    ['brings its successor', RENAMED, 'heir=2 old=-', 'heir=2 meta=1'],
    ['needs an adopted successor', RENAMED, 'old=-', 'meta=1 old=1'],
    ['brings no other version of its successor', RENAMED, 'heir=3 old=-', 'meta=1 old=1'],
    [
      'takes no version above the adopted one',
      { ...RENAMED, 'heir=3': 'old=--' },
      'heir=2 old=-',
      'heir=2 meta=1',
    ],
  ])('%s', async (_, mirror, may, expected) => {
    const node = new AptNode('meta=1 old=1', mirror);
    expect([await node.apply([adopted({ may })]), node.installed]).toEqual(['', expected]);
  });

  it('follows the mirror in its rollout', async () => {
    const node = new AptNode('meta=1 old=1', RENAMED);
    node.header = { ...node.header, rollout: { id: 5, healthySeconds: 0 } };
    await node.apply([adopted({ [`may${OR_NEWER}`]: 'heir=1 old=-' })]);
    expect(node.installed).toBe('heir=2 meta=1');
  });

  it('takes the other packages along that its successor replaces', async () => {
    const node = new AptNode('aux=1 meta=1 old=1', { ...RENAMED, 'heir=2': 'old=-- aux=--' });
    await node.apply([adopted({ may: 'heir=2 old=-' })]);
    expect(node.installed).toBe('heir=2 meta=1');
  });
});

describe('the runs of the manager', () => {
  it('are two plans for an ordinary adoption, and one without the mirror for its revert', async () => {
    const node = new AptNode('lib=1 spare=1 tool=1', { ...NEWER, 'tool=2': '' });
    await node.apply([adopted({ may: 'lib=2 spare=2 tool=1' })]);
    expect([node.plans, runsOf(node, ' show '), runsOf(node, 'madison -- lib spare')]).toEqual([2, 0, 2]);
    expect(node.commands.join()).not.toMatch(/tool/u);
    node.commands.length = 0;
    await node.apply([]);
    expect([node.plans, runsOf(node, 'madison'), runsOf(node, 'showauto')]).toEqual([1, 0, 1]);
  });

  it.each([
    ['only fixes', undefined, '', 1],
    ['some fixes', 'lib=3', '', 2],
    ['a lost fix', 'lib=3', 'lib=1', 3],
    ['another lost package', 'lib=3', 'spare=1', 3],
  ])('for a listing with %s', async (_, fixes, lost, plans) => {
    const node = new AptNode('lib=1 spare=1', NEWER);
    node.fixes = fixes;
    node.withdraw(lost);
    await pendingOn(node);
    expect(node.plans).toBe(plans);
  });

  it.each<[string, (node: AptNode) => unknown, string, number]>([
    ['nothing has changed', () => undefined, '', 0],
    ['another replacement is adopted', () => undefined, ' other=-', 0],
    ['that replacement is adopted', () => undefined, ' plugin=-', 1],
    ['the package in its way has changed', (node) => node.versions.set('plugin', '0'), '', 1],
    ['the package in its way is gone', (node) => node.versions.delete('plugin'), '', 1],
    ['a package is put on hold', (node) => (node.held = 'spare'), '', 1],
    ['another package is installed', (node) => node.versions.set('other', '1'), '', 0],
  ])('for a held update if %s', async (_, change, more, upgrades) => {
    const node = new AptNode('aux=1 lib=1 plugin=1 spare=1', {
      ...NEWER,
      'aux=2': 'spare=-',
      'plugin=1': 'lib=1',
    });
    await node.apply([adopted({ may: 'aux=2 lib=2' })]);
    change(node);
    const { wishes } = await readBacklog({
      host: node.host,
      bundle: node.bundle([adopted({ may: `aux=2 lib=2${more}` })]),
    });
    expect(Number(wishes.has('lib'))).toBe(upgrades);
  });
});

it("the smaller fix of the security pocket obeys a pin, and a kernel's update needs a reboot", async () => {
  const node = new AptNode('lib=1 linux-image-6.1=1', { ...NEWER, 'linux-image-6.1=2': '' });
  node.disk.add({ '/proc/sys/kernel/osrelease': text('6.1\n') });
  node.fixes = 'lib=2';
  expect(await pendingOn(node, 'lib=1,3')).toMatchObject([
    { version: '3', securityVersion: undefined, needsReboot: undefined },
    { needsReboot: true, restarts: [] },
  ]);
});

describe('the withdrawn steps of the log', () => {
  it.each<[string, string, string[], string, string, Record<string, string>]>([
    ['return to the first version', 'lib=3', ['lib 1 2 may', 'lib 2 3 june'], '', '', { lib: '1' }],
    ['end if the package has changed since', 'lib=3', ['lib 1 2 may'], '', '', {}],
    ['remove an added package', 'lib=2', ['lib - 2 may'], '', '', { lib: '-' }],
    ['keep an added package that is declared', 'lib=2', ['lib - 2 may'], 'lib=*', '', {}],
    ['return within a pin', 'lib=2', ['lib 1 2 may'], 'lib=1,2', '', { lib: '1' }],
    ['obey a pin', 'lib=2', ['lib 1 2 may'], 'lib=2', '', {}],
    ['end for a package that has come and gone', 'spare=1', ['lib - 2 may', 'lib 2 - june'], '', '', {}],
    ['give an added package its adopted version', 'lib=3', ['lib - 3 may'], '', 'lib=2', { lib: '2' }],
    ['return to a version that is still adopted', 'lib=12', ['lib 10 12 may'], '', 'lib=11', { lib: '11' }],
    ['pass to an adoption of the same version', 'lib=2', ['lib 1 2 may'], '', 'lib=2', {}],
  ])('%s', async (_, installed, steps, pins, july, expected) => {
    const items = [...packages(pins), adopted({ july })];
    const { wishes, log } = await backlogOf(new AptNode(installed, NEWER), steps, items);
    expect(Object.fromEntries(wishes)).toEqual(expected);
    expect(log.steps.some(({ adoption }) => adoption !== 'july')).toBe(wishes.size > 0);
  });

  it('return a partly installed package, and an adoption finishes one', async () => {
    const node = new AptNode('lib=3', NEWER);
    node.unconfigured = 'lib=3';
    expect([...(await backlogOf(node, ['lib 1 2 may'])).wishes]).toEqual([['lib', '1']]);
    expect([...(await backlogOf(node, [], [adopted({ may: 'lib=3' })])).wishes]).toEqual([['lib', '3']]);
    saveUpdateLog(node.host, { steps: stepsOf(['lib - 3 may'], { isAutomatic: true }), held: [] });
    expect([...(await readBacklog({ host: node.host, bundle: node.bundle([]) })).wishes]).toEqual([
      ['lib', '-'],
    ]);
  });

  it('remove a dependency that still lacks its mark', async () => {
    const node = new AptNode('lib=2', NEWER);
    saveUpdateLog(node.host, {
      steps: stepsOf(['lib - 2 may'], { isAutomatic: true }),
      held: [],
      unmarked: ['lib'],
    });
    expect([...(await readBacklog({ host: node.host, bundle: node.bundle([]) })).wishes]).toEqual([
      ['lib', '-'],
    ]);
  });

  it.each([
    [5, 1],
    [6, 0],
    [undefined, 0],
  ])('of another virtual cluster return only with the undo of their rollout: %s', async (undoes, count) => {
    const node = new AptNode('lib=2', NEWER);
    saveUpdateLog(node.host, { steps: stepsOf(['lib 1 2 may'], { vcluster: 'gpu', rollout: 5 }), held: [] });
    expect((await readBacklog({ host: node.host, bundle: node.bundle([]), undoes })).wishes.size).toBe(count);
  });

  it.each([
    ['1-1 2-1', ['1-1 2-1'], ['kernel-2-1.x86_64'], 0],
    ['1-1 3-1', ['1-1 2-1', '1-1 3-1'], ['kernel-3-1.x86_64'], 0],
    ['2-1 3-1', ['1-1 2-1', '1-1,2-1 3-1'], [], 1],
  ])('erase a kernel next to an earlier one: %s', async (installed, steps, surplus, count) => {
    const node = dnfNode(installed.replaceAll(/(\S+) ?/gu, 'kernel x86_64 $1 1\n'));
    const backlog = await backlogOf(
      node,
      steps.map((step) => `kernel.x86_64 ${step} may`),
    );
    expect([backlog.surplus, backlog.wishes.size]).toEqual([surplus, count]);
  });
});

it('the log keeps its last 10,000 steps, and refuses an incomplete one', () => {
  const { host } = new AptNode('lib=1', {});
  saveUpdateLog(host, {
    steps: stepsOf(['old 1 2 may', ...Array<string>(10_000).fill('lib 1 2 may')]),
    held: [],
  });
  expect(readUpdateLog(host).steps[0]?.name).toBe('lib');
  saveUpdateLog(host, { steps: stepsOf(['lib 1 2 may'], { to: undefined }), held: [] });
  expect(() => readUpdateLog(host)).toThrow('is damaged');
  saveUpdateLog(host, { steps: [null as never], held: [] });
  expect(() => readUpdateLog(host)).toThrow('is damaged');
});

describe('the log', () => {
  const linesIn = (node: AptNode) =>
    readUpdateLog(node.host).steps.map(({ name, from, to, adoption }) =>
      [name, from, to, adoption].join(' '),
    );

  it('gives a dependency the adoption of its version, or else the newest one that has brought it', async () => {
    const node = new AptNode('app=1 lib=1', { ...NEWER, 'app=2': 'aux=* dep=*', 'aux=1': '', 'dep=1': '' });
    await node.apply([adopted({ april: 'aux=1', may: 'lib=2', june: 'app=2', july: 'spare=2' })]);
    expect(linesIn(node).sort()).toEqual(['app 1 2 june', 'aux - 1 april', 'dep - 1 june', 'lib 1 2 may']);
  });

  it.each([
    ['lib 1 2 may', 1],
    ['lib 1 3 may', 2],
    ['lib 1 2 april', 2],
    ['spare 1 2 may', 2],
  ])('has each step once, after %s', async (earlier, count) => {
    const node = new AptNode('lib=1', NEWER);
    saveUpdateLog(node.host, { steps: stepsOf([earlier]), held: [] });
    await node.apply([adopted({ april: '', may: 'lib=2' })]);
    expect([linesIn(node).at(-1), linesIn(node).length]).toEqual(['lib 1 2 may', count]);
  });

  it('has no step for a revert, or for a package that was only partly installed', async () => {
    const node = new AptNode('lib=3 spare=2', NEWER);
    saveUpdateLog(node.host, { steps: stepsOf(['lib 2 3 april']), held: [] });
    node.unconfigured = 'spare=2';
    let logged: readonly string[] = [];
    node.afterTransaction = () => ([logged, node.unconfigured] = [linesIn(node), '']);
    expect([await node.apply([adopted({ may: 'spare=2' })]), logged]).toEqual(['', ['lib 2 3 april']]);
    expect(readUpdateLog(node.host)).toEqual({ steps: [], held: [] });
  });

  it('names no package for a mark that a failed transaction has not installed', async () => {
    const node = new AptNode('app=1', { 'app=2': 'dep=*', 'dep=1': '' });
    node.isReachable = false;
    expect(await node.apply([adopted({ may: 'app=2' })])).toMatch(
      /cannot install app 2: read \/run\/pact-node\/packages.log$/u,
    );
    expect([runsOf(node, 'apt-mark auto'), runsOf(node, ' update ')]).toEqual([0, 1]);
  });
});

describe('a failure', () => {
  it('of a revert without a named obstacle is not excused', async () => {
    const node = new AptNode('lib=1', NEWER);
    await node.apply([adopted({ may: 'lib=2' })]);
    node.respond = ((apt) => (words, input) => {
      if (words.includes('--simulate')) throw new Error(' out  of\n memory ');
      return apt(words, input);
    })(node.respond);
    expect(await node.apply([])).toMatch(/cannot install lib 1: out of memory\. To keep it, run/u);
    expect(runsOf(node, 'showauto')).toBe(1);
  });

  it('to remove a dependency says so', async () => {
    const node = new AptNode('app=1', { 'app=2': 'dep=*', 'dep=1': '' });
    await node.apply([adopted({ may: 'app=2' })]);
    node.afterTransaction = () => [node.versions.set('dep', '1'), node.automatic.add('dep')];
    expect(await node.apply([])).toContain('failed: cannot remove dep: ');
  });
});

it('an update that has ended a conflict is followed by the one that it has held back', async () => {
  const node = new AptNode('lib=1 plugin=1 spare=1', { ...NEWER, 'plugin=1': 'lib=1' });
  await node.apply([adopted({ may: 'lib=2' })]);
  node.offer({ 'plugin=2': '' });
  node.withdraw('spare=2');
  await node.apply([adopted({ may: 'lib=2', june: 'plugin=2 spare=2' })]);
  expect(node.installed).toBe('lib=2 plugin=2 spare=1');
});
