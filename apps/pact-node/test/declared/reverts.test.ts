/** "Reverting an adoption" in docs/guides/updates.md. */
import { existsSync, statSync, truncateSync, utimesSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { takeInventory } from '../../src/kinds/updates/inventory.ts';
import { updatesKind } from '../../src/kinds/updates/updates.ts';
import { directory, text } from '../paths/disk.ts';
import { adopted, AptNode } from './apt.ts';

const LOG = '/etc/pact/state/updates.json';
const SAVED = '/var/lib/pact-node/packages';
const FAMILY = { 'dev=1': 'xml=1', 'dev=2': 'xml=2', 'tools=1': 'xml=1', 'tools=2': 'xml=2', 'xml=2': '' };
const MIRROR = { ...FAMILY, 'plain=2': '', 'site=2': 'helper=*', 'helper=1': '' };
const [OLD, NEW] = ['dev=1 plain=1 site=1 tools=1 xml=1', 'dev=2 helper=1 plain=2 site=2 tools=2 xml=2'];
const MAY = adopted({ may: NEW });

const irreversibleOn = async (node: AptNode) =>
  (await takeInventory(node.host, node.bundle([]))).pending.flatMap(({ name, isIrreversible }) =>
    isIrreversible ? name : [],
  );
const lossesOn = (node: AptNode) => updatesKind.findLosses?.(node.host, node.bundle([]), node.bundle([MAY]));
const saved = (node: AptNode) =>
  OLD.split(' ').filter((each) => node.disk.read(`${SAVED}/${each.replace('=', '_')}_all.deb`) !== undefined);

/** Applies an adoption with `--accept-loss package`. */
async function accepting(node: AptNode, adoption: typeof MAY): Promise<void> {
  const { header } = node;
  node.header = { ...header, acceptedLosses: ['package'] };
  await node.apply([adoption]);
  node.header = header;
}

function diskless(node: AptNode): AptNode {
  node.host = { ...node.host, isLive: true };
  node.disk.add({ '/proc/self/mountinfo': text('1 0 0:1 / / rw - tmpfs root rw\n') });
  return node;
}

describe('a revert needs no mirror', () => {
  it.each([
    ['the mirror', '', {}],
    ["apt's cache", 'xml=1', { '/var/cache/apt/archives/xml_1%3a1_all.deb': text('package') }],
    ['dpkg-repack', 'xml=1 site=1', { '/usr/bin/dpkg-repack': text('') }],
  ])('if the node has saved the packages from %s', async (_, lost, files) => {
    const node = new AptNode(OLD, MIRROR);
    node.withdraw(lost);
    node.disk.add(files);
    expect([await irreversibleOn(node), saved(node)]).toEqual([[], []]);
    expect([await lossesOn(node), saved(node).join(' '), node.installed]).toEqual([[], OLD, OLD]);
    expect([await node.apply([MAY]), node.installed]).toEqual(['', NEW]);
    node.withdraw(OLD);
    node.commands.length = 0;
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
    expect(node.commands.join()).not.toMatch(/ update | download /u);
  });
});

describe('while the mirror is down', () => {
  it('a revert returns the saved packages, and the others later, although all losses are accepted', async () => {
    const node = new AptNode(OLD, MIRROR);
    await node.apply([MAY]);
    node.disk.remove(`${SAVED}/xml_1_all.deb`);
    [node.isReachable, node.header] = [false, { ...node.header, acceptedLosses: ['package'] }];
    expect(await node.apply([])).toMatch(/failed: cannot install \w+ 1/u);
    expect(node.installed).toBe('dev=2 plain=1 site=1 tools=2 xml=2');
    node.isReachable = true;
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('a revert does not wait for a later adoption', async () => {
    const node = new AptNode(`app=1 ${OLD}`, { ...MIRROR, 'app=2': '' });
    await node.apply([MAY]);
    node.isReachable = false;
    expect(await node.apply([adopted({ june: 'app=2' })])).toContain('cannot install app 2');
    expect(node.installed).toBe(`app=1 ${OLD}`);
  });
});

describe('the saved packages', () => {
  const GIBIBYTE = 1024 ** 2;

  it('fit into 2 GiB, and those that no repository has come first', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.kibibytes = GIBIBYTE;
    node.withdraw('xml=1');
    node.disk.add({ '/usr/bin/dpkg-repack': text('') });
    expect(await node.apply([MAY])).toBe('');
    expect(saved(node)).toEqual(['dev=1', 'xml=1']);
    expect(node.printed).toContain(
      'a revert will need the mirror, because these are not saved: plain, site, tools',
    );
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('leave half of the free space', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.freeKibibytes = 4;
    await node.apply([MAY]);
    expect(saved(node)).toHaveLength(2);
  });

  it('cannot include a package that is larger than that', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.kibibytes = 2 * GIBIBYTE + 1;
    node.withdraw('plain=1');
    node.disk.add({ '/usr/bin/dpkg-repack': text('') });
    expect(await irreversibleOn(node)).toEqual(['plain']);
    expect(await lossesOn(node)).toEqual([expect.stringContaining('--accept-loss package:plain')]);
  });

  it('lose their oldest files first', async () => {
    const node = new AptNode(OLD, MIRROR);
    const files = ['xml_1_all.deb', 'older', 'newer'].map((name) => `${SAVED}/${name}`);
    node.disk.add({ [SAVED]: directory(), ...Object.fromEntries(files.map((path) => [path, text('')])) });
    for (const [at, path] of files.entries()) {
      truncateSync(node.disk.at(path), 920 * 1024 ** 2);
      utimesSync(node.disk.at(path), at + 1, at + 1);
    }
    await node.apply([MAY]);
    expect(files.map((path) => existsSync(node.disk.at(path)))).toEqual([true, false, true]);
    expect(statSync(node.disk.at(files[0] ?? '')).mtimeMs).toBeGreaterThan(3_000);
  });

  it('keep the files that the revert needs, even if these exceed the limit', async () => {
    const node = new AptNode(OLD, MIRROR);
    const files = ['xml_1_all.deb', 'dev_1_all.deb', 'tools_1_all.deb'].map((name) => `${SAVED}/${name}`);
    node.disk.add({ [SAVED]: directory(), ...Object.fromEntries(files.map((path) => [path, text('')])) });
    for (const path of files) truncateSync(node.disk.at(path), 920 * 1024 ** 2);
    await node.apply([MAY]);
    expect(files.map((path) => existsSync(node.disk.at(path)))).toEqual([true, true, true]);
  });

  it.each([
    ['/var/cache/apt/archives/xml_1_all.deb', OLD],
    ['/var/cache/apt/archives/partial/xml_1_all.deb', OLD],
    [`${SAVED}/xml_1_all.deb`, 'xml=2'],
  ])('include no damaged file: %s', async (path, withdrawn) => {
    const node = new AptNode(OLD, MIRROR);
    node.disk.add({ [path]: text('torn') });
    await node.apply([MAY]);
    node.withdraw(withdrawn);
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('come from one source each, are not fetched twice, and leave nothing else behind', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.withdraw('xml=1');
    node.disk.add({
      '/usr/bin/dpkg-repack': text(''),
      '/var/cache/apt/archives/dev_10%3a1_all.deb': text(''),
    });
    node.disk.add({ '/var/lib/pact-node/staging/plain_1_all.deb': text('torn') });
    await lossesOn(node);
    node.disk.remove('/usr/bin/dpkg-repack');
    expect([await irreversibleOn(node), await node.apply([MAY])]).toEqual([[], '']);
    const fetches = node.commands.flatMap((each) => /(?:download|staging) -- (.*)/su.exec(each)?.[1] ?? []);
    expect(fetches).toEqual(['plain=1 site=1 tools=1', 'xml']);
    expect([node.printed, existsSync(node.disk.at('/var/lib/pact-node/staging'))]).toEqual([
      expect.not.stringMatching(/cannot|not saved|damaged/u),
      false,
    ]);
  });

  it.each([
    ['its cached file is damaged', { '/var/cache/apt/archives/xml_1_all.deb': text('torn') }],
    ['its saved file is damaged', { [`${SAVED}/xml_1_all.deb`]: text('torn') }],
    ['dpkg-repack would refuse it as unconfigured', { '/usr/bin/dpkg-repack': text('') }],
  ])('are not promised for a package if %s', async (_, files) => {
    const node = new AptNode(OLD, MIRROR);
    node.withdraw('xml=1');
    node.unconfigured = 'xml=1';
    node.disk.add(files);
    expect(await irreversibleOn(node)).toContain('xml');
    expect(await lossesOn(node)).toEqual([expect.stringContaining('--accept-loss package:xml')]);
  });

  it('lack only the file that the mirror lists and does not have, which is a loss', async () => {
    const node = new AptNode(OLD, MIRROR);
    const { respond } = node;
    node.respond = (words, input) => {
      if (words.includes('download') && words.includes('plain=1')) throw new Error('404 Not Found');
      return respond(words, input);
    };
    expect(await lossesOn(node)).toEqual([expect.stringContaining('--accept-loss package:plain')]);
    expect(saved(node)).toEqual(['dev=1', 'site=1', 'tools=1', 'xml=1']);
  });

  it('are identified by their headers', async () => {
    const node = new AptNode(OLD, MIRROR);
    const [cached, { respond }] = ['/var/cache/apt/archives/vendor.deb', node];
    node.withdraw('xml=1');
    node.disk.add({ [cached]: text('package') });
    node.respond = (words, input) =>
      words.includes('--show') && input.includes(cached)
        ? `xml_1:1_all.deb ${node.disk.at(cached)}\n`
        : respond(words, input);
    expect([await irreversibleOn(node), await lossesOn(node), saved(node).join(' ')]).toEqual([[], [], OLD]);
  });

  it('can be missing, and the node says why', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.disk.add({ '/var/cache/apt/archives/dev_1_all.deb': text('torn') });
    node.isReachable = false;
    await lossesOn(node);
    expect(node.printed).toContain('the package file dev_1_all.deb is damaged');
    expect(node.printed).toContain('cannot get dev, plain, site, tools, xml: E: Failed to fetch\n');
    expect(node.commands.join()).not.toContain('dpkg-repack');
    const { respond } = node;
    node.respond = (words, input) => {
      const answer = respond(words, input);
      if (words.includes('download')) node.disk.remove(SAVED);
      return answer;
    };
    node.isReachable = true;
    await lossesOn(node);
    expect(node.printed).toContain('cannot save the installed packages: ');
  });

  it('count a fragment of a download as no way back, and need no room for it', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.kibibytes = 2 * GIBIBYTE;
    node.withdraw('dev=1 plain=1 site=1 tools=1 xml=1');
    const cache = '/var/cache/apt/archives';
    node.disk.add({ [`${cache}/partial/dev_1_all.deb`]: text(''), [`${cache}/plain_1_all.deb`]: text('') });
    expect(await irreversibleOn(node)).toEqual(['dev', 'helper', 'site', 'tools', 'xml']);
  });

  it('are repacked if their download fails', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.disk.add({ '/usr/bin/dpkg-repack': text('') });
    node.isReachable = false;
    await lossesOn(node);
    expect(saved(node).join(' ')).toBe(OLD);
  });
});

