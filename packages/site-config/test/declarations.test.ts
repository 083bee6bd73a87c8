import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';
import { readDelta } from '../src/input/delta-input.ts';
import type { Format } from '../src/input/formats.ts';
import { NewFiles } from '../src/input/new-files.ts';

test.each<[Format, string, string]>([
  ['toml', '[users.a]\nuid = "30x3"', 'users a: uid: expected a number'],
  ['toml', '[users.a]\nshel = "/bin/sh"', 'did you mean shell?'],
  ['toml', '[users.a]\nssh_keys = "ssh-ed25519 AAAA"', 'whole public keys'],
  ['yaml', 'unix_groups:\n  ../a: {}', 'the name of a group'],
  ['toml', '[remove]\nusers = ["../a"]', 'the name of a user'],
  ['toml', '[files]\n"/etc/sysusers.d/a.conf".content = "u carol 30x3"', 'line 1: uid'],
  ['toml', '[files."/a"]\nreplaces = "("\nlines = []', 'Unterminated group'],
  ['toml', '[files."/a"]\nafter = "[[:space:]]"\nlines = []', 'has no [:space:]'],
  ['toml', '[files."/a"]\nrun = "a b"', 'a list of a program'],
  ['toml', '[files."/a"]\nrun = ["a b"]', 'a list of a program'],
  ['toml', '[files."/a"]\ncheck = ["a"]\ncontent = ""', 'files /a: check: must be a command with %s'],
  ['toml', '[files."/a"]\ntimeout = 3601\nrun = ["a"]', 'files /a: timeout'],
  ['toml', '[files."/etc/"]\npurge = true', 'the system needs'],
  ['toml', '[packages]\n"a b" = "*"', 'the name of a package'],
  ['toml', '[remove]\npackages = ["-y"]', 'the name of a package'],
  ['json', '{"kernel": [\n{"action": "Ad", "key": "vm.a"}]}', 'action'],
  ['toml', '[[kernel]]\naction = "Ad"', 'action'],
  ['fstab', '# a\nnas:/a /a NFS', 'found "NFS"'],
  ['yaml', 'mounts:\n  /a: {source: "nas:/a", type: nfs.}', 'found "nfs."'],
])('%s %j is refused with its file, line and cause', async (format, text, cause) => {
  const context = { stdin: Readable.from([text]), out: { warn: () => undefined } };
  const reading = readDelta(context, '-', new NewFiles(), { format });
  await expect(reading).rejects.toThrow(cause);
  await expect(reading).rejects.toThrow(/^standard input: .*\(line 2\)$/u);
});

test('an error in a very large file names the key, but no line', async () => {
  const text = `[users.a]\nuid = "30x3"\n${'# padding\n'.repeat(110_000)}`;
  const context = { stdin: Readable.from([text]), out: { warn: () => undefined } };
  const reading = readDelta(context, '-', new NewFiles(), { format: 'toml' });
  await expect(reading).rejects.toThrow('users a: uid: expected a number');
  await expect(reading).rejects.not.toThrow('(line');
});

test('an import keeps the variables that are neither secret nor unresolved', () => {
  const text = `[a]
n1 sockets=2 ansible_host=10.0.0.1 ansible_user=root rack="{{ other }}"
[a:vars]
sockets=1
rack=7
users=[{'uid': 5, 'admin': False, 'room': '010'}]
admins=[{'name': 'a', 'password': 'b'}]
munge_key=abc
bindpw=abc
root=$6$salt$hash
proxy=http://a:b@proxy.example/`;
  const omitted = new Omissions();
  const [node] = readSource({ name: 'hosts', text }, omitted).nodes;
  const values = Array.from(node?.settings.values() ?? [], ({ item }) => [
    item.key.split('/').at(-1),
    item.value,
  ]);
  expect(Object.fromEntries(values)).toEqual({
    sockets: '2',
    ansible_host: '10.0.0.1',
    users: '[{"uid":5,"admin":false,"room":"010"}]',
    ansible_value_types: expect.stringContaining('"bindpw":"omitted"') as unknown,
  });
  expect(omitted.lists.map(([, names]) => names.join())).toEqual([
    'admins,munge_key,bindpw,root,proxy',
    'rack',
    'ansible_user',
  ]);
});
