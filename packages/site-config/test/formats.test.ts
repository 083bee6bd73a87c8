/** Configuration files in the formats that people and programs write. */
import type { StateDelta } from '@pact-journal/journal-state';
import { describe, expect, test } from 'vitest';
import { deltaOfDocument } from '../src/input/delta-input.ts';
import { formatOf, parseFormat, type Format } from '../src/input/formats.ts';
import { writeLines } from '../src/output/documents.ts';

function read(format: Format, text: string): StateDelta {
  return deltaOfDocument(parseFormat({ name: 'site', text }, format, 'a state delta'), 'site');
}

const valuesOf = (items: StateDelta['kernel']): Record<string, string | null> =>
  Object.fromEntries(items.map(({ key, value }) => [key, value]));

test('the name tells the format', () => {
  const names = ['a.toml', 'a.yaml', 'a.yml', '/etc/sysctl.d/50.conf', '/etc/fstab', 'a.json', '-'];
  expect(names.map(formatOf)).toEqual(['toml', 'yaml', 'yaml', 'sysctl', 'fstab', 'json', 'json']);
});

test.each<[Format, string]>([
  ['toml', '[kernel]\nvm.swappiness = 10\n"net/ipv4/ip_forward" = "1"\n[packages]\nslurm = "23.10"\n'],
  ['yaml', 'kernel:\n  vm.swappiness: 10\n  net/ipv4/ip_forward: 1\npackages: {slurm: 23.10}\n'],
  ['json', '{"kernel":{"vm.swappiness":10,"net/ipv4/ip_forward":"1"},"packages":{"slurm":"23.10"}}'],
])('%s has a table per kind, and every value stays as it is written', (format, text) => {
  const { kernel, packages } = read(format, text);
  expect(valuesOf(kernel)).toEqual({ 'vm.swappiness': '10', 'net.ipv4.ip_forward': '1' });
  expect(valuesOf(packages)).toEqual({ slurm: '23.10' });
});

test('a kernel parameter can be a pattern, as in sysctl.d', () => {
  expect(valuesOf(read('sysctl', 'net.ipv4.conf.*.rp_filter = 2').kernel)).toEqual({
    'net.ipv4.conf.*.rp_filter': '2',
  });
});

test('mounts and files have attributes', () => {
  const { files, mounts } = read(
    'toml',
    `[mounts."/scratch/"]
     source = "10.0.0.1@o2ib:/s"
     type = "lustre"
     read_only = true
     [files]
     "/etc/motd" = { hash = "sha256:1", mode = "0640", owner = "root:adm" }`,
  );
  const spec = { fs_type: 'lustre', options: '', read_only: true, source: '10.0.0.1@o2ib:/s' };
  expect(mounts).toMatchObject([{ action: 'Add', key: '/scratch', value: spec.source, spec }]);
  expect(files).toMatchObject([
    { key: '/etc/motd', value: 'sha256:1', spec: { mode: 0o640, owner: 'root:adm' } },
  ]);
});

test('sysctl.d and fstab are read as they are on a host', () => {
  const sysctl =
    '# comment\n; comment\n-vm.a = 1\nnet/ipv4/conf/bond0.101/arp_ignore=2\nkernel.core_pattern = |/bin/x %p\n';
  expect(valuesOf(read('sysctl', sysctl).kernel)).toEqual({
    'vm.a': '1',
    'net.ipv4.conf.bond0/101.arp_ignore': '2',
    'kernel.core_pattern': '|/bin/x %p',
  });
  const fstab = 'UUID=1 / ext4 defaults 0 1\nUUID=2 none swap sw 0 0\nnas:/my\\040home /home nfs4 hard\n';
  expect(read('fstab', fstab).mounts.map(({ key, value }) => [key, value])).toEqual([
    ['/', 'UUID=1'],
    ['UUID=2', 'UUID=2'],
    ['/home', 'nas:/my home'],
  ]);
});

test('an exported fstab keeps swap, and the check of a file system', () => {
  const text = 'LABEL=a none swap sw\n/swapfile none swap pri=5\nLABEL=b /local xfs defaults 0 2\n';
  expect(writeLines(read('fstab', text), 'fstab')).toEqual({ text, omitted: [] });
  const labeled = read('toml', '[mounts.fast]\nsource = "/dev/sdb"\ntype = "swap"\n');
  expect(writeLines(labeled, 'fstab').text).toBe('/dev/sdb none swap\n');
});

describe('a mistake is refused with its place', () => {
  test.each<[Format, string, string]>([
    ['toml', '[kernel]\nvm.a = 1.50\n', 'site: kernel vm.a: write the value in quotes'],
    ['toml', '[kernel]\nvm.a = 1\nvm.a = 2\n', 'site, line 3: '],
    ['yaml', 'kernel:\n  vm.a: 1\n  vm.a: 2\n', 'site, line 3: the key "vm.a" is repeated: merge both'],
    ['yaml', 'kernel:\n  vm.a:\u00a01\n', 'site, line 2: has a no-break space'],
    ['toml', '[kernel]\nvm.a =\u00a01\n', 'site, line 2: has a no-break space'],
    ['yaml', 'kernal:\n  vm.a: 1\n', 'site: kernal: '],
    ['sysctl', 'vm.a = 1\nvm.b\n', 'site, line 2: expected key = value'],
    [
      'sysctl',
      'net.ipv4.conf.*.rp_filter = 1\n-net.ipv4.conf.all.rp_filter',
      'site, line 2: "-net.ipv4.conf.all.rp_filter" excludes a parameter from a pattern',
    ],
    ['fstab', 'UUID=1 /\n', 'site, line 1: expected device, mount point and type'],
    [
      'toml',
      '[mounts."/s"]\nfstype = "nfs"\n',
      'site: mounts /s: unknown attribute "fstype": use source, type, options, read_only',
    ],
  ])('%s %j', (format, text, message) => {
    expect(() => read(format, text)).toThrow(message);
  });
});
