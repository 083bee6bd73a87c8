/** Each field has one type in all formats. */
import { DELTA_KINDS, parsePolicy, type StateDelta } from '@pact-journal/journal-state';
import { describe, expect, test } from 'vitest';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';
import { deltaOfDocument } from '../src/input/delta-input.ts';
import { doubtsAbout } from '../src/input/fields/doubts.ts';
import { typedPolicyFields } from '../src/input/fields/policy.ts';
import { checkIsSysctl, parseFormat, type Format } from '../src/input/formats.ts';
import { NewFiles } from '../src/input/new-files.ts';
import { fromPactTables } from '../src/input/pact-tables.ts';

const parse = (format: Format, text: string): unknown =>
  parseFormat({ name: 'site', text }, format, 'a delta');
const read = (format: Format, text: string): StateDelta =>
  deltaOfDocument(new NewFiles().takeFrom(parse(format, text), '-', 'site'), 'site');
const linesOf = (delta: StateDelta): string =>
  DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key, value }) => `${key}: ${String(value)}`)).join('; ');

describe('modes', () => {
  const FORMS = {
    toml: (mode: string) => read('toml', `[files."/a"]\nmode = ${mode} # it's "the" mode`),
    yaml: (mode: string) => read('yaml', `files: {/a: {mode: ${mode}}}`),
    json: (mode: string) => read('json', `{"files":{"/a":{"mode":${mode}}}}`),
    delta: (mode: string) => read('yaml', `files: [{action: Add, key: /a, spec: {mode: ${mode}}}]`),
  };
  type Forms = readonly (keyof typeof FORMS)[];
  const TABLES: Forms = ['toml', 'yaml', 'json'];
  const ALL: Forms = [...TABLES, 'delta'];
  const WITH_OCTAL: Forms = ['toml', 'yaml', 'delta'];

  test.each<[string, number, Forms]>([
    ['755', 0o755, TABLES],
    ['644', 0o644, TABLES],
    ['400', 0o400, TABLES],
    ['500', 0o500, TABLES],
    ['4755', 0o4755, TABLES],
    ['0', 0, ALL],
    ['"420"', 0o420, TABLES],
    ['"644"', 0o644, ALL],
    ['420.0', 0o644, ['json']],
    ['"0o644"', 0o644, ALL],
    ['493', 0o755, ALL],
    ['0o644', 0o644, WITH_OCTAL],
    ['0o777', 0o777, WITH_OCTAL],
    ['0511', 0o511, WITH_OCTAL],
    ['0x1a4', 0o644, ['toml']],
    ['420', 0o644, ['toml', 'json', 'delta']],
    ['511', 0o777, ['delta']],
    ['2770', 0o2770, TABLES],
    ['1755', 0o1755, TABLES],
    ['1528', 0o2770, ALL],
    ['1444', 0o2644, ['toml', 'json', 'delta']],
  ])('%s has the bits %i in %j', (given, mode, forms) => {
    for (const form of forms) expect(FORMS[form](given).files[0]?.spec, form).toMatchObject({ mode });
  });

  test.each<[string, Forms]>([
    ...['"0684"', '"644x"', '"u+x"', '""', '-644', '644.5', 'true', '77777', '[644]'].map(
      (given): [string, Forms] => [given, ALL],
    ),
    ['684', TABLES],
    ['511', TABLES],
    ['417', TABLES],
    ['1444', ['yaml']],
    ['64', TABLES],
    ['420', ['yaml']],
    ...['755', '2770', '1755', '1770', '2711', '2664', '730', '622', '111', '540', '544', '705'].map(
      (given): [string, Forms] => [given, ['delta']],
    ),
    ['"420"', ['delta']],
    ['0o684', WITH_OCTAL],
  ])('%s is refused in %j', (given, forms) => {
    for (const form of forms)
      expect(() => FORMS[form](given), form).toThrow(/^site: files.*mode: .*"\d{4}"/u);
  });
});

