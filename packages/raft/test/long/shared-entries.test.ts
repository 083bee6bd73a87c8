import { expect, it, onTestFinished } from 'vitest';
import type { MapEntry } from '../../src/index.ts';
import { linkTo } from '../link.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

async function start(nodeOptions = {}) {
  const group = new LocalGroup();
  onTestFinished(() => group.end());
  group.members = await freeAddresses(1);
  const shared = await group.start(1, { nodeOptions: { tickIntervalMs: 30, ...nodeOptions } });
  await shared.map('m').transact([{ key: 'taken', value: 0 }]);
  return { group, shared };
}

it('simultaneous writes share an entry, each with its own result and fence', async () => {
  const { group } = await start();
  const client = await group.connect();
  const map = client.map<number>('m');
  const lock = await client.lock('l').acquire();
  const aborted = new AbortController();
  const results = await Promise.allSettled([
    map.set('a', 1),
    map.set('taken', 2, { ifVersion: 0 }),
    map.set('aborted', 3, { signal: aborted.signal }),
    map.set('locked', 4, { lock }),
    map.delete('absent'),
    map.set('b', 5, { ifVersion: 0 }),
    Promise.resolve(aborted.abort()),
  ]);
  expect(results.slice(0, 6).map((each) => ('value' in each ? each.value : 'rejected'))).toEqual([
    ...[true, false, 'rejected'],
    ...[true, true, true],
  ]);
  expect(map.keys()).toEqual(['taken', 'a', 'locked', 'b']);
  expect(map.peek('b').version).toBe(map.peek('a').version);
});

it('a write under a lock that the group has ended is refused, and its neighbours are not', async () => {
  const { shared } = await start();
  const under = [{ lock: 'l', session: 'ended', request: 1 }];
  const sets = [{ key: 'a' }, { key: 'b', under }, { key: 'c' }].map((each) => ({
    ...{ type: 'set', map: 'n', value: 1 },
    ...each,
  }));
  const { result } = await shared.member.propose(JSON.stringify({ type: 'sets', sets }));
  expect([result, shared.map('n').keys()]).toEqual([
    ['done', 'fenced', 'done'],
    ['a', 'c'],
  ]);
});

it('each write of one key has its own version', async () => {
  const map = (await start()).shared.map<number>('m');
  const seen: MapEntry<number>[] = [];
  map.watch((entry) => void seen.push(entry));
  await Promise.all(Array.from({ length: 60 }, (_, n) => map.set(String(n % 3), n)));
  await map.get('');
  expect(seen.map(({ value }) => value)).toEqual([...Array(60).keys()]);
  expect(new Set(seen.map(({ key, version }) => `${key} ${version}`)).size).toBe(60);
  expect(new Set(seen.map(({ version }) => version)).size).toBe(20);
});

it('watch reports a value that a simultaneous write with maxBytes deletes', async () => {
  const map = (await start()).shared.map<number>('n');
  const seen: string[] = [];
  map.watch(({ key, value }) => void seen.push(`${key} ${value}`));
  await Promise.all(['a', 'b', 'c'].map((key) => map.set(key, 1, { maxBytes: 4 })));
  await map.get('');
  expect(seen).toEqual(['a 1', 'b 1', 'c 1', 'a undefined']);
});

it('small writes pass a small limit on the size of a proposal', async () => {
  const map = (await start({ proposalMaxBytes: 1_000 })).shared.map<number>('m');
  const results = await Promise.all(Array.from({ length: 100 }, (_, n) => map.set(String(n), n)));
  expect(results).toEqual(Array(100).fill(true));
});

it('a client that writes without pause gets each result and refusal', async () => {
  const { group, shared } = await start({ proposalMaxBytes: 1_000 });
  const map = (await group.connect()).map<string>('m');
  const seen: unknown[] = [];
  shared.map('m').watch(({ value }) => void seen.push(value));
  for (let n = 0; n < 5; n += 1) {
    expect(await map.set('a', String(n))).toBe(true);
    expect(await map.set('a', 'late', { ifVersion: 0 })).toBe(false);
    await expect(map.set('a', 'x'.repeat(2_000))).rejects.toMatchObject({ code: 'invalidArgument' });
  }
  expect(seen).toEqual([...'01234']);
});

it('a client that writes without pause continues if it cannot reach the leader', async () => {
  const group = new LocalGroup();
  const all = await group.startThree({ nodeOptions: {} });
  await all[0].map('m').get('');
  const { leaderId } = all[0].member.node.status();
  const link = await linkTo(group.members[leaderId] ?? '');
  onTestFinished(() => group.end());
  link.cut();
  const map = (await group.connect({ members: { ...group.members, [leaderId]: link.address } })).map('m');
  for (let n = 0; n < 70; n += 1) await Promise.all([map.set('a', n), map.set('b', n)]);
  const values = () => all.map((each) => each.map('m').peek('b').value);
  await expect.poll(values, { timeout: 60_000 }).toEqual([69, 69, 69]);
});
