import { getEventListeners, once } from 'node:events';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Coordination, HeldLock, JobContext } from '../src/index.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

const group = new LocalGroup();
let shared: Coordination;

beforeAll(async () => {
  group.members = await freeAddresses(1);
  shared = await group.start(1);
});
afterAll(() => group.end());

it('a stop asks locks, leaders and jobs to end, and keeps their locks until they have', async () => {
  const client = await group.connect();
  const signals: AbortSignal[] = [];
  const ends: (() => void)[] = [];
  const work = ({ signal, token }: HeldLock | JobContext) => {
    expect(token).toBeGreaterThan(0);
    signals.push(signal);
    return new Promise<void>((resolve) => ends.push(resolve));
  };
  const run = client.lock('drained').run(work);
  const lead: (lock: HeldLock) => unknown = work;
  client.leader('drained').on('elected', lead).campaign();
  client.cron('drained', '* * * * * *', work);
  await expect.poll(() => signals.length).toBe(3);
  const waiting = client.lock('drained').acquire();
  const successor = shared.leader('drained');
  successor.campaign();

  const reasons: string[] = [];
  let isStopped = false;
  const stopped = client
    .stop({ drainTimeoutMs: 60_000, onWait: (reason) => reasons.push(reason) })
    .then(() => (isStopped = true));
  await expect(waiting).rejects.toMatchObject({ code: 'stopped' });
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true]);
  await expect.poll(() => reasons.join()).toContain('cron "drained"');
  expect([await shared.lock('drained').tryAcquire(), successor.isLeader, isStopped]).toEqual([
    undefined,
    false,
    false,
  ]);

  for (const end of ends) end();
  await Promise.all([run, stopped]);
  await expect.poll(() => successor.isLeader).toBe(true);
  await shared.lock('drained').run(() => undefined);
});

it('a stop waits for a leader that has resigned, and a second stop can shorten the wait', async () => {
  const client = await group.connect();
  const leader = client.leader('resigned');
  const endless: () => unknown = () => new Promise(() => undefined);
  leader.on('elected', endless).campaign();
  await once(leader, 'elected');
  await leader.resign();
  await Promise.all([client.stop({ drainTimeoutMs: 600_000 }), client.stop({ drainTimeoutMs: 0 })]);
  expect(group.warnings.filter((text) => text.includes('gives up leader "resigned"'))).toHaveLength(1);
});

it('a stop gives up work that does not end in time, and that work fails', async () => {
  const client = await group.connect();
  let end: (() => void) | undefined;
  const run = client.lock('slow').run(() => new Promise<void>((resolve) => (end = resolve)));
  await expect.poll(() => end).toBeDefined();
  await client.stop({ drainTimeoutMs: 10 });
  expect(group.warnings.at(-1)).toContain('gives up lock "slow"');
  end?.();
  await expect(run).rejects.toThrow('lock "slow" was lost');
});

it('work that was blocked for longer than its session sees that at once, and fails', async () => {
  const client = await group.connect();
  const run = client.lock('blocked').run(({ signal }) => {
    const later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
    try {
      expect(() => signal.throwIfAborted()).toThrow('was lost');
      expect(signal.aborted).toBe(true);
    } finally {
      later.mockRestore();
    }
  });
  await expect(run).rejects.toMatchObject({ name: 'AbortError' });
});

it('failing listeners are reported, stop no member, and keep no leadership', async () => {
  const map = shared.map<{ name: string }>('users');
  map.watch(({ value }) => (value as { name: string }).name);
  await map.set('a', { name: 'a' });
  expect(await map.delete('a')).toBe(true);
  expect(group.errors.at(-1)?.message).toContain('a listener of map "users" failed');

  const [broken, other] = [shared.leader('mail'), shared.leader('mail')];
  const cause = new Error('no mail server');
  broken.on('elected', () => {
    other.campaign();
    throw cause;
  });
  const elected = once(other, 'elected');
  broken.campaign();
  await elected;
  expect([broken.isLeader, group.errors.at(-1)?.cause]).toEqual([false, cause]);
});

it('calls that have ended leave no listener on their signal, and it still aborts later calls', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const [lock, map] = [shared.lock('listeners'), shared.map<number>('m')];
  await Promise.all([map.set('k', 1, { signal }), map.get('k', { signal }), lock.acquire({ signal })]);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  const waiting = lock.acquire({ signal });
  await map.get('k', { signal });
  controller.abort();
  await expect(waiting).rejects.toBe(signal.reason);
});

it('without a majority, every call ends with its signal and says why it waited', async () => {
  const alone = await group.start(2, { members: await freeAddresses(2) });
  expect(group.warnings.at(-1)).toContain('two voting members');
  const [lock, map] = [alone.lock('x'), alone.map<number>('m')];
  const calls = [
    (signal: AbortSignal) => lock.acquire({ signal }),
    (signal: AbortSignal) => lock.tryAcquire({ signal }),
    (signal: AbortSignal) => lock.run(() => 1, { signal }),
    (signal: AbortSignal) => map.get('k', { signal }),
    (signal: AbortSignal) => map.set('k', 1, { signal }),
    (signal: AbortSignal) => map.delete('k', { signal }),
    (signal: AbortSignal) => alone.member.propose('x', { signal }),
    (signal: AbortSignal) => alone.member.catchUp({ signal }),
  ];
  const timedOut = { name: 'TimeoutError', cause: expect.stringContaining('there is no leader') };
  await Promise.all(
    calls.map((call) => expect(call(AbortSignal.timeout(50))).rejects.toMatchObject(timedOut)),
  );
  await expect.poll(() => group.warnings.at(-1)).toMatch(/there is no leader.*tried member 1 at 127/);
});

it('warns of work that requests its own lock, and lets it queue a request', async () => {
  const warnings = () => group.warnings.filter((text) => text.includes('has requested it again'));
  const { next } = await shared.lock('own').run(async () => {
    const queued = { next: shared.lock('own').run(() => 'done') };
    await shared.lock('other').run(() => expect.poll(warnings).toHaveLength(1));
    return queued;
  });
  expect(await next).toBe('done');
  expect(warnings()).toEqual([expect.stringContaining('"own"')]);
});
