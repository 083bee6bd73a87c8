import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Coordination } from '../src/index.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

const group = new LocalGroup();
let shared: Coordination;

beforeAll(async () => {
  group.members = await freeAddresses(1);
  shared = await group.start(1);
});
afterAll(() => group.end());

it('a refused tryAcquire leaves nothing behind, so the first one after a release gets the lock', async () => {
  const lock = shared.lock('tried');
  const held = await lock.acquire();
  const refused = lock.tryAcquire();
  await Promise.resolve();
  const [, next] = await Promise.all([held.release(), lock.tryAcquire()]);
  expect([await refused, next?.isHeld]).toEqual([undefined, true]);
  await next?.release();
  expect(lock.group.state.locks.save()).toEqual([]);
});

it('a call that is aborted on its way leaves nothing behind', async () => {
  const lock = shared.lock('aborted');
  await lock.run(() => undefined);
  const call = new AbortController();
  const aborted = lock.acquire({ signal: call.signal });
  await Promise.resolve();
  call.abort();
  await expect(aborted).rejects.toBe(call.signal.reason);
  const next = await lock.tryAcquire();
  expect(next?.isHeld).toBe(true);
  await next?.release();
  expect(lock.group.state.locks.save()).toEqual([]);
});

it('a lock finds a holder although each caller gives up just before its turn', async () => {
  const lock = shared.lock('impatient');
  const held = await lock.acquire();
  const calls = Array.from({ length: 10 }, () => new AbortController());
  const results = Promise.allSettled(calls.map(({ signal }) => lock.run(() => undefined, { signal })));
  await expect.poll(() => lock.group.state.locks.save()).toHaveLength(11);
  calls.shift()?.abort();
  const unsubscribe = lock.group.onChange(({ type }) => type === 'granted' && calls.shift()?.abort());
  await held.release();
  expect((await results).map(({ status }) => status)).toContain('fulfilled');
  unsubscribe();
  await expect.poll(() => lock.group.state.locks.save()).toEqual([]);
});
