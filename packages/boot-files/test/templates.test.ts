import { gunzipSync } from 'node:zlib';
import { aCommit, aDelta, node, vcluster } from '@pact-journal/journal-state/testing';
import { beforeEach, expect, it } from 'vitest';
import { BootFiles } from '../src/index.ts';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import {
  ArchiveCheck,
  ignoredWordSteps,
  problemOfContent,
  syntaxOf,
  templatesOf,
} from '../src/internal/translation.ts';
import { LIQUID, Site } from './site.ts';

const HOSTS = '{% for n in nodes %}{{ n.address }} {{ n.name }}\n{% endfor %}';
const VARIABLES = '/etc/pact/variables';

let site: Site;

beforeEach(() => {
  site = new Site();
  for (const [name, cluster, host] of [
    ['n10', 'a', 10],
    ['n2', 'a', 2],
    ['n1', 'a', 1],
    ['x1', 'b', 99],
  ] as const) {
    site.assign(name, cluster);
    site.append(aCommit(node(name), { network: { eth0: `ip=10.0.0.${String(host)}/24 mtu=9000` } }));
  }
  site.change({ groups: [{ name: 'gpu', nodes: ['n1', 'n2', 'x1'] }] });
  site.declare(vcluster('a'), `${VARIABLES}/rack`, 'r1\n');
  site.declare(node('n10'), `${VARIABLES}/rack`, 'r2\n');
  site.declare('Global', `${VARIABLES}/smt`, 'false\n');
  site.declare('Global', `${VARIABLES}/ntp`, '{"servers":["a","b"]}\n', { syntax: 'json' });
});

function rendered(template: string, name = 'n1'): string {
  site.declare('Global', '/f', template, LIQUID);
  return site.text(name);
}

it.each([
  [HOSTS, '10.0.0.1 n1\n10.0.0.2 n2\n10.0.0.10 n10\n10.0.0.99 x1\n'],
  ['{{node.name}} {{ node.address }} {{vcluster.name}} {{variables.rack}}', 'n1 10.0.0.1 a r1'],
  ['{% assign i = node.interfaces.eth0 %}{{ i.ip }}/{{ i.prefix }} {{ i.mtu }}', '10.0.0.1/24 9000'],
  [
    '{{ nodes | hostlist }} {{ groups.gpu | hostlist }} {{ node.groups | join }}',
    'n[1-2,10],x1 n[1-2],x1 gpu',
  ],
  ['{{ nodes | where: "variables.rack", "r1" | map: "name" | hostlist }}', 'n[1-2]'],
  [
    '{% assign racks = nodes | where: "vcluster", "a" | group_by: "variables.rack" %}{% for r in racks %}{{ r.name }}={{ r.items | hostlist }} {% endfor %}',
    'r1=n[1-2] r2=n10 ',
  ],
  ['{{ variables.ntp.servers | join: "," }} {% if variables.smt %}on{% else %}off{% endif %}', 'a,b off'],
  ['{{ variables.no | default: 4 }}{% if variables.no.more or groups.no %}x{% endif %}', '4'],
  ['{% for v in variables %}{{ v[0] }} {% endfor %}', 'ntp rack smt '],
  ['{% raw %}{{ a }}{% endraw %}{% capture c %}{{ 1 | plus: 1 }}{% endcapture %}{{ c }}', '{{ a }}2'],
  ['a\n{{ variables.no }}', 'line 2: the node has no value for {{variables.no}}'],
  [
    '{% for n in nodes %}{{ n.variables.rack }}{% endfor %}',
    'line 1: x1 has no value for {{n.variables.rack}}',
  ],
  ['{% for n in groups.no %}{% endfor %}', 'line 1: the node has no value for {{groups.no}}'],
  ['{% assign a = variables.no %}{{ a }}', 'line 1: a value is missing: use default, compact or a condition'],
  [
    '{{ nodes | map: "variables.rack" | join }}',
    'line 1: a value is missing: use default, compact or a condition',
  ],
  ['{{ nodes }}', 'line 1: a list or a table is not text: use join, hostlist, json or a loop'],
  ['{{ nodes.first.constructor }}', 'line 1: the node has no value for {{nodes.first.constructor}}'],
])('renders %j', (template, text) => {
  expect(rendered(template)).toBe(text);
});

it.each([
  ['a\n{{node.nam}}', 'line 2: {{node.nam}} is not a known name; did you mean {{node.name}}?'],
  ['{% for n in nodess %}{% endfor %}', 'line 1: {{nodess}} is not a known name; did you mean {{nodes}}?'],
  ['{% if node.name %}', 'line 1: tag {% if node.name %} not closed'],
  ...['include', 'render', 'layout'].map((tag) => [
    `{% ${tag} "package.json" %}`,
    `line 1: tag "${tag}" not found`,
  ]),
  ...['date', 'date_to_string', 'sample'].map((name) => [
    `{{ "now" | ${name} }}`,
    `line 1: undefined filter: ${name}`,
  ]),
])('refuses %j for every node', (template, problem) => {
  expect(problemOfContent(Buffer.from(template), LIQUID)).toBe(problem);
});