describe('if a previous version is lost', () => {
  it.each([
    ['plain', 'dev=1 plain=2 site=1 tools=1 xml=1', 'plain'],
    ['site', 'dev=1 helper=1 plain=1 site=2 tools=1 xml=1', 'helper site'],
    ['xml', 'dev=2 plain=1 site=1 tools=2 xml=2', 'dev tools xml'],
    ['dev', 'dev=2 plain=1 site=1 tools=2 xml=2', 'dev tools xml'],
  ])('the listing names what stays with %s, and all else returns', async (name, expected, named) => {
    const node = new AptNode(OLD, MIRROR);
    node.withdraw(`${name}=1`);
    expect((await irreversibleOn(node)).join(' ')).toBe(named);
    await accepting(node, MAY);
    expect([await node.apply([]), node.installed]).toEqual(['', expected]);
    expect(node.printed).toContain(`${name} is not reverted: no repository has this version`);
    node.withdraw('');
    expect([await node.apply([]), node.installed]).toEqual(['', expected]);
  });

  it('without an accepted loss, the revert fails', async () => {
    const node = new AptNode(OLD, MIRROR);
    node.withdraw('plain=1');
    await node.apply([MAY]);
    expect(node.printed).toContain('a revert cannot restore plain 1');
    expect(await node.apply([])).toContain('failed: cannot install plain 1');
    expect(node.installed).toBe('dev=1 plain=2 site=1 tools=1 xml=1');
  });

  it.each([
    ['ssl=2', [true, undefined]],
    ['ssl=2 app=2', [undefined, undefined]],
  ])('a fix that it needs can still be reverted by itself, with the fixes %s', async (fixes, expected) => {
    const node = new AptNode('app=1 ssl=1', { 'app=2': 'ssl=2', 'ssl=2': '' });
    node.fixes = fixes;
    node.withdraw('app=1');
    const { pending } = await takeInventory(node.host, node.bundle([]));
    expect(pending.map(({ isIrreversible }) => isIrreversible)).toEqual([true, true]);
    expect(pending.map(({ isFixReversible }) => isFixReversible).reverse()).toEqual(expected);
  });

  /** As 0.19.0 has stored it, which saved no packages. */
  function afterEarlierRelease(): AptNode {
    const node = new AptNode(NEW, { ...MIRROR, 'plain=1': '', 'site=1': '', 'xml=1': '' });
    const steps = Array.from(node.versions, ([name, to]) => {
      return { name, from: name === 'helper' ? '-' : '1', to, adoption: 'may', vcluster: 'cpu' };
    });
    node.disk.add({ [LOG]: text(JSON.stringify({ steps, held: [] })) });
    return node;
  }

  it('an adoption of an earlier release still reverts', async () => {
    const node = afterEarlierRelease();
    expect([await node.apply([MAY]), node.installed]).toEqual(['', NEW]);
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('only after the update, the revert fails until that loss is accepted or repaired', async () => {
    const node = afterEarlierRelease();
    await node.apply([MAY]);
    node.withdraw('site=1 xml=1');
    expect(await node.apply([])).toMatch(
      /cannot install site 1: no repository .*To keep it, revert with --accept-loss package:site, or run updates adopt site=2$/u,
    );
    expect(node.installed).toBe('dev=2 helper=1 plain=1 site=2 tools=2 xml=2');
    node.header = { ...node.header, acceptedLosses: ['package:xml'] };
    expect(await node.apply([])).toContain('cannot install site 1');
    node.withdraw('');
    expect([await node.apply([]), node.installed]).toEqual(['', 'dev=2 plain=1 site=1 tools=2 xml=2']);
  });
});

describe('a diskless node', () => {
  it('saves only what no repository has, and nothing during its boot', async () => {
    for (const [isBooting, expected] of [
      [false, ['xml=1']],
      [true, []],
    ] as const) {
      const node = diskless(new AptNode(OLD, MIRROR));
      node.host = { ...node.host, isBooting };
      node.withdraw('xml=1');
      node.disk.add({ '/usr/bin/dpkg-repack': text('') });
      expect([await node.apply([MAY]), saved(node), node.printed.includes('not saved')]).toEqual([
        '',
        expected,
        false,
      ]);
    }
  });

  it('loses no version, because a reboot returns it to its image', async () => {
    const node = diskless(new AptNode(OLD, MIRROR));
    node.withdraw('plain=1');
    expect([await irreversibleOn(node), await lossesOn(node), await node.apply([MAY])]).toEqual([[], [], '']);
    expect(await node.apply([])).toMatch(
      /failed: cannot install plain 1.*Reboot the node, or revert with --reboot/u,
    );
    node.header = { ...node.header, reboot: { id: 9, phase: 'forward', boot: 'a' } };
    expect(await node.apply([])).toBe('files /etc/pact/updates: needs reboot');
  });
});

describe('the revert of an earlier adoption', () => {
  const JUNE = { june: 'app=2 plain=3' };

  it('keeps later fixes and what they need, until those are reverted too', async () => {
    const node = new AptNode(`app=1 ${OLD}`, { ...MIRROR, 'app=2': 'xml=2', 'plain=3': '' });
    await node.apply([MAY]);
    await node.apply([adopted({ may: NEW, ...JUNE })]);
    expect([await node.apply([adopted(JUNE)]), node.installed]).toEqual([
      '',
      'app=2 dev=2 plain=3 site=1 tools=2 xml=2',
    ]);
    expect([await node.apply([]), node.installed]).toEqual(['', `app=1 ${OLD}`]);
  });

  it('takes only an adoption of the package in its way for an excuse', async () => {
    const node = new AptNode(`app=1 ${OLD}`, { ...MIRROR, 'app=2': '', 'own=2': 'xml=2' });
    await node.apply([MAY]);
    await node.apply([adopted({ may: NEW, june: 'app=2' })]);
    node.versions.set('own', '2');
    expect(await node.apply([adopted({ june: 'app=2' })])).toMatch(/failed: cannot install.* own/u);
  });

  it('fails if a package that no adoption has installed is in the way too', async () => {
    const node = new AptNode(`app=1 ${OLD}`, {
      ...MIRROR,
      'app=2': 'xml=2',
      'plain=3': '',
      'own=1': 'xml=2',
    });
    await node.apply([MAY]);
    await node.apply([adopted({ may: NEW, ...JUNE })]);
    node.versions.set('own', '1');
    expect(await node.apply([adopted(JUNE)])).toMatch(
      /failed: cannot install.* own.*\. To keep it, run updates/u,
    );
    expect(node.installed).toBe('app=2 dev=2 own=1 plain=3 site=1 tools=2 xml=2');
  });
});

describe('a dependency that an adoption has added', () => {
  it.each([
    ['applies the adoption again', [MAY], ['helper']],
    ['reverts it', [], []],
  ])('is no manual choice after an interrupted run, if the next one %s', async (_, items, automatic) => {
    const node = new AptNode(OLD, MIRROR);
    const { respond } = node;
    node.afterTransaction = () => (node.respond = () => expect.unreachable('killed'));
    await node.apply([MAY]);
    [node.respond, node.afterTransaction] = [respond, () => undefined];
    expect([await node.apply(items), [...node.automatic].filter((name) => node.versions.has(name))]).toEqual([
      '',
      automatic,
    ]);
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('is not taken for a manual choice if apt cannot list its marks', async () => {
    const node = new AptNode(OLD, MIRROR);
    await node.apply([MAY]);
    const { respond } = node;
    node.respond = (words, input) =>
      words.includes('showauto') ? expect.unreachable('no marks') : respond(words, input);
    expect(await node.apply([])).toContain('no marks');
    node.respond = respond;
    expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
  });

  it('follows the mirror in a rollout, like the update that needs it', async () => {
    const node = new AptNode('site=1', { 'site=3': 'helper=*', 'helper=2': '' });
    node.header = { ...node.header, rollout: { id: 7, healthySeconds: 0, names: new Set() } };
    expect([await node.apply([adopted({ 'may+or-newer': 'helper=1 site=2' })]), node.installed]).toEqual([
      '',
      'helper=2 site=3',
    ]);
  });

  it.each<[string, (node: AptNode) => unknown, string]>([
    ['marked as manual', (node) => node.automatic.delete('helper'), ''],
    ['needed by another package', (node) => node.versions.set('user', '1'), 'user=1 '],
  ])('stays if it is %s by now', async (_, change, more) => {
    const node = new AptNode(OLD, { ...MIRROR, 'user=1': 'helper=*' });
    node.automatic.add('xml');
    await node.apply([MAY]);
    expect([...node.automatic].sort()).toEqual(['helper', 'xml']);
    change(node);
    const expected = `dev=1 helper=1 plain=1 site=1 tools=1 ${more}xml=1`;
    expect([await node.apply([]), node.installed]).toEqual(['', expected]);
  });
});

describe('a replaced package', () => {
  const RENAMED = { 'heir=2': 'old=--', 'meta=2': 'heir=*' };
  const RENAME = adopted({ may: 'heir=2 meta=2 old=-' });

  it.each([true, false])('returns with its mark: automatic is %s', async (isAutomatic) => {
    const node = new AptNode('meta=1 old=1', RENAMED);
    if (isAutomatic) node.automatic.add('old');
    expect([await node.apply([RENAME]), node.installed]).toEqual(['', 'heir=2 meta=2']);
    node.automatic.delete('old');
    node.withdraw('old=1');
    expect([await node.apply([]), node.installed]).toEqual(['', 'meta=1 old=1']);
    expect(node.automatic.has('old')).toBe(isAutomatic);
  });

  it.each([
    ['old', []],
    ['aux old', ['heir']],
  ])('gives its mark to its successor, if %s is automatic', async (automatic, expected) => {
    const node = new AptNode('aux=1 meta=1 old=1', { ...RENAMED, 'heir=2': 'old=-- aux=--' });
    for (const name of automatic.split(' ')) node.automatic.add(name);
    await node.apply([adopted({ may: 'aux=- heir=2 meta=2 old=-' })]);
    expect([...node.automatic].filter((name) => node.versions.has(name))).toEqual(expected);
    expect(node.commands.filter((each) => each.includes('apt-mark auto'))).toHaveLength(expected.length);
    await node.apply([]);
    expect([...node.automatic].filter((name) => node.versions.has(name)).sort()).toEqual(
      automatic.split(' '),
    );
  });

  it('keeps its successor if it is lost', async () => {
    const node = new AptNode('meta=1 old=1', RENAMED);
    node.withdraw('old=1');
    expect(await irreversibleOn(node)).toEqual(['heir', 'old']);
    await accepting(node, RENAME);
    expect([await node.apply([]), node.installed]).toEqual(['', 'heir=2 meta=1']);
  });

  it('keeps the version that has replaced it if it is lost, and no other successor', async () => {
    const node = new AptNode('compat=1 meta=1 old=1 ssl=1', { ...RENAMED, 'ssl=2': 'compat=--' });
    node.withdraw('compat=1');
    expect(await irreversibleOn(node)).toEqual(['compat', 'ssl']);
    await accepting(node, adopted({ may: 'compat=- heir=2 meta=2 old=- ssl=2' }));
    expect([await node.apply([]), node.installed]).toEqual(['', 'meta=1 old=1 ssl=2']);
  });

  it('goes once its replacement is adopted, after an earlier attempt has held the update back', async () => {
    const node = new AptNode('compat=1 ssl=1', { 'ssl=2': 'compat=-' });
    await node.apply([adopted({ may: 'ssl=2' })]);
    expect(node.installed).toBe('compat=1 ssl=1');
    node.offer({ 'ssl=2': 'compat=--' });
    expect([await node.apply([adopted({ may: 'ssl=2', june: 'compat=-' })]), node.installed]).toEqual([
      '',
      'ssl=2',
    ]);
  });
});

it.each([
  '',
  '{"steps":[{"name":"xml","fr',
  'null',
  '{"steps":[]}',
  '{"held":[]}',
  '{"steps":[{}],"held":[]}',
])('a damaged log is an error, and stays as it is: %s', async (damaged) => {
  const node = new AptNode(OLD, MIRROR);
  await node.apply([MAY]);
  const whole = node.disk.read(LOG) ?? '';
  node.disk.add({ [LOG]: text(damaged) });
  expect(await node.apply([])).toMatch(/updates\.json is damaged: restore it/u);
  expect([node.installed, node.disk.read(LOG)]).toEqual([NEW, damaged]);
  node.disk.add({ [LOG]: text(whole) });
  expect([await node.apply([]), node.installed]).toEqual(['', OLD]);
});

it('the number of plans does not grow with the number of packages', async () => {
  const plansFor = async (count: number) => {
    const copies = (words: string) =>
      Array.from({ length: count }, (_, at) => words.replaceAll('=', `${at}x=`)).join(' ');
    const offers = Object.entries({ ...MIRROR, 'plugin=1': 'plain=1' }).flatMap(([offer, needs]) =>
      Array.from({ length: count }, (_, at) => [offer, needs].map((each) => each.replaceAll('=', `${at}x=`))),
    );
    const node = new AptNode(copies(`${OLD} plugin=1`), Object.fromEntries(offers) as Record<string, string>);
    node.withdraw(copies('dev=1'));
    await irreversibleOn(node);
    await accepting(node, adopted({ may: copies(NEW) }));
    expect(node.versions.get('site0x')).toBe('2');
    expect(await node.apply([])).toBe('');
    expect(node.versions.get('site0x')).toBe('1');
    return node.plans;
  };
  expect(await plansFor(8)).toBe(await plansFor(2));
});