test.each<[Format, string, string]>([
  ['yaml', 'kernel: {vm.a: 2, <<: [{vm.a: 1}, {vm.b: 010}]}', 'vm.a: 2; vm.b: 010'],
  ['yaml', 'kernel: {vm.a: {value: 1}, vm: {b: "~"}}', 'vm.a: 1; vm.b: ~'],
  ['yaml', 'kernel: [{action: Remove, key: vm.a, value: null}]', 'vm.a: null'],
  [
    'yaml',
    'network: {ib0: {type: InfiniBand, dns: [10.0.0.2, "::1"]}}',
    'ib0: type=infiniband dns=10.0.0.2,::1',
  ],
  [
    'yaml',
    'network: {eth0: {addresses: [10.0.0.1/24, 10.0.1.1/24, "fd00::1/64"], dhcp4: false, dhcp6: true}}',
    'eth0: ip=10.0.0.1/24 ip=10.0.1.1/24 ip6=fd00::1/64 ip6=dhcp',
  ],
  [
    'yaml',
    'network: {eth0: {routes: [{to: default, via: 10.0.0.9}, {to: 10.9.0.0/16, metric: 5}], dhcp4: no}}',
    'eth0: route=default,10.0.0.9 route=10.9.0.0/16,,5 ip=none',
  ],
  [
    'toml',
    '[network.lan]\nmatch.macaddress = "02:00:00:00:00:01"\nnameservers = { addresses = ["::1"], search = ["a", "b"] }',
    'lan: macaddress=02:00:00:00:00:01 dns=::1 search=a,b',
  ],
  [
    'yaml',
    'network: {bond0: {interfaces: [a, b], parameters: {mode: 802.3ad, primary: a}, activation-mode: off}}',
    'bond0: interfaces=a,b mode=802.3ad primary-port=a activation-mode=off',
  ],
  [
    'toml',
    '[network.eth0]\naddresses = ["10.0.1.[1-3,7]/22"]\ngateway = ""\nroutes = []\ninherit = false',
    'eth0: ip=10.0.1.[1-3,7]/22 gateway= route= inherit=no',
  ],
  ['toml', '[network]\neth0.mtu = 9000\neth0.7.ip = "dhcp"', 'eth0: mtu=9000; eth0.7: ip=dhcp'],
  ['yaml', 'services: {a: {enabled: no}, b: {masked: On}}', 'a.service: disabled; b.service: masked'],
  [
    'yaml',
    'services: {a: True, b: {enabled: yes, state: started}}',
    'a.service: enabled; b.service: enabled',
  ],
  [
    'toml',
    '[services]\na.socket = false\nphp8.2-fpm = "masked"',
    'a.socket: disabled; php8.2-fpm.service: masked',
  ],
  ['toml', '[packages]\nslurm.version = "23.10"\npython3.11 = 1', 'slurm: 23.10; python3.11: 1'],
  [
    'yaml',
    'services: {a: yes, b: no, c: {state: on}}',
    'a.service: enabled; b.service: disabled; c.service: enabled',
  ],
  ['toml', '[kernel]\ndev.a.state = 1\ndev.a.values = 2', 'dev.a.state: 1; dev.a.values: 2'],
  ['toml', 'kernel.vm.a = 1024.0', 'vm.a: 1024'],
  ['json', '{"kernel":{"vm.a":1024.0}}', 'vm.a: 1024'],
  ['json', '{"mounts":{"/a":{"source":"b","read_only":null}}}', '/a: b'],
  ['toml', 'packages.zope.session = "5"', 'zope.session: 5'],
  ['sysctl', '# old Mac\rvm.a = 1\r', 'vm.a: 1'],
  ['fstab', 'nas:/m\\303\\274 /m nfs ro 0 0  # home', '/m: nas:/m\u00fc'],
])('%s %j declares %s', (format, text, lines) => {
  expect(linesOf(read(format, text))).toBe(lines);
});

