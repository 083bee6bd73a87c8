import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { aCommit, aDelta, node, vcluster } from '@pact-journal/journal-state/testing';
import { beforeEach, expect, it } from 'vitest';
import { ARCHIVE_FORMATS, BootFiles, GENERATED_MARK, type ArchiveFormat } from '../src/index.ts';
import { buildBundle } from '../src/internal/plans.ts';
import { templatesOf } from '../src/internal/translation.ts';
import { LIQUID, Site } from './site.ts';

const LARGE = Array.from({ length: 1_000 }, (_, at) => hash('sha256', String(at))).join('\n');

let site: Site;
let files: BootFiles;

beforeEach(() => {
  site = new Site();
  files = new BootFiles({ view: () => site.journal });
  for (const [at, name] of ['n1', 'n2', 'n3'].entries()) {
    site.assign(name, 'a');
    site.append(aCommit(node(name), { network: { eth0: `ip=10.0.0.${String(at + 1)}/24` } }));
  }
});

const unpacked = (tar: Uint8Array, path: string): Buffer =>
  execFileSync('tar', ['-xO', path], { input: tar });

const textOf = async (name: string, path: string): Promise<string> =>
  unpacked(gunzipSync(Buffer.concat(await files.archive(name).read('tar.gz'))), path).toString();

/** Returns the size of the pieces that n2 does not share with n1. */
async function ownBytes(format: ArchiveFormat): Promise<number> {
  const shared = new Set(await files.archive('n1').read(format));
  return Buffer.concat((await files.archive('n2').read(format)).filter((piece) => !shared.has(piece))).length;
}

it('nodes with own sysctls share the other lines of the file', async () => {
  const values = LARGE.split('\n');
  const kernel = Object.fromEntries(values.map((value, at) => [`k.a${String(1_000 + at)}`, value]));
  site.append(aCommit(vcluster('a'), { kernel }));
  for (const name of ['n1', 'n2'])
    site.append(aCommit(node(name), { kernel: { 'k.a1500': name, 'a.new': name } }));
  for (const format of ARCHIVE_FORMATS) expect(await ownBytes(format), format).toBeLessThan(16_000);
  const lines = Object.entries({ ...kernel, 'k.a1500': 'n2', 'a.new': 'n2' }).map(
    ([key, value]) => `-${key} = ${value}\n`,
  );
  expect(await textOf('n2', 'etc/sysctl.d/90-pact.conf')).toBe(`${GENERATED_MARK}\n${lines.join('')}`);
});

it('nodes share plain templates and the files of groups, but not what an own variable changes', async () => {
  site.declare('Global', `${VARIABLES_FOLDER}rack`, 'r1');
  site.declare('Global', '/plain', `{{variables.rack}}${LARGE}`, { template: true });
  const state_delta = aDelta({ files: { '/group': { value: site.store(LARGE) } } });
  site.change({
    groups: [{ name: 'g', nodes: ['n1', 'n2'] }],
    values: [{ scope: { Group: 'g' }, state_delta }],
  });
  expect(await ownBytes('tar.zst')).toBeLessThan(3_000);
  for (const name of ['n1', 'n2']) site.declare(node(name), `${VARIABLES_FOLDER}rack`, name);
  for (const [name, rack] of [
    ['n1', 'n1'],
    ['n2', 'n2'],
    ['n3', 'r1'],
  ] as const)
    expect(await textOf(name, 'plain')).toBe(rack + LARGE);
});

