import { hash } from 'node:crypto';
import { BootFiles } from '@pact-journal/boot-files';
import { renderedSteps, type RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import { aCommit, anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { expect, it, vi } from 'vitest';
import { rendererFor } from '../../src/server/threads/renderer.ts';

const NUMBERS = Array.from({ length: 1_100 }, (_, at) => at + 1);
const addressOf = (number: number) => `10.0.${number >> 8}.${number & 255}`;
const valueOf = (text: string) => `sha256:${hash('sha256', text)}`;

function siteWith(template: string, spec: object = { syntax: 'liquid' }) {
  const site = new JournalFixture();
  const store = (text: string) => site.try({ type: 'StoreContent', author: anIdentity(), data: btoa(text) });
  for (const text of [template, 'east', 'west']) store(text);
  for (const number of NUMBERS.toReversed()) {
    site.assign(`n${number}`, 'all');
    site.append(aCommit({ Node: `n${number}` }, { network: { eth0: `ip=${addressOf(number)}/8` } }));
  }
  const list = { value: valueOf(template), spec: { ...spec, template: true } } as const;
  site.append(
    aCommit(
      { VCluster: 'all' },
      { files: { '/etc/list': list, '/etc/pact/variables/hall': valueOf('east') } },
    ),
  );
  site.append(aCommit({ Node: 'n7' }, { files: { '/etc/pact/variables/hall': valueOf('west') } }));
  const thread = rendererFor(site.journal) as RemoteRenderer;
  const renderer = vi.fn(thread);
  const files = new BootFiles({ view: () => site.journal, renderer: () => renderer });
  const read = async (node: string) => {
    await files.prepare(node);
    return String(Buffer.concat(await files.archive(node).read('tar')));
  };
  return { site, thread, renderer, read, files };
}

it('renders a list once for the nodes with equal variables', async () => {
  const { read, renderer } = siteWith(
    '{{ variables.hall }}:{% for n in nodes %}{{ n.name }} {{ n.address }} {{ n.variables.hall }};{% endfor %}',
  );
  const list = NUMBERS.map((at) => `n${at} ${addressOf(at)} ${at === 7 ? 'west' : 'east'};`).join('');
  expect(await read('n1')).toContain(`east:${list}`);
  expect(await read('n7')).toContain(`west:${list}`);
  expect(await read('n2')).toContain(`east:${list}`);
  expect(renderer).toHaveBeenCalledTimes(2);
});

it('begins again if a commit comes between', async () => {
  const { read, renderer, site, thread } = siteWith('{{ node.name }} of {{ nodes | hostlist }}');
  renderer.mockImplementationOnce((job) => {
    site.assign('n1101', 'all');
    return thread(job);
  });
  expect(await read('n1')).toContain('n1 of n[1-1101]');
  expect(renderer).toHaveBeenCalledTimes(2);
  expect(await read('n2')).toContain('n2 of n[1-1101]');
});

it.each([
  '{{ nodes.first | json }} {{ groups | json }} {{ node.interfaces | json }}',
  '{{ nodes | where: "variables.hall", "west" | hostlist }}',
  '{% for n in nodes %}{{ n.variables.lacking }}{% endfor %}',
  '{{ nodes.size }} {{ variables.lacking }}',
  '{{ nodes.size }} {{ variables.key }}',
])('has the same output or problem as the thread of Raft: %s', async (template) => {
  const [remote, local] = [siteWith(template), siteWith(template)];
  for (const { site } of [remote, local]) {
    site.try({ type: 'StoreContent', author: anIdentity(), data: btoa('hush'), secret: true });
    site.append(aCommit({ Node: 'n1' }, { files: { '/etc/pact/variables/key': valueOf('hush') } }));
  }
  const archive = new BootFiles({ view: () => local.site.journal }).archive('n1');
  expect(await remote.read('n1')).toBe(String(Buffer.concat(await archive.read('tar'))));
  expect(remote.renderer).toHaveBeenCalledOnce();
});

it('keeps no result of a run that could not read a content', async () => {
  const { read, site } = siteWith('{% for n in nodes limit: 7 %}{{ n.variables.hall }}{% endfor %}');
  const original = site.journal.fileContent.bind(site.journal);
  const broken = vi.spyOn(site.journal, 'fileContent').mockImplementation((value) => {
    if (value === valueOf('west')) throw new Error('the disk has failed');
    return original(value);
  });
  await expect(read('n1')).rejects.toThrow('the disk has failed');
  broken.mockRestore();
  expect(await read('n1')).toContain(`${'east'.repeat(6)}west`);
});

it('renders the short template of each node with one message, for many nodes at once', async () => {
  const { read, renderer } = siteWith('<{{ node.name }} {{ node.address }} {{ variables.hall }}>');
  const some = NUMBERS.slice(0, 50);
  const archives = await Promise.all(some.map((at) => read(`n${at}`)));
  for (const at of some)
    expect(archives[at - 1]).toContain(`<n${at} ${addressOf(at)} ${at === 7 ? 'west' : 'east'}>`);
  const lines = renderer.mock.calls.map(([{ line }]) => line !== undefined);
  expect(lines).toEqual(some.map((at) => at === 1));
});

it.each([
  '{{ node.name }} {% if variables.hall == "west" %}{{ node.address }} {{ node.groups | json }}{% endif %}',
  '{{ node.name }} {% if variables.hall == "west" %}{{ variables.key }}{% endif %}',
  '{{ node.name }} {{ variables.lacking | default: variables.hall }} {{ node.interfaces.eth0.ip }}',
  '{{ node.name }} {% if variables.hall == "west" %}{% for n in (1..20) %}{% assign v = "v" | append: n %}{{ variables[v] | default: n }}{% endfor %}{% endif %}',
])(
  'a node that reads other values than the ones before gets its own output or problem: %s',
  async (template) => {
    const [remote, local] = [siteWith(template), siteWith(template)];
    for (const { site } of [remote, local]) {
      site.try({ type: 'StoreContent', author: anIdentity(), data: btoa('hush'), secret: true });
      site.append(aCommit({ Node: 'n7' }, { files: { '/etc/pact/variables/key': valueOf('hush') } }));
    }
    const files = new BootFiles({ view: () => local.site.journal });
    for (const node of ['n1', 'n2', 'n7', 'n3'])
      expect(await remote.read(node)).toBe(String(Buffer.concat(await files.archive(node).read('tar'))));
    expect(new Set(remote.renderer.mock.calls.map(([{ nodeId }]) => nodeId)).size).toBe(4);
  },
);

it('a short template gets the value of a commit that comes between, also after many other versions', async () => {
  const template = '<{{ node.name }} {{ variables.hall }}>';
  const { read, renderer, site, thread } = siteWith(template);
  await read('n1');
  renderer.mockImplementationOnce((job) => {
    site.append(aCommit({ Node: 'n2' }, { files: { '/etc/pact/variables/hall': valueOf('west') } }));
    return thread(job);
  });
  expect(await read('n2')).toContain('<n2 west>');
  expect(await read('n3')).toContain('<n3 east>');
  for (const [job] of renderer.mock.calls.slice(-1))
    for (let version = -40; version < 0; version += 1) await thread({ ...job, version });
  expect(await read('n4')).toContain('<n4 east>');
  expect(renderer.mock.calls.filter(([{ line }]) => line !== undefined)).toHaveLength(1);
});

it('nodes with large outputs are served in their order, also if others keep coming', async () => {
  const { read, renderer } = siteWith(`{{ node.name }}${'.'.repeat(140_000)}`);
  const chain = async (first: number) => {
    for (let at = first; at <= 30; at += 3) await read(`n${at}`);
  };
  await Promise.all([1, 2, 3].map(chain));
  const served = new Set(renderer.mock.calls.map(([{ nodeId }]) => nodeId));
  expect([...served]).toEqual(NUMBERS.slice(0, 30).map((at) => `n${at}`));
});

it('jobs stay small if each node reads a variable with another name', async () => {
  const { read, renderer } = siteWith('{% assign own = node.name %}<{{ variables[own] | default: own }}>');
  for (const at of NUMBERS.slice(0, 20)) expect(await read(`n${at}`)).toContain(`<n${at}>`);
  const sizesOf = (node: string) =>
    renderer.mock.calls.filter(([{ nodeId }]) => nodeId === node).map(([{ answers }]) => answers?.length);
  expect(sizesOf('n20')).toHaveLength(2);
  expect(sizesOf('n20')).toEqual(sizesOf('n3'));
});

const FILLER = '.'.repeat(5_000);

it.each([
  ['{{node.name}} {{node.address}} {{vcluster.name}} {{variables.hall}}', 4],
  ['{{vcluster.name}} {{variables.hall}}', 2],
  ['{{variables.key}}', 2],
])('fills in the placeholders of a large file that is not Liquid: %s', async (template, nodes) => {
  const [remote, local] = [siteWith(template + FILLER, {}), siteWith(template + FILLER, {})];
  for (const { site } of [remote, local]) {
    site.try({ type: 'StoreContent', author: anIdentity(), data: btoa('hush'), secret: true });
    site.append(aCommit({ Node: 'n7' }, { files: { '/etc/pact/variables/key': valueOf('hush') } }));
  }
  const files = new BootFiles({ view: () => local.site.journal });
  for (const node of ['n1', 'n2', 'n7', 'n3']) {
    const expected = String(Buffer.concat(await files.archive(node).read('tar')));
    const before = renderedSteps();
    expect(await remote.read(node)).toBe(expected);
    expect(renderedSteps()).toBe(before);
  }
  expect(new Set(remote.renderer.mock.calls.map(([{ nodeId }]) => nodeId)).size).toBe(nodes);
});

it('sends no placeholders of a small file to the thread', async () => {
  const { read, renderer } = siteWith('<{{node.address}}>', {});
  expect(await read('n2')).toContain('<10.0.0.2>');
  expect(renderer).not.toHaveBeenCalled();
});

it('the stamps of alike nodes fill in a large file once, and in the thread', async () => {
  const { files, renderer } = siteWith(`{{node.name}}${FILLER}`, {});
  const before = renderedSteps();
  for (const node of ['n1', 'n2', 'n3']) {
    await files.prepareStamp(node);
    files.stamp(node);
  }
  expect(renderedSteps()).toBe(before);
  expect(new Set(renderer.mock.calls.map(([{ nodeId }]) => nodeId))).toEqual(new Set(['n1']));
});

it.each([
  '{% for n in (1..30000) %}{% assign last = n %}{% endfor %}',
  '{% assign last = (1..30000) | concat: (1..30000) | concat: (1..30000) | last %}',
])('a template that is long only for one node does not hold up the short ones: %s', async (long) => {
  const { read, renderer } = siteWith(
    `{% if variables.hall == "west" %}${long}{% endif %}<{{ node.name }} {{ last | default: 0 }}>`,
  );
  expect(await read('n1')).toContain('<n1 0>');
  expect(await read('n7')).toContain('<n7 30000>');
  expect(renderer.mock.calls.map(([{ line }]) => line !== undefined)).toEqual([true, false, true]);
});