test.each<[Format, string, string]>([
  ['yaml', 'files: {/a: {content: a, secrte: yes}}', 'did you mean secret?'],
  ['yaml', 'files: {/a: {content: a, secret: ture}}', 'site: files /a: secret: expected true or false'],
  ['yaml', 'files: {/a: {content: a, secret: }}', 'secret: expected true or false'],
  ['toml', '[files."/a"]\nsecret = yes', 'write secret = "VALUE"'],
  ['yaml', 'files: {/a: {hash: a, secret: yes}}', 'only a content can be secret'],
  ['yaml', 'files: {/a: {content: ~}}', 'content: write the text in quotes'],
  ['yaml', 'files: {/a: {content: !vault abc}}', 'line 1: the tag !vault'],
  ['yaml', 'files: {/a: {content: {{node.name}}}}', 'braces in quotes'],
  ['yaml', 'files: {/a: {content: a, owner: "a:b:c"}}', 'owner: expected a user and a group'],
  ['yaml', 'mounts: [{action: Add, key: /a, spec: {read_only: 2}}]', 'mounts[0].spec.read_only: expected'],
  ...['~', '', 'true', '{}', '[1]'].map((value): [Format, string, string] => [
    'yaml',
    `kernel:\n  vm.a: ${value}`,
    'site: kernel vm.a: expected a value such as',
  ]),
  ['fstab', 'nas:/m\\374 /m nfs ro 0 0', 'an octal escape is not UTF-8'],
  ['yaml', 'kernel: {<<: *none}', 'needs an earlier table'],
  ['yaml', 'kernel: &a {vm: *a}', 'inside its own anchor'],
  ['yaml', 'network: {eth0: {addresses: [10.0.0.1]}}', 'eth0: addresses: expected an address such as'],
  ['yaml', 'network: {eth0: {routes: [{via: 10.0.0.1}]}}', 'eth0: routes: to: expected a network'],
  ['yaml', 'network: {eth0: {routes: [{to: "fd00::/8", via: 10.0.0.1}]}}', 'routes: expected a network, a'],
  ['yaml', 'network: {eth0: {match: {driver: igb}}}', 'eth0: match: unknown attribute "driver"'],
  ['yaml', 'network: {eth0: {macaddress: "02:00:00:00:00:01"}}', 'write match.macaddress'],
  ['yaml', 'network: {bond0: {parameters: {mode: lacp}}}', 'bond0: parameters: mode: expected one of'],
  ['yaml', 'network: {eth0: {search: ["a mtu=1"]}}', 'eth0: search: expected domains'],
  ['yaml', 'network: {eth0: {mut: 9000}}', 'eth0: unknown attribute "mut"'],
  ['yaml', 'network: {eth0: {mtu: 9k}}', 'eth0: mtu: expected'],
  ['yaml', 'network: {eth0: {ip: 10.0.0.1}}', 'eth0: ip: expected'],
  ['yaml', 'services: {a: {enabeld: yes}}', 'did you mean enabled?'],
  ['yaml', 'services: {a: {enabled: yes, masked: yes}}', 'exactly one state'],
  ['yaml', 'packages: {a: {state: present}}', 'unknown attribute "state"'],
  ['yaml', 'packages: {a: {ver: "23"}}', 'unknown attribute "ver"'],
  ['toml', 'packages.epel.release = "9"', 'write the whole key in quotes'],
  ['yaml', 'kernel: {vm.a: {valeu: 1}}', 'did you mean value?'],
  ['toml', 'kernel.vm.a.state = "absent"', 'unknown attribute "state"'],
  ['toml', 'kernel.vm.a = 1.5', 'kernel vm.a: write the value in quotes'],
  ['toml', 'packages.a = 23.0', 'packages a: write the value in quotes'],
  ['json', '{"packages":{"a":23.0}}', 'packages a: write the value in quotes'],
  ['sysctl', 'ClusterName=hpc', '"ClusterName" is not a kernel parameter'],
  ['fstab', 'nas:/a /a nfs hard, ro 0 0', 'line 1: options: expected'],
  ['fstab', 'nas:/a home nfs', 'line 1: mount point: expected'],
])('%s %j is refused', (format, text, message) => {
  expect(() => read(format, text)).toThrow(message);
});

test.each(['"', "'", '"""', "'''"])('a TOML string in %s keeps what looks like a number', (quote) => {
  const a = `mode = 0o644 # b = 1.0 ${quote.length === 1 ? '' : `\n${quote.slice(1)}`}`;
  expect(parse('toml', `a = ${quote}${a}${quote}\nmode = 0o600`)).toEqual({ a, mode: '0600' });
});

test('a TOML string of the largest size can consist of escapes', () => {
  expect(parse('toml', `a = """${'\\n'.repeat(2 ** 20)}"""`)).toEqual({ a: '\n'.repeat(2 ** 20) });
});

test('spaces between mount options are not part of them', () => {
  const [mount] = read('yaml', 'mounts: {/a: {source: a, options: "hard, ro"}}').mounts;
  expect(mount?.spec).toMatchObject({ options: 'hard,ro' });
});