it.each([
  ['{% for n in nodes | reverse %}{% endfor %}', '| reverse'],
  ['{% for n in nodes if n.name %}{% endfor %}', 'if n.name'],
  ['{% for n in nodes limt: 1 %}{% endfor %}', 'limt: 1'],
  ['{{ node.name "b" }}', '"b"'],
  ['{{ node.name, 1 }}', ', 1'],
  ['{{ nodes[0:1].name }}', ':1].name'],
  ['{{ "a" | upcase: 1 }}', '1'],
  ['{{ 0 | default: 1, true }}', 'true'],
  ['{{ nodes | where: "name == 1" | size }}', '"name == 1" | size'],
  ['{% capture a | upcase %}{% endcapture %}', '| upcase'],
  ['{% for n in nodes %}{% break if n %}{% endfor %}', 'if n'],
  ['{% case 1 %}{% when 1 and 2 %}{% endcase %}', 'and 2'],
  ['{% case 1 %}lost{% when 1 %}{% endcase %}', 'lost'],
  ['{% unless 1 %}{% else if 2 %}{% endunless %}', 'if 2'],
  ['{% unless 1 %}{% else %}{% else %}{% endunless %}', '{% else %}'],
])('names the ignored words of %j, but still renders it once stored', (template, words) => {
  expect(toEnd(ignoredWordSteps(Buffer.from(`\n${template}`)))).toContain(
    `line 2: Liquid would ignore "${words}"`,
  );
  expect(rendered(template)).not.toMatch(/^line/u);
});

it.each([
  '{% for n in (1..nodes.size) reversed, limit: 2 offset: continue -%}{% else %}{%- endfor %}',
  '{% if not variables["a b"][0].c-d and 1.5 >= -2 %}{% elsif ["nodes"] contains "|" %}{% endif %}',
  '{% case 1 %} {% # a, b %}{% when 1, 2 or "3" %}{% else %}{% endcase %}',
  '{% comment %}{{ a b }}{% endcomment %}{% raw %}{{ a b }}{% endraw %}',
  `{% assign a = nodes | where_exp: "n", "n.name != 'a'" | default: 1, allow_false: true %}`,
])('finds no ignored words in %j', (template) => {
  expect(toEnd(ignoredWordSteps(Buffer.from(template)))).toBeUndefined();
});

it.each([
  ['{{ ntp_server }}', '{{variables.ntp_server}}'],
  ['{{ variables.a | default(1) }}', '| filter: argument'],
  ['{% if variables.a is defined %}{% endif %}', '!= nil'],
  ['{% set a = 1 %}', 'assign'],
])('points from %j to the converter', (template, form) => {
  const problem = problemOfContent(Buffer.from(template), LIQUID);
  expect(problem).toContain(form);
  expect(problem).toContain('pact-journal convert');
});

it.each([
  ['{% for a in (1..2000) %}{% for b in (1..2000) %}{% endfor %}{% endfor %}', 'more than 1000000 steps'],
  ['{% for a in (1..999999999) %}{% endfor %}', 'more than 1000000 elements'],
  [`{% for a in (1..20000) %}${'x'.repeat(1000)}{% endfor %}`, 'larger than 16777216 bytes'],
  [
    '{% assign s = "x" %}{% for a in (1..40) %}{% capture s %}{{s}}{{s}}{% endcapture %}{% endfor %}',
    'larger than',
  ],
  ['{% assign l = "x" | split: "" %}{% for a in (1..60) %}{% assign l = l | push: l %}{% endfor %}', 'steps'],
])('stops at a limit: %#', (template, problem) => {
  expect(rendered(template)).toContain(problem);
});

it('keeps the meaning of a template without a syntax', () => {
  const text = '{% if a %}{{node.name}}{% endif %}';
  site.declare('Global', '/f', text, { template: true });
  expect(site.text('n1')).toBe('{% if a %}n1{% endif %}');
  const syntaxes = [text, 'printf {%s} {{node.name}}', '{{ node.name | upcase }}'].map((each) =>
    syntaxOf(Buffer.from(each)),
  );
  expect(syntaxes).toEqual(['liquid', undefined, 'liquid']);
});

it('takes the address of the primary interface', () => {
  site.append(aCommit(node('n1'), { network: { ib0: 'ip=10.1.0.1/16 primary=yes' } }));
  expect(rendered('{{ node.address }} {{ nodes[0].address }}')).toBe('10.1.0.1 10.1.0.1');
});

