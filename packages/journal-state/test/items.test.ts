import { isIP } from 'node:net';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { isAddress } from '../src/items/addresses.ts';
import { validationSteps } from '../src/items/validate.ts';
import {
  aCommit,
  aDelta,
  anIdentity,
  aRollback,
  JournalFixture,
  seq,
  vcluster,
} from '../src/node/testing.ts';
import { toEnd } from '../src/steps.ts';

type Declared = Parameters<typeof aDelta>[0];
const ml = vcluster('ml');

function start(strict = false): { readonly fixture: JournalFixture; readonly warnings: string[] } {
  const warnings: string[] = [];
  const fixture = new JournalFixture({ rules: 'newest', strict, onWarning: (text) => warnings.push(text) });
  return { fixture, warnings };
}

it.each<[Declared, string]>([
  [{ files: { '/etc/issue': 'hello\n' } }, 'storeContent()'],
  [{ files: { '/etc/issue': 'hello' } }, 'storeContent()'],
  [{ files: { issue: { spec: { type: 'absent' } } } }, 'such as /etc/motd'],
  [{ files: { '/etc': { spec: { type: 'directory', purge: true } } } }, 'the system needs'],
  [{ files: { '/etc/a': { value: 'sha256:1', spec: { edit: 'lines', after: '\\A' } } } }, 'use ^'],
  [{ services: { sshd: 'runing' } }, 'expected "enabled"'],
  [{ services: { 'ssh d': 'enabled' } }, 'such as slurmd.service'],
  [{ mounts: { scratch: 'x' } }, 'such as /home'],
  [{ mounts: { '/a': { value: 'x', spec: { fs_type: 'NFS' } } } }, 'such as "nfs"'],
  [{ mounts: { '/a': 'nas:/a' } }, 'needs a type'],
  [{ kernel: { 'vm swappiness': 1 } }, 'such as vm.swappiness'],
  [{ kernel: { 'net.ipv4.ip_forward=1': 1 } }, 'such as vm.swappiness'],
  [{ kernel: { '/proc/sys/vm/swappiness': 1 } }, 'such as vm.swappiness'],
  [{ network: { eth0: 'gw=10.0.0.1' } }, 'write gateway='],
  [{ network: { 'eth 0': 'ip=dhcp' } }, 'such as eth0'],
  [{ packages: { vim: 'latest' } }, '"*" for any'],
])('submit refuses %j, and append warns', (declared, advice) => {
  const { fixture, warnings } = start();
  expect(() => fixture.submit(aCommit(ml, declared))).toThrow(advice);
  expect(fixture.append(aCommit(ml, declared))).toBe(0);
  expect(warnings).toEqual([expect.stringContaining(advice)]);
});

it.each<[Declared, string]>([
  [{ services: { sshd: 'running' } }, 'enabled, disabled or masked'],
  [{ files: { '/etc/a': `sha256:${'0'.repeat(64)}` } }, 'store it first'],
  [{ network: { eth0: '10.0.0.1/24' } }, 'ip=10.0.0.1/24'],
])('%j causes a warning, which fails a strict test', (declared, advice) => {
  const { fixture, warnings } = start();
  fixture.submit(aCommit(ml, declared));
  expect(warnings).toEqual([expect.stringContaining(advice)]);
  expect(() => start(true).fixture.submit(aCommit(ml, declared))).toThrow(advice);
});

it.each([
  ['/etc/pact/users/ada', '{"uid":"x"}', {}, 'uid: expected a number'],
  ['/etc/sysusers.d/a.conf', 'user ada', {}, 'line 1'],
  ['/etc/pact/updates', '', {}, 'updates adopt'],
  ['/etc/pact/variables/password-of-user-ada', 'plain', {}, 'openssl passwd'],
  ['/etc/pact/variables/list', '[', { syntax: 'json' }, 'expected JSON'],
  ['/etc/pact/variables/deep', '['.repeat(300) + ']'.repeat(300), { syntax: 'json' }, '256 levels'],
  ['/etc/pact/variables/long', `[${'1,'.repeat(500_000)}1]`, { syntax: 'json' }, 'split it'],
  ['/etc/motd', '{{node.nme}}', { template: true }, 'did you mean {{node.name}}'],
] as const)('submit reads the content of %s', (path, text, spec, advice) => {
  const { fixture } = start();
  const files = { [path]: { value: fixture.storeContent(text), spec } };
  expect(() => fixture.submit(aCommit(ml, { files }))).toThrow(advice);
});