test('the tables kernel and sysctl add up', () => {
  const document = fromPactTables(parse('toml', 'kernel.vm.a = 1\nsysctl.vm.b = 2'), expect.fail);
  expect(linesOf(deltaOfDocument(document, 'site'))).toBe('vm.a: 1; vm.b: 2');
});

test("a service in PACT's tables can have other fields next to its state, unless they look misspelled", () => {
  const warnings: string[] = [];
  const readPact = (text: string): string =>
    linesOf(
      deltaOfDocument(
        fromPactTables(parse('toml', text), (each) => warnings.push(each)),
        'site',
      ),
    );
  expect(readPact('[services.a.socket]\nstate = "running"\nrestart = "always"')).toBe('a.socket: running');
  expect(warnings).toEqual(['services a.socket: ignored restart: the journal stores only the state']);
  expect(() => readPact('[services.a]\nstate = "running"\nmaskde = true')).toThrow('did you mean masked?');
});

test.each(['/etc/sysctl.d/50-zfs.conf', '99-sysctl.conf'])('%s can set any kernel parameter', (name) => {
  const text = 'spl.hostid = 1';
  expect(() => checkIsSysctl({ name, text })).not.toThrow();
  expect(() => checkIsSysctl({ name: 'spark.conf', text })).toThrow('pass --format sysctl');
});

test('a policy can have a category of an agent that resembles a kind', () => {
  const fields = { require_ack_categories: ['cpu'] };
  expect(parsePolicy(typedPolicyFields(fields, 'site'), 'ml')).toMatchObject(fields);
});

test.each([
  ['files: [{action: Add, key: /a, previous: null, spec: {mode: 755}}]', 'did you mean "0755"?'],
  ['mounts: {/a: {source: a, options: rw, read_only: yes}}', 'rw overrides read_only'],
  ['files: {/a: {mode: "420"}}', 'did you mean "0644"?'],
  ['kernel: {vm.a: yes}', 'write 1 or 0'],
  ['kernel: {vm.a: "1 # checked"}', 'part of the value'],
])('%s causes a warning', (text, warning) => {
  expect(doubtsAbout(read('yaml', text), 'site')).toEqual([expect.stringContaining(warning)]);
});

describe('an import', () => {
  const imported = (text: string): readonly object[] =>
    readSource({ name: 'hosts', text }, new Omissions())
      .nodes.flatMap(({ settings }) => [...settings.values()])
      .map(({ item }) => item);
  const group = (variables: string): string => `a: {hosts: n1, vars: {${variables}}}`;
  const device = (fields: string): string => `nodes: {n1: {network devices: {eth0: {${fields}}}}}`;

  test.each<[string, object]>([
    [group('ansible_user: &b {vm.a: yes}, sysctl: {<<: *b, vm.b: ~}'), { key: 'vm.a', value: '1' }],
    [group('mounts: [{path: /a, src: a, read_only: yes}]'), { spec: { read_only: true } }],
    [
      group('mounts: [{path: /a, src: a, opts: "hard, ro"}]'),
      { spec: { options: 'hard,ro', read_only: true } },
    ],
    [device('hwaddr: 02-00-00-00-00-0A'), { value: 'macaddress=02:00:00:00:00:0a' }],
    ['[a]\nn1 sysctl="{\\"vm.a\\":\u00a0True, \\"vm.b\\": None}"', { key: 'vm.a', value: '1' }],
    [device('ipaddr: 10.0.0.1, netmask: 22, gateway: ~'), { value: 'ip=10.0.0.1/22' }],
  ])('reads %j', (text, item) => {
    expect(imported(text)).toMatchObject([item]);
  });

  test.each([
    [device('netmask: 255.0.255.0'), 'n1: network devices: eth0: netmask'],
    [device('hwaddr: zz'), 'n1: network devices: eth0: hwaddr'],
    [group('mounts: [{path: /a, src: a, opts: rw, read_only: yes}]'), 'mounts /a: options'],
    [device('mtu: 9k'), 'n1: network devices: eth0: mtu'],
    [group('sysctl: [{name: vm.a, value: 1, state: absnet}]'), 'sysctl vm.a: state'],
    ['a: {hosts: [n1]}', 'a: hosts'],
  ])('refuses %j', (text, field) => {
    expect(() => imported(text)).toThrow(`hosts: ${field}: expected`);
  });
});
