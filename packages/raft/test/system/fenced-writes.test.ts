import { AsyncResource } from 'node:async_hooks';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Coordination, CoordinationClient, SetOptions } from '../../src/index.ts';
import { linkTo } from '../link.ts';
import { freeAddresses, LocalGroup } from '../local-group.ts';

const REFUSED = { name: 'AbortError', message: expect.stringContaining('is no longer held') as string };
let group: LocalGroup;
let shared: Coordination;

beforeEach(async () => {
  group = new LocalGroup();
  group.members = await freeAddresses(1);
  shared = await group.start(1);
});
afterEach(() => group.end());

/** Ends the session that holds a lock, as the leader does when its time is over. */
async function expire(): Promise<void> {
  for (const session of [...shared.lock('any').group.state.sessions.keys()])
    await shared.member.propose(JSON.stringify({ type: 'end', session }));
}

type Work = (options?: SetOptions) => unknown;
const LEASES: Record<string, (client: CoordinationClient, work: Work) => unknown> = {
  'a lock': (client, work) => client.lock('a').run(() => work()),
  'a leader': (client, work) =>
    client
      .leader('a')
      .once('elected', () => work())
      .campaign(),
  'the timer of a leader': (client, work) =>
    client
      .leader('a')
      .once('elected', () => setImmediate(work))
      .campaign(),
  'a job': (client, work) => client.cron('a', '0 0 1 1 *', () => work()).execute(),
  'a check of isHeld': async (client, work) => (await client.lock('a').acquire()).isHeld && work(),
  'a check of isLeader': async (client, work) => {
    const leader = client.leader('a');
    leader.campaign();
    await once(leader, 'elected');
    return leader.isLeader && work();
  },
  'the option lock': async (client, work) => work({ lock: await client.lock('a').acquire() }),
  'the signal of a lock': async (client, work) => work({ signal: (await client.lock('a').acquire()).signal }),
};

it.each(Object.keys(LEASES))('changes under %s are refused if they arrive after its end', async (name) => {
  const link = await linkTo(group.members[1] ?? '');
  const client = await group.connect({ members: { 1: link.address } });
  let late: Promise<unknown> | undefined;
  const started = LEASES[name]?.(client, (options) => {
    link.cut();
    const map = client.map('m');
    return (late = Promise.allSettled([map.set('k', 1, options), map.delete('k', options)]));
  });
  Promise.resolve(started).catch(() => undefined);
  await expect.poll(() => late !== undefined).toBe(true);
  await expire();
  await shared.map('m').set('k', 10);
  link.heal();
  expect(await late).toMatchObject([{ reason: { name: 'AbortError' } }, { reason: { name: 'AbortError' } }]);
  expect([await shared.map('m').get('k'), await client.map('m').get('k')]).toEqual([10, 10]);
});

it('a check binds no change after a release or an await', async () => {
  const map = shared.map('m');
  const first = await shared.lock('a').acquire();
  expect(first.isHeld).toBe(true);
  expect(await Promise.all([first.release(), map.set('k', 1)])).toEqual([undefined, true]);
  expect((await shared.lock('a').acquire()).isHeld).toBe(true);
  await expire();
  expect(await map.set('k', 2)).toBe(true);
});

it('work under two locks needs both, and lock: null needs none', async () => {
  const [client, map] = [await group.connect(), shared.map('m')];
  const results: unknown[] = [];
  await client
    .lock('outer')
    .run(async () => {
      await expire();
      await client.map('m').get('k');
      results.push(await shared.lock('inner').run(() => map.set('k', 1).catch((error: unknown) => error)));
      results.push(await map.set('note', 1, { lock: null }));
    })
    .catch(() => undefined);
  expect(results).toMatchObject([REFUSED, true]);
});

it('callbacks of a leader write only while its process leads', async () => {
  const leader = shared.leader('a');
  let write = (): unknown => undefined;
  leader.once('elected', () => (write = AsyncResource.bind(() => shared.map('m').set('k', 1)))).campaign();
  await once(leader, 'elected');
  await leader.resign();
  await expect(write()).rejects.toMatchObject(REFUSED);
  leader.campaign();
  await once(leader, 'elected');
  expect(await write()).toBe(true);
});

it('code that continues after its own release or resignation writes without the lock', async () => {
  const [lock, leader, map] = [shared.lock('a'), shared.leader('a'), shared.map('m')];
  const later = await lock.run(() => AsyncResource.bind(() => map.set('later', 1)));
  await later();
  await lock.run((held) => held.release().then(() => map.set('released', 1)));
  leader.on('lost', () => void map.set('lost', 1));
  leader.on('elected', () => void leader.resign().then(() => map.set('resigned', 1))).campaign();
  await expect.poll(() => map.keys()).toEqual(['later', 'released', 'lost', 'resigned']);
});

it('a listener of a map does not get the lost lock of the writer', async () => {
  shared.map('m').watch(() => void shared.map('copy').set('k', 1));
  await shared
    .lock('a')
    .run(() => expire().then(() => shared.map('m').set('k', 1, { lock: null })))
    .catch(() => undefined);
  await expect.poll(() => shared.map('copy').keys()).toEqual(['k']);
});

it('a release and a stop come after the writes that the work did not wait for', async () => {
  const client = await group.connect();
  let writes: Promise<boolean>[] = [];
  let stopped: Promise<void> | undefined;
  await client.lock('a').run(() => {
    writes = Array.from({ length: 5000 }, (_, at) => client.map('m').set('k', at));
    stopped = client.stop({ drainTimeoutMs: 60_000 });
  });
  await Promise.all([...writes, stopped]);
  expect(await shared.map('m').get('k')).toBe(4999);
});

it('the work of a leader cannot write after one of its timers has resigned', async () => {
  const [leader, map] = [shared.leader('a'), shared.map('m')];
  let late: Promise<unknown> | undefined;
  const work = async (): Promise<void> => {
    await new Promise((resolve) => setImmediate(() => resolve(leader.resign())));
    late = Promise.allSettled([map.set('k', 1)]);
  };
  leader.once('elected', () => void work()).campaign();
  await expect.poll(() => late).toMatchObject([{ reason: REFUSED }]);
});

it('a listener of a map that a leader has added writes only while its process leads', async () => {
  const [leader, tasks] = [shared.leader('a'), shared.map('tasks')];
  const writes: Promise<unknown>[] = [];
  const write = (): unknown => shared.map('m').set('k', 1);
  leader.once('elected', () => tasks.watch(() => writes.push(Promise.allSettled([write()])))).campaign();
  await once(leader, 'elected');
  await tasks.set('first', 1);
  await expect.poll(() => writes[0]).toMatchObject([{ value: true }]);
  await leader.resign();
  await tasks.set('second', 1);
  await expect.poll(() => writes[1]).toMatchObject([{ reason: REFUSED }]);
});
