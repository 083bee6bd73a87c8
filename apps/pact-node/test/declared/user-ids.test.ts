/** An ID decides who owns a file. No change of an account gives files away, or deletes them. */
import { expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { BOB, directory, text, type Layout } from '../paths/disk.ts';
import { ModelNode } from './node.ts';

function user(name: string, fields: object): Declared[] {
  const path = `/etc/pact/users/${name}`;
  return [file(path, JSON.stringify(fields)), { type: 'account', path }];
}

/** The node has useradd and groupadd. usermod and userdel would change the user's files, so they fail. */
function nodeWith(layout: Layout = {}) {
  const node = new ModelNode({ '/etc/shadow': text('bob:hash:1::::::\n'), ...layout });
  const append = (path: string, ...row: (string | undefined)[]): void =>
    node.disk.add({ [path]: text(`${node.disk.read(path) ?? ''}${row.join(':')}\n`) });
  node.respond = (words) => {
    const name = words.at(-1);
    const option = (flag: string) => words[words.indexOf(`--${flag}`) + 1];
    if (words[0] === 'groupadd') append('/etc/group', name, 'x', option('gid'), '');
    else if (words[0] === 'useradd') {
      append('/etc/passwd', name, 'x', ...['uid', 'gid', 'comment', 'home', 'shell'].map(option));
      append('/etc/shadow', name, '*', '1::::::');
    } else if (words[0] === 'usermod' || words[0] === 'userdel') throw new Error('not found');
  };
  const uidOf = (name: string): number =>
    Number(new RegExp(`^${name}:x:(\\d+)`, 'mu').exec(node.disk.read('/etc/passwd') ?? '')?.[1]);
  return { node, uidOf };
}

it('the removal of a user keeps the home directory, and its undo brings back the same account', async () => {
  const { node, uidOf } = nodeWith({ '/home/bob/results': text('mine', BOB) });
  const before = node.disk.snapshot('/home');
  expect([await node.apply(user('bob', { absent: true })), uidOf('bob')]).toEqual(['', NaN]);
  expect([await node.apply([]), uidOf('bob')]).toEqual(['', BOB]);
  expect(node.disk.read('/etc/shadow')).toContain('bob:hash:');
  expect(node.disk.snapshot('/home')).toEqual(before);
});

it('a user of the image keeps the ID, and no new user gets it', async () => {
  const { node, uidOf } = nodeWith({ '/etc/group': text('users:x:100:\n') });
  expect(await node.apply(user('bob', { uid: 2000 }))).toContain('the ID conflicts');
  expect(await node.apply(user('eve', { uid: BOB, group: 'users' }))).toContain('the ID conflicts');
  expect([uidOf('bob'), uidOf('eve')]).toEqual([BOB, NaN]);
});

it("a new user gets neither the ID of another one's home directory nor the ID of a removed user", async () => {
  const { node, uidOf } = nodeWith({ '/home/former': directory(5_000) });
  await node.apply(user('eve', {}));
  expect(uidOf('eve')).toBe(5_001);
  await node.apply([]);
  for (const name of node.disk.list('/home')) node.disk.remove(`/home/${name}`);
  await node.apply(user('joe', {}));
  expect(uidOf('joe')).toBe(5_002);
});

it('a user whose home directory exists gets the ID of its files, which stay as they are', async () => {
  const { node, uidOf } = nodeWith({
    '/home/eve': directory(2_000),
    '/home/eve/results': text('mine', 2_000),
  });
  const before = node.disk.snapshot('/home');
  expect([await node.apply(user('eve', {})), uidOf('eve')]).toEqual(['', 2_000]);
  expect([await node.apply(user('eve', { uid: 3_000 })), uidOf('eve')]).toEqual([expect.any(String), 3_000]);
  await node.apply([]);
  expect(node.disk.snapshot('/home')).toEqual(before);
});