it('shows other virtual clusters only to a global template', () => {
  const template = '{{ nodes | hostlist }} {{ groups.gpu | hostlist }}';
  site.declare('Global', '/f', template, LIQUID);
  site.declare(vcluster('a'), '/f', template, LIQUID);
  site.declare(node('x1'), '/own', template, LIQUID);
  const state_delta = aDelta({ files: { '/group': { value: site.store(template), spec: LIQUID } } });
  site.change({ values: [{ scope: { Group: 'gpu' }, state_delta }] });
  expect([site.text('x1'), site.text('n1'), site.text('x1', '/own')]).toEqual([
    'n[1-2,10],x1 n[1-2],x1',
    'n[1-2,10] n[1-2]',
    'x1 x1',
  ]);
  expect([site.text('n1', '/group'), site.text('x1', '/group')]).toEqual(['n[1-2,10] n[1-2]', 'x1 x1']);
});

it('shows a secret variable only to a secret template on the same node', () => {
  site.store('k3y', true);
  site.declare(node('n1'), `${VARIABLES}/key`, 'k3y');
  site.declare(node('n1'), `${VARIABLES}/private`, 'p', { mode: 0o600 });
  const template = '{{ variables.key | default: "none" }} {{ nodes[0].variables | json }}';
  expect(rendered(template)).toBe('line 1: the variable key is secret: mark this template as secret too');
  site.store(template, true);
  const others = '{"ntp":{"servers":["a","b"]},"rack":"r1","smt":false}';
  expect([site.text('n1'), site.text('n2')]).toEqual([`k3y ${others}`, `none ${others}`]);
});

it('renders once for all nodes with the same values, and again after a change', () => {
  site.declare('Global', '/f', '{{ variables.rack | default: vcluster.name }} {{ nodes.size }}', LIQUID);
  const item = site.journal.effectiveItem('Global', 'files', '/f') ?? { value: null };
  const result = (name: string): unknown => templatesOf(site.journal).file(name, '/f', item);
  expect(result('n2')).toBe(result('n1'));
  expect(['n1', 'n10', 'x1', 'n2'].map((name) => site.text(name))).toEqual(['r1 4', 'r2 4', 'b 4', 'r1 4']);
  site.assign('n3', 'a');
  expect(site.text('n1')).toBe('r1 5');
});

it('shares a large output between archives, whose tags follow other nodes', async () => {
  site.declare('Global', '/etc/hosts', `${'#'.repeat(20_000)}\n${HOSTS}`, LIQUID);
  const files = new BootFiles({ view: () => site.journal });
  const [one, two] = await Promise.all(['n1', 'n2'].map((name) => files.archive(name).read('tar')));
  expect(one?.[1]).toBe(two?.[1]);
  const before = files.archive('n1').tag;
  site.append(aCommit(node('x1'), { network: { eth0: 'ip=10.0.0.77/24' } }));
  const archive = files.archive('n1');
  expect(archive.tag).not.toBe(before);
  const tar = Buffer.concat(await archive.read('tar'));
  expect(tar.includes('10.0.0.77 x1\n')).toBe(true);
  expect(gunzipSync(Buffer.concat(await archive.read('tar.gz'))).equals(tar)).toBe(true);
});

it('names a template that a node would not get', () => {
  site.declare('Global', '/f', '{{ variables.rack }}', LIQUID);
  const check = new ArchiveCheck(site.journal);
  expect([check.ofNode('n1'), check.ofNode('x1')]).toEqual([
    [],
    [{ kind: 'files', key: '/f', reason: 'line 1: the node has no value for {{variables.rack}}' }],
  ]);
});

it('lets other work run between the nodes that have waited for the same template', async () => {
  site.declare('Global', '/f', '{% for a in (1..100000) %}{% endfor %}{{ nodes | hostlist }}', LIQUID);
  const files = new BootFiles({ view: () => site.journal });
  const events: string[] = [];
  const boot = async (name: string): Promise<void> => {
    await files.prepare(name);
    events.push(name);
    await new Promise((resolve) => setImmediate(resolve));
    events.push('other work');
  };
  await Promise.all(['n1', 'n2', 'n10', 'x1'].map(boot));
  expect(events.indexOf('other work')).toBeLessThan(3);
});

it('lets other work run while it prepares a long template, and starts again after a commit', async () => {
  site.declare('Global', '/f', '{% for a in (1..100000) %}{% endfor %}{{ nodes | hostlist }}', LIQUID);
  const files = new BootFiles({ view: () => site.journal });
  const prepared = Promise.all(['n1', 'n2'].map((name) => files.prepare(name)));
  site.assign('n3', 'a');
  await prepared;
  const item = site.journal.effectiveItem('Global', 'files', '/f') ?? { value: null };
  const steps = templatesOf(site.journal).stepsOf(item);
  expect(Math.floor(steps / 100_000), 'renderings').toBe(1);
  expect(site.text('x1')).toBe('n[1-3,10],x1');
  expect(templatesOf(site.journal).stepsOf(item)).toBe(steps);
});
