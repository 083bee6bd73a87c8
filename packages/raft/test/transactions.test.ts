import { afterAll, beforeAll, expect, expectTypeOf, it } from 'vitest';
import type { JsonShape } from '../src/coordination/state/commands.ts';
import type { Coordination } from '../src/index.ts';
import { linkTo } from './link.ts';
import { LocalGroup } from './local-group.ts';

const group = new LocalGroup();
let one: Coordination;
let two: Coordination;

beforeAll(async () => void ([one, two] = await group.startThree()));
afterAll(() => group.end());

it('a transaction changes all of its keys or none, also before the group has a leader', async () => {
  const [map, other] = [one.map<number>('bank'), two.map<number>('bank')];
  const sums: number[] = [];
  other.watch(() => sums.push(other.keys().reduce((sum, key) => sum + (other.peek(key).value ?? 0), 0)));
  expect(
    await map.transact([
      { key: 'a', value: 7 },
      { key: 'b', value: 3 },
    ]),
  ).toBe(true);
  const move = [
    { key: 'a', value: 10, ifVersion: map.peek('a').version },
    { key: 'b', delete: true },
  ];
  expect(await map.transact([...move, { key: 'c', ifVersion: 1 }])).toBe(false);
  expect((await Promise.all([map.transact(move), other.transact(move)])).sort()).toEqual([false, true]);
  expect([await other.get('a'), other.keys(), sums]).toEqual([10, ['a'], [10, 10, 10, 10]]);
});

it.each([
  [[{ key: 'a' }]],
  [[{ key: 'a', value: undefined }]],
  [[{ key: 'a', value: 1, delete: true }]],
  [[{ key: 'a', value: 1, version: 2 }]],
  [
    [
      { key: 'a', value: 1 },
      { key: 'a', value: 2 },
    ],
  ],
  [{ a: 1 }],
])('refuses the transaction %j', async (changes) => {
  await expect(one.map('m').transact(changes as never)).rejects.toMatchObject({ code: 'invalidArgument' });
});

it('a transaction needs the lock of its work', async () => {
  const lock = await one.lock('l').acquire();
  await two.lock('l').group.propose({ type: 'release', ...lock.request });
  await expect(one.map('m').transact([{ key: 'late', value: 1 }], { lock })).rejects.toThrow(
    'no longer held',
  );
  expect(await one.map('m').get('late')).toBeUndefined();
});

it('an ephemeral key ends with its process, unless a later write has replaced it', async () => {
  const client = await group.connect();
  const [map, ephemeral] = [client.map('workers'), true];
  await Promise.all([
    map.set('gone', 1, { ephemeral }),
    map.set('kept', 1, { ephemeral }),
    map.set('kept', 2),
  ]);
  const late = (await group.connect()).map('workers');
  expect(await late.get('gone')).toBe(1);
  await client.stop();
  expect([await late.get('kept'), late.keys()]).toEqual([2, ['kept']]);
});

it('an ephemeral key ends when its process is cut off', async () => {
  const links = await Promise.all(Object.values(group.members).map((address) => linkTo(address)));
  const client = await group.connect({
    members: Object.fromEntries(links.map(({ address }, at) => [at + 1, address])),
    // The session must survive a pause of this process until the key is set.
    sessionMs: 8_000,
  });
  const seen: unknown[] = [];
  one.map('alive').watch(({ value }) => seen.push(value));
  await client.map('alive').set('k', 1, { ephemeral: true });
  for (const link of links) link.cut();
  await expect.poll(() => seen).toEqual([1, undefined]);
  for (const link of links) link.heal();
});

it('a value above maxBytes deletes nothing, and an interface can be the type of the values', async () => {
  interface User {
    name: string;
    friends?: readonly User[];
  }
  const map = one.map<User>('users');
  expectTypeOf<{ born: Date } extends JsonShape<{ born: Date }> ? true : false>().toEqualTypeOf<false>();
  await map.set('a', { name: 'a' }, { maxBytes: 100 });
  await expect(map.set('b', { name: 'b'.repeat(100) }, { maxBytes: 100 })).rejects.toThrow('maxBytes is 100');
  expect(map.keys()).toEqual(['a']);
});

it.each([true, false])(
  'a stop finishes the changes that wait for their turn; connected: %s',
  async (isConnected) => {
    const client = await group.connect();
    const name = `last ${String(isConnected)}`;
    const map = client.map(name);
    if (isConnected) await map.get('any');
    const [, ...results] = await Promise.all([
      map.set('gone', 1, { ephemeral: true }).catch(() => false),
      map.transact([{ key: 'a', value: 1 }]),
      map.set('b', 2),
      client.stop(),
    ]);
    expect(results).toEqual([true, true, undefined]);
    expect([await one.map(name).get('b'), one.map(name).keys()]).toEqual([2, ['a', 'b']]);
  },
);
