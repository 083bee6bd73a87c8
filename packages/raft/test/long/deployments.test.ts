import { networkInterfaces } from 'node:os';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { defaultListener } from '../../src/network/listener.ts';
import { certificateOf } from '../../src/network/secret.ts';
import { freeAddress } from '../../../../tests/launcher/ports.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

const SECRET = 'a secret for these tests';
let group: LocalGroup;

beforeEach(() => {
  group = new LocalGroup();
});
afterEach(() => group.end());

it('a group continues at new addresses, reports a new member, and lets it leave', async () => {
  const before = await group.startThree();
  await before[0].map('m').set('k', 'kept');
  await Promise.all(before.map((each) => each.stop()));
  const [one] = await group.startThree();
  expect(await one.map('m').get('k')).toBe('kept');

  const address = await freeAddress();
  const fourth = await group.start(4, { members: { ...group.members, 4: address } });
  await expect.poll(() => fourth.member.node.status().confState.voters).toEqual([1, 2, 3, 4]);
  await one.member.catchUp();
  expect(group.warnings.join()).toContain(`member 4 at ${address} has joined the group`);
  await fourth.leave();
  const notJoined = await group.start(5, { members: { ...group.members, 5: await freeAddress() } });
  await notJoined.leave();
  await one.member.catchUp();
  expect(one.member.node.status().confState.voters).toEqual([1, 2, 3]);
});

it('clients with the secret share locks and maps through any member, and others get nothing', async () => {
  const all = await group.startThree({ secret: [SECRET, 'the secret that comes next'] });
  const large = 'x'.repeat(600_000);
  for (const key of ['1', '2', '3']) await all[0].map('large').set(key, large);
  const clients = await Promise.all([1, 2, 3, 4].map(() => group.connect({ secret: SECRET })));
  const count = (rounds: number) =>
    clients.map(async (client) => {
      const map = client.map<number>('m');
      for (let round = 0; round < rounds; round += 1)
        await client.lock('n').run(async () => map.set('n', ((await map.get('n')) ?? 0) + 1));
    });
  await Promise.all(count(2));
  const leader = all.find(({ member }) => member.node.status().role === 'leader');
  await Promise.all([...count(5), leader?.stop()]);
  expect(await clients[0]?.map('m').get('n')).toBe(28);
  expect(await clients[1]?.map('large').get('3')).toBe(large);

  for (const options of [{}, { secret: 'the secret of a stranger' }]) {
    const stranger = await group.connect(options);
    const read = (): Promise<unknown> =>
      stranger
        .map('m')
        .get('n', { signal: AbortSignal.timeout(400) })
        .catch((error: unknown) => error);
    expect(await read()).toMatchObject({ cause: expect.stringContaining('has not reached a leader') });
    // The advice needs an answer from a member, which may arrive after the first read has ended.
    if (!('secret' in options))
      await expect.poll(read).toMatchObject({ cause: expect.stringContaining('this client needs it too') });
  }
});

it('a burst of writes on a follower passes, and writes above the limit fail at once', async () => {
  const all = await group.startThree({ nodeOptions: {}, maxQueuedBytes: 4_000_000 });
  await all[0].member.catchUp();
  const follower = all.find(({ member }) => member.node.status().role !== 'leader') ?? all[0];
  const map = follower.map<number>('m');
  const results = await Promise.allSettled(Array.from({ length: 7_200 }, (_, n) => map.set(`k${n}`, n)));
  const written = results.filter(({ status }) => status === 'fulfilled').length;
  expect(written).toBeGreaterThan(7_000);
  expect(results.slice(written).map((each) => 'reason' in each && (each.reason.code as string))).toEqual(
    Array.from({ length: 7_200 - written }, () => 'overloaded'),
  );
  expect(results.at(-1)?.status).toBe('rejected');
  expect(map.keys()).toHaveLength(written);
});

it('a member waits for its directory, and warns if it is open to the network', async () => {
  group.members = await freeAddresses(1);
  const former = await group.start(1);
  await former.map('m').set('k', 1);
  await expect(group.start(1)).rejects.toThrow('already uses it');
  const listen = (group.members[1] ?? '').replace('127.0.0.1', '0.0.0.0');
  const next = group.start(1, { waitForDirectoryMs: 60_000, listen });
  await expect.poll(() => group.warnings.join()).toContain('waits until another process has stopped');
  await former.stop();
  expect(await (await next).map('m').get('k')).toBe(1);
  expect(group.warnings.at(-1)).toContain(`listens on ${listen} without protection`);
});

it('a member listens only on its own IP address, or on all of its protocol', async () => {
  for (const { address, family } of Object.values(networkInterfaces()).flatMap((list) => list ?? [])) {
    const own = family === 'IPv6' ? `[${address}]:7001` : `${address}:7001`;
    expect(await defaultListener(own)).toBe(own);
  }
  expect(await defaultListener('[2001:db8::1]:7001')).toBe('[::]:7001');
  expect(await defaultListener('198.51.100.77:7001')).toBe('0.0.0.0:7001');
});

it('a secret is required if the option is named, and gives the same key in every version', async () => {
  group.members = await freeAddresses(1);
  for (const secret of [undefined, '', 'short', []])
    await expect(group.start(1, { secret: secret as string })).rejects.toThrow('at least 16 characters');
  expect((await certificateOf(SECRET)).cert.split('\n').at(-3)).toMatchInlineSnapshot(
    `"/smfTD45Bh8As+wRcMCaly+NmghmD3+/bKSh9C5qlrwUj8GACA=="`,
  );
});
