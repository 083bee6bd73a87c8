/** What the converter and the import refuse. jinja-oracle.test.ts compares their results with Ansible. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LIQUID } from '../../boot-files/test/site.ts';
import { NewFiles } from '../src/input/new-files.ts';
import { Omissions, wantedBy } from '../src/internal/import.ts';
import { convertFile, readSource, readSourceAt } from '../src/internal/readers.ts';
import { convertJinja } from '../src/jinja/convert.ts';
import { ImportedSite } from './jinja/imported-site.ts';

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'pact-role-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

function converted(jinja: string): string {
  const folder = folderWith({
    outside: 'x',
    'role/templates/a.j2': jinja,
    'role/templates/part.j2': '<{{ i }}>\n',
  });
  symlinkSync(join(folder, 'outside'), join(folder, 'role/templates/link'));
  return convertFile(join(folder, 'role/templates/a.j2')).liquid;
}

const siteWith = (variables: string, omitted = new Omissions()): ImportedSite =>
  new ImportedSite(
    readSource({ name: 'hosts', text: `a: {hosts: {n1: , n2: }, vars: {${variables}}}` }, omitted),
  );

const repeated = (length: number, part: (at: string, next: string) => string): string =>
  Array.from({ length }, (_, at) => part(String(at), String(at + 1))).join('');

test.each([
  ['runs no code', '{{ lookup("pipe", "true") }}'],
  ['attribute of Python', '{{ "".__class__ }}'],
  ['filter random', '{{ 9 | random }}'],
  ['filter unknown', '{{ a | map("unknown") }}'],
  ['regular expression', '{{ a is match("(?=a)") }}'],
  ['is a namespace', '{% set n = namespace() %}{{ n is mapping }}'],
  ['hides a variable a', '{% for i in [1] %}{{ a | default(0) }}{% endfor %}{% set a = 1 %}'],
  ['block undefined', '{% set a %}{{ 1 if b }}{% endset %}'],
  ['escapes HTML', '{{ a | tojson + "<" }}'],
  ['only a name', '{% block a scoped %}{% endblock %}'],
  ['"extends"', '{% extends "part.j2" %}'],
  ['filter random', '{% if 9 | random %}{% endif %}'],
  ['method pop', '{% if a %}{% set _ = a.pop() %}{% endif %}'],
  ['does not end', '{% if a %}'],
  ['outside of the role', '{% include "../../outside" %}'],
  ['outside of the role', '{% include "link" %}'],
  ['uses itself', '{% include "a.j2" %}'],
  ['uses itself', '{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}'],
  ['in place', '{% set a = [] %}{% set b = a %}{{ a.append(1) }}'],
  ['too deeply', `{{ ${'('.repeat(10_000)} }}`],
  ['too deeply', '{% if a %}'.repeat(10_000)],
  [
    'too large',
    `{% macro m0() %}${'x'.repeat(9_999)}{% endmacro %}${repeated(8, (at, next) => `{% macro m${next}() %}${`{{ m${at}() }}`.repeat(9)}{% endmacro %}`)}{{ m8() }}`,
  ],
])('the converter refuses with the line: %s', (reason, jinja) => {
  expect(() => converted(`text\n${jinja}`)).toThrow(new RegExp(`a.j2, line 2: .*${reason}.*: `, 'u'));
});

function namesOfRole(role: string): string {
  const folder = folderWith({
    'checkout/galaxy.yml': 'namespace: "lab" # ours\nname: hpc\n',
    'broken/galaxy.yml': 'name: hpc\n',
    [`${role}/tasks/main.yml`]: '',
    [`${role}/templates/etc/a.j2`]: '{{ role_name }} {{ ansible_role_name }} {{ [ansible_collection_name] }}',
  });
  return siteWith('role_name: other').render(
    convertFile(join(folder, role, 'templates/etc/a.j2')).liquid,
    'n1',
  );
}

test.each([
  ['roles/ntp', 'ntp ntp [None]'],
  ['lab.ntp', 'lab.ntp lab.ntp [None]'],
  ['ansible_collections/lab/hpc/roles/ntp', "ntp lab.hpc.ntp ['lab.hpc']"],
  ['checkout/roles/ntp', "ntp lab.hpc.ntp ['lab.hpc']"],
])('the role in %s has the names %s', (role, names) => {
  expect(namesOfRole(role)).toBe(names);
});

test('a name that does not follow from the folder is refused', () => {
  expect(() => namesOfRole('roles/base/ntp')).toThrow('nested role');
  expect(() => namesOfRole('broken/roles/ntp')).toThrow('no plain namespace');
  expect(() => converted('{{ role_name }}')).toThrow('needs a role');
  expect(() => convertJinja('{{ ansible_collection_name }}')).toThrow('while a playbook runs');
});

test('an included file sees the names around it', () => {
  expect(
    siteWith('a: 1').render(converted('{% for i in [1, 2] %}{% include "part.j2" %}{% endfor %}\n'), 'n1'),
  ).toBe('<1><2>\n');
});

test.each([
  ['{% if missing %}{% endif %}', 'no value for {{variables.missing}}'],
  ['{{ db_password | default("") }}', 'has left out the variable db_password'],
  ['{{ ansible_os_family | default("") }}', 'the fact ansible_os_family is unknown'],
  ['{{ {"9": 1}[9] | default(0) }}', 'has it as a string'],
  ['{{ [443, 80] | union([22]) | join | length }}', 'add | sort'],
  ['{{ day == "2020-01-02" }}', 'can only be printed'],
  ['{{ day.year | default(0) }}', 'attribute of Python'],
  ['{{ {}["items"] is defined }}', 'attribute of Python'],
  ['{{ range(3)[1:] ~ "" }}', 'no numbers for a range'],
  ['{{ namespace | default("") }}', 'Ansible defines namespace itself'],
  ['{{ hostvars.n2.inventory_dir is defined }}', 'Ansible defines inventory_dir itself'],
  ['{{ hostvars.n2.ansible_port | default(22) }}', 'does not keep the variable ansible_port'],
  ['{{ mounts | default([]) }}', 'does not keep the variable mounts'],
  ['{{ hostvars.localhost.a | default(0) }}', 'localhost is not a node'],
  ['{{ missing | mandatory | default(0) }}', 'no value for {{variables.missing}}'],
  ['{{ "a" * 999999999 }}', 'more than 2000000 characters'],
  ['{{ range(999999999) | list }}', 'more than 2000000 characters'],
  [
    '{% set n = namespace(a=1) %}{% for i in range(60) %}{% set n.a = [n.a, n.a] %}{% endfor %}',
    'more than 2000000 characters',
  ],
  ['{{ ("a" * 50) is match("(a+)+b") }}', 'too many steps'],
])('%s gives no file', (jinja, problem) => {
  expect(
    siteWith('db_password: x, day: 2020-01-02, ansible_port: 2222').render(convertJinja(jinja).liquid, 'n1'),
  ).toContain(problem);
});

test('hostvars does not show a private variable, and each node gets its own facts', () => {
  const site = siteWith('a: 1');
  site.declare({ Node: 'n2' }, '/etc/pact/variables/b', 'hidden', { mode: 0o600 });
  expect(site.render(convertJinja('{{ hostvars.n2.b }}').liquid, 'n1')).toContain('only public variables');
  expect([site.render(convertJinja('{{ ansible_hostname }}').liquid, 'n1'), site.text('n2')]).toEqual([
    'n1',
    'n2',
  ]);
});

test.each(['2020-01-02T10:00:00Z', '[.inf]', '{yes: a}', '{1.10: a}', '{~: a}', '{7: a, "8": b}'])(
  'the import lists %s, whose type it cannot store',
  (value) => {
    const omitted = new Omissions();
    expect(
      siteWith(`v: ${value}`, omitted).render(convertJinja('{{ v | default(0) }}').liquid, 'n1'),
    ).toContain('has left out');
    expect(omitted.lists).toEqual([[expect.stringContaining('needs quotes'), ['v']]]);
  },
);

test('no group hides a virtual cluster with the same nodes from @NAME, and names keep their spelling', () => {
  const omitted = new Omissions();
  const source = readSource({ name: 'hosts', text: 'on: {hosts: {010: , 1.10: }}' }, omitted);
  const { assignments, groups } = wantedBy(source, undefined, omitted);
  expect(Object.fromEntries(assignments)).toEqual({ '010': 'on', '1.10': 'on' });
  expect(groups.size).toBe(0);
});

// The outputs are those of ansible-core 2.19. Older versions give only strings from macros, and sort integer keys in JSON as numbers.
test.each([
  ['{% macro m(x) %}{{ x }}{% endmacro %}{{ [m(1), m([1]), m(none), m("")] }}', "[1, [1], None, '']"],
  ['{% set a %}{{ 1 }}{% endset %}{% set b %}1{% endset %}{{ [a, b] }}', "[1, '1']"],
  ['{{ [3, 1] | union([2]) | list | sort }} {{ [1, 2] is subset([3]) }}', '[1, 2, 3] False'],
  ['{{ {9: 2, 10: 1} | to_nice_json }}', '{\n    "10": 1,\n    "9": 2\n}'],
  ['{{ {"a": 2, 9: 3} | to_json(sort_keys=true) }}', '{"9": 3, "a": 2}'],
  ['{{ {1: 1, "1": 2} | to_json }} {{ {10: 1, 9: 2} | tojson }}', '{"1": 2} {"9": 2, "10": 1}'],
  [
    '{% set a = 1 %}{% block x %}{% set a = 2 %}{{ a }}{% block y %}{{ a }}{% endblock y %}{% endblock %}{{ a }}',
    '211',
  ],
  ['{% for i in [1, 2] %}{% block x %}{{ i | default("-") }}{% endblock %}{% endfor %}', '--'],
  [
    '{% if a == 2 %}{{ 9 | random }}{{ lookup("env", "X") }}{% else %}{{ a | default(omit) }}{% endif %}.',
    '1.',
  ],
  [
    '{{ {"k": ["aa bb cc dd", "e:\\nf"]} | to_nice_yaml(indent=2, width=8) }}',
    "k:\n- aa bb cc\n  dd\n- 'e:\n\n  f'\n",
  ],
  [
    '{{ {"k": ["aa", "bb", "cc dd ee"], "m": {"a": 1, "b": 2}} | to_yaml(width=8) }}',
    'k: [aa, bb,\n  cc dd ee]\nm: {a: 1,\n  b: 2}\n',
  ],
])('%s gives %s', (jinja, output) => {
  expect(siteWith('a: 1').render(convertJinja(jinja).liquid, 'n1')).toBe(output);
});

test('the import warns about a set of strings, and leaves out a set of numbers', () => {
  const omitted = new Omissions();
  const text = `a: {hosts: {n1: {names: "{{ ['a'] | union(['b']) }}", ids: "{{ [3] | union([1]) }}"}}}`;
  expect(readSource({ name: 'hosts', text }, omitted).warnings).toEqual([
    expect.stringMatching(/^names: .*random order/u),
  ]);
  expect(omitted.lists).toEqual([['values with a template', ['ids']]]);
});

test.each([
  ['groups.a', "['n1']"],
  ['groups.missing | default(0)', '0'],
  ['hostvars.n1.v', '1'],
  ...[
    'groups.all',
    'groups.b | default([])',
    'groups | list',
    'hostvars | list',
    'hostvars.n2 is defined',
  ].map((each) => [each, 'in the global scope']),
])('outside of the global scope, %s gives %s', (expression, output) => {
  const text = '[a]\nn1 v=1\n[b]\nn2 v=2';
  const site = new ImportedSite(readSource({ name: 'hosts', text }, new Omissions()));
  site.declare({ Node: 'n1' }, '/f', convertJinja(`{{ ${expression} }}`).liquid, LIQUID);
  expect(site.text('n1').slice(-output.length)).toBe(output);
});

test('a variable reads a declared fact through ansible_facts, and no other fact', () => {
  const site = siteWith(
    'ansible_os_family: Debian, a: "{{ ansible_facts.os_family }}", b: "{{ ansible_facts.packages | default(1) }}"',
  );
  expect(site.render(convertJinja('{{ a }}').liquid, 'n1')).toBe('Debian');
  expect(site.render(convertJinja('{{ b }}').liquid, 'n1')).toContain('has left out the variable b');
});

test('an unsupported form in a branch gives a warning, and fails for a node that needs it', () => {
  const { liquid, warnings } = convertJinja('{% if a %}\n{{ a | shuffle | default(0) }}{% endif %}');
  expect(warnings).toEqual([expect.stringMatching(/^line 2: .*gets no file: the filter shuffle/u)]);
  expect(siteWith('a: [1]').render(liquid, 'n1')).toContain('unsupported shuffle');
});

test('the import leaves out a variable with a lookup only if its value needs that lookup', () => {
  const omitted = new Omissions();
  const site = siteWith(
    `a: "{{ q('env', 'X') if false else 'no' }}", b: "{{ q('env', 'X') | default('no') }}"`,
    omitted,
  );
  expect(site.render(convertJinja('{{ a }}').liquid, 'n1')).toBe('no');
  expect(omitted.lists).toEqual([['values with a template', ['b']]]);
});

test.each([
  ['n1.lab.example', 'n1', 'n1.lab.example lab.example', 3],
  ['n1', 'n1', 'left out the variable long', 1],
  ['10.0.0.1', 'left out the variable short', 'left out the variable long', 0],
])('variables get the facts that follow from the name %s', (host, short, long, warnings) => {
  const text = `${host} short="{{ ansible_hostname }}" long="{{ ansible_facts.fqdn }} {{ ansible_domain }}"`;
  const source = readSource({ name: 'hosts', text }, new Omissions());
  for (const [name, output] of Object.entries({ short, long }))
    expect(new ImportedSite(source).render(convertJinja(`{{ ${name} }}`).liquid, host)).toMatch(
      output.startsWith('left') ? output : new RegExp(`^${output}$`, 'u'),
    );
  expect(source.warnings).toHaveLength(warnings);
});

test('comment ignores an argument that Ansible does not know', () => {
  const { liquid } = convertJinja('{{ "a" | comment(format="// {}") }}');
  expect(siteWith('a: 1').render(liquid, 'n1')).toBe('#\n# a\n#');
});

test('the import lists circular, oversized and secret references', () => {
  const omitted = new Omissions();
  const doubling = repeated(40, (at, next) => `v${next}: ["{{ v${at} }}", "{{ v${at} }}"], `);
  siteWith(
    `${doubling} v0: ${'a'.repeat(9_999)}, a: "{{ b }}", b: "{{ a }}", db_password: x, url: "u-{{ db_password | default(1) }}"`,
    omitted,
  );
  expect(new Map(omitted.lists).get('values with a template')).toEqual(
    expect.arrayContaining(['v40', 'a', 'b', 'url']),
  );
});

test('the import keeps strings and groups, and resolves references with the precedence of a role', async () => {
  const folder = folderWith({
    'hosts.yml':
      'compute: {hosts: {k1: {ansible_ssh_host: 10.7.0.2, fixed: host}}, children: {big: {hosts: k3}}}',
    'group_vars/all.yml':
      'root: /apps\nlocking: "FALSE"\nkeycloak_hostname: sso\nsort_key: name\nlong: "a\nb"',
    'role/defaults/main.yml': 'root: /opt\nmodules: "{{ root }}/{{ inventory_hostname }}"',
    'role/vars/main.yml':
      'fixed: role\nseen: "{{ hostvars[inventory_hostname].fixed | default(0) }}{{ hostvars.k3.modules | default(0) }}"',
  });
  const omitted = new Omissions();
  const source = await readSourceAt(
    { stdin: process.stdin, out: console },
    join(folder, 'hosts.yml'),
    omitted,
    { roles: [join(folder, 'role')], publicNames: ['sort_key'] },
  );
  const { liquid } = convertJinja(
    '{{ [modules, hostvars.k3.root, seen, fixed, locking, keycloak_hostname, sort_key, ansible_host, long] | join(",") }}',
  );
  expect(new ImportedSite(source).render(liquid, 'k1')).toBe(
    '/apps/k1,/apps,host0,role,FALSE,sso,name,10.7.0.2,a b',
  );
  for (const jinja of ['{{ hostvars.k3.modules | default(0) }}', '{{ hostvars[inventory_hostname].fixed }}'])
    expect(new ImportedSite(source).render(convertJinja(jinja).liquid, 'k1')).toContain('depends on a role');
  expect(wantedBy(source, undefined, omitted).groups.get('compute')?.nodes).toEqual(['k1', 'k3']);
  expect(omitted.lists).toEqual([]);
});

async function withTwoRoles(files: Readonly<Record<string, string>>) {
  const folder = folderWith({
    hosts: '[g]\nn1\nn2 cache_dir=/own',
    'a/tasks/main.yml': '',
    'b/tasks/main.yml': '',
    ...files,
  });
  const roles = ['a', 'b'].map((name) => join(folder, name));
  const context = { stdin: process.stdin, out: console };
  const source = await readSourceAt(context, join(folder, 'hosts'), new Omissions(), { roles });
  return {
    warnings: source.warnings?.join('\n').replaceAll(`${folder}/`, ''),
    render: (jinja: string, node = 'n1') => new ImportedSite(source).render(convertJinja(jinja).liquid, node),
  };
}

test.each([
  ['defaults', '/own'],
  ['vars', 'left out'],
])('a role never gets the %s of another role by mistake', async (part, withHostValue) => {
  const { render, warnings } = await withTwoRoles({
    [`a/${part}/main.yml`]:
      'cache_dir: /a\nsame: [1]\nlog: "{{ cache_dir | default(0) }}/log"\nmine: "{{ role_name | default(0) }}"\norder: {x: 1, z: 2}',
    [`b/${part}/main.yml`]: 'cache_dir: /b\nsame: [1]\norder: {z: 2, x: 1}',
  });
  expect(warnings).toMatch(/^cache_dir: .*the roles a and b .*\norder: .*$/u);
  for (const name of ['cache_dir', 'log', 'mine', 'order'])
    expect(render(`{{ ${name} | default(0) }}`)).toContain(`left out the variable ${name}`);
  expect(render('{{ same[0] }}')).toBe('1');
  expect(render('{{ cache_dir }}', 'n2')).toContain(withHostValue);
});

test.each([
  [
    { 'a/defaults/main.yml': 'x: 1', 'b/vars/main.yml': 'x: 2' },
    'x: the vars of the role b override the default of a',
  ],
  [
    { 'a/meta/main.yml': 'dependencies: [{role: b, x: 1, when: z, vars: {w: 2}}]' },
    'x, w: the role a passes',
  ],
  [
    { 'a/meta/main.yml': 'dependencies: [b, c]' },
    /^the role a also reads the variables of its dependency c:.*$/u,
  ],
])('the import names a value that depends on the play or on a dependency: %j', async (files, warning) => {
  expect((await withTwoRoles(files)).warnings).toMatch(warning);
});

test('a site can keep a stored template with ignored words, but cannot add one', async () => {
  const files = new NewFiles();
  files.take(['{% for n in nodes | reverse %}{% endfor %}'], { path: '/f', template: true });
  await expect(files.checked({ missingContents: () => Promise.resolve([]) })).resolves.toEqual([]);
  await expect(files.checked({ missingContents: (hashes) => Promise.resolve(hashes) })).rejects.toThrow(
    'with assign',
  );
});