it.each([
  'credentials=/etc/lab',
  'secretfile=/etc/ceph/key',
  'guest,password=',
  'password_stdin',
  'user=ada',
])('the mount option %s is no password', (options) => {
  const mounts = { '/lab': { value: '//nas/lab', spec: { fs_type: 'cifs', options } } };
  expect(start(true).fixture.submit(aCommit(ml, { mounts }))).toBe(0);
});

it('a host list is not the name of a node', () => {
  expect(() => start().fixture.submit(aCommit({ Node: 'n[1-4]' }))).toThrow('one name per node');
  expect(() => start(true).fixture.assign('n1,n2', 'ml')).toThrow('one name per node');
});

it('an old invalid item can be removed, unset and restored', () => {
  const { fixture, warnings } = start();
  fixture.append(aCommit(ml, { kernel: { 'a b': 1 } }));
  fixture.submit(aCommit(ml, { kernel: { 'a b': null } }));
  fixture.submit(aCommit(ml, { kernel: { 'a b': { action: 'Unset' } } }, { parent: 1 }));
  fixture.submit(aRollback(ml, 0));
  expect(fixture.journal.diff(ml, 2, 3).kernel).toMatchObject([{ key: 'a b', value: '1' }]);
  expect([...fixture.journal.entries({ from_sequence: 3 })]).toEqual([fixture.journal.entry(3)]);
  expect(warnings).toHaveLength(1);
});

it("each node's own value is validated, unless the change is an undo", () => {
  const node_values = [{ kind: 'services', key: 'a.service', values: ['enabled', 'runing'] }] as const;
  const state_delta = aDelta({ services: { a: 'enabled' } });
  const change = {
    groups: [],
    moves: [],
    values: [{ scope: { Nodes: ['n1', 'n2'] }, node_values, state_delta }],
  };
  expect(toEnd(validationSteps({ change })).mistake).toContain('runing');
  expect(toEnd(validationSteps({ change: { ...change, undoes: seq(0) } }))).toEqual({ warnings: [] });
});

it("no message quotes another person's secret", () => {
  const { fixture } = start();
  const entry = aCommit(ml, { files: { '/etc/pact/users/a': fixture.storeContent('{"hidden":1}') } });
  fixture.try({ type: 'StoreContent', author: anIdentity(), data: btoa('{"hidden":1}'), secret: true });
  expect(() => fixture.submit(entry)).toThrow('hidden');
  const author = anIdentity({ principal: 'bob', role: 'pact-ops-ml' });
  expect(() => fixture.submit({ ...entry, author })).toThrow('is secret');
});

it('an encrypted template is accepted with a warning', () => {
  const { fixture, warnings } = start();
  const sealed = { hash: `sha256:${'1'.repeat(64)}`, key_id: '0123456789abcdef' };
  fixture.try({
    type: 'StoreContent',
    author: anIdentity(),
    data: btoa('x'.repeat(40)),
    sealed,
    secret: true,
  });
  fixture.append(aCommit(ml, { files: { '/a': { value: sealed.hash, spec: { template: true } } } }));
  expect(warnings).toEqual([expect.stringContaining('not checked')]);
});

it('by default, a warning is printed once, and the file has no text', async () => {
  // Other test files in this process have used up the warnings of the loaded module.
  await vi.importActual('../src/node/testing.ts?fresh');
  const warn = vi.spyOn(console, 'warn').mockReturnValue();
  const fixture = new JournalFixture();
  for (const scope of [ml, 'Global'] as const) fixture.append(aCommit(scope, { files: { '/a': 'hello' } }));
  expect(warn.mock.calls).toEqual([[expect.stringContaining('files /a: expected the hash')]]);
  warn.mockRestore();
  expect(() => fixture.fileText('n1', '/a')).toThrow('does not have the content');
  expect(fixture.fileText('n1', '/b')).toBeUndefined();
});

it('IP addresses are those that Node accepts', () => {
  const edit = fc.constantFrom('', ':', '::', '0', '.', '%eth0', '%', 'F', 'g', ':1', '1.2.3.4');
  const edited = fc
    .tuple(fc.oneof(fc.ipV4(), fc.ipV6()), fc.nat(45), fc.nat(5), edit)
    .map(([text, at, cut, added]) => text.slice(0, at) + added + text.slice(at + cut));
  const texts = fc.sample(edited, { seed: 1, numRuns: 5_000 });
  expect(texts.filter((text) => isAddress(text) !== (isIP(text) !== 0))).toEqual([]);
});