it('a commit to one node keeps what its group shares, and no commit leaves an outdated archive', async () => {
  const ofGroup = (text: string): object => ({
    scope: { Group: 'g' },
    state_delta: aDelta({ files: { '/group': { value: site.store(text) } }, kernel: { 'k.g': text } }),
  });
  const later = ofGroup('later');
  site.change({ groups: [{ name: 'g', nodes: ['n1', 'n2'] }], values: [ofGroup('first')] });
  const groupPart = async (): Promise<Uint8Array | undefined> =>
    (await files.archive('n2').read('tar')).find((piece) => Buffer.from(piece).includes('group\0'));
  const before = await groupPart();
  expect(before).toBeDefined();
  site.append(aCommit(node('n1'), { kernel: { 'k.own': '1' } }));
  expect(await groupPart()).toBe(before);

  const tags = (of: BootFiles): string[] => ['n1', 'n2', 'n3', 'n1'].map((name) => of.archive(name).tag);
  const changes: readonly (() => unknown)[] = [
    () => site.append(aCommit(node('n1'), { kernel: { 'k.own': '2' } })),
    () => site.append(aCommit(node('n2'), { kernel: { 'k.own': '3' } })),
    () => site.append(aCommit(node('n1'), { services: { sshd: 'masked' } })),
    () => site.append(aCommit(node('n1'), { services: { sshd: 'enabled' } })),
    () => site.append(aCommit('Global', { kernel: { 'k.all': '1' } })),
    () => site.change({ values: [later] }),
    () => site.declare(node('n2'), '/group', 'first'),
  ];
  for (const change of changes) {
    const old = tags(files);
    change();
    expect(tags(files)).not.toEqual(old);
    expect(tags(files)).toEqual(tags(new BootFiles({ view: () => site.journal })));
  }
});

it('a commit renders a template again only if the template can see it', async () => {
  site.declare('Global', '/f', '{% for n in nodes %}{{ n.name }} {% endfor %}', LIQUID);
  const item = site.journal.effectiveItem('Global', 'files', '/f') ?? { value: null };
  const before = templatesOf(site.journal).file('n1', '/f', item);
  site.append(aCommit(vcluster('a'), { kernel: { 'vm.swappiness': '1' } }));
  site.append(aCommit(node('n1'), { services: { sshd: 'enabled' } }));
  site.declare('Global', '/etc/motd', 'hello');
  expect(templatesOf(site.journal).file('n1', '/f', item)).toBe(before);
  site.append(aCommit(node('n4'), { kernel: { 'vm.swappiness': '1' } }));
  expect(await textOf('n1', 'f')).toBe('n1 n2 n3 n4 ');
});

it.each([LIQUID, { template: true }] as const)(
  'a template follows the content of its variable: %j',
  (spec) => {
    site.declare('Global', '/f', '{{ variables.late }}', spec);
    const value = `sha256:${hash('sha256', 'here')}`;
    site.append(aCommit('Global', { files: { [`${VARIABLES_FOLDER}late`]: { value } } }));
    expect(site.text('n1')).toContain('no value');
    site.store('here');
    expect(site.text('n1')).toBe('here');
    site.store('here', true);
    expect(site.text('n1')).toContain('the variable late is secret');
  },
);

it('the public parts of a bundle are equal for all callers and members, and name no private file', async () => {
  const state_delta = aDelta({ files: { '/group': { value: site.store(`hidden 1${LARGE}`, true) } } });
  site.change({ groups: [{ name: 'g', nodes: ['n1'] }], values: [{ scope: { Group: 'g' }, state_delta }] });
  site.declare('Global', '/open', LARGE);
  site.declare('Global', '/base', 'hidden 2', { mode: 0o640 });
  site.declare('Global', '/template', 'hidden {{ 3 }}', { ...LIQUID, mode: 0o600 });
  site.declare(node('n1'), '/own', `hidden 4${LARGE}`, { mode: 0o600 });
  const whole = gunzipSync(Buffer.concat(await buildBundle(await files.bundle('n1').plan()).read('')));
  const other = new BootFiles({ view: () => site.journal }).bundle('n1', { onlyPublic: true });
  const texts = { public: '', private: '' };
  for (const line of unpacked(whole, 'header').toString().trim().split('\n')) {
    const [, name = '', , access] = line.split(' ');
    const part = unpacked(whole, `parts/${name}`);
    expect(hash('sha256', part)).toBe(name);
    if (access === 'public')
      expect(gunzipSync(Buffer.concat((await other.publicPart(name)) ?? [])).equals(part)).toBe(true);
    else expect(files.bundle('n1').publicPart(name)).toBeUndefined();
    texts[access === 'public' ? 'public' : 'private'] += part.toString();
  }
  expect(texts.public).toContain(LARGE);
  expect(texts.public).not.toMatch(/hidden|\/(?:base|group|template|own)\b/u);
  expect(texts.private.match(/hidden \d/gu)?.sort()).toEqual([
    'hidden 1',
    'hidden 2',
    'hidden 3',
    'hidden 4',
  ]);
});
