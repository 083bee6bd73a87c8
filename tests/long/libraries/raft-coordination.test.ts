import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { startCoordination } from '../../../packages/raft/src/index.ts';
import type { Coordination, HeldLock, MapEntry } from '../../../packages/raft/src/index.ts';
import { freeAddress } from '../../launcher/ports.ts';
import { runKills } from '../../../packages/raft/test/kills/run-kills.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-coordination-'));
let shared: Coordination;

beforeAll(async () => {
  const members = { 1: await freeAddress() };
  shared = await startCoordination({ id: 1, directory, members, nodeOptions: { tickIntervalMs: 20 } });
});
afterAll(async () => {
  await shared.stop();
  rmSync(directory, { recursive: true, force: true });
});

it('requests get a lock one after the other, with rising tokens, and a waiting one can be cancelled', async () => {
  const lock = shared.lock('a');
  const first = await lock.acquire();
  const impatient = new AbortController();
  const cancelled = lock.acquire({ signal: impatient.signal });
  const second = lock.acquire();
  impatient.abort(new Error('no longer needed'));
  await expect(cancelled).rejects.toThrow('no longer needed');
  expect(first.isHeld).toBe(true);
  await first.release();
  expect([first.isHeld, first.signal.aborted]).toEqual([false, true]);
  const held = await second;
  const { token, isHeld } = held;
  expect(isHeld).toBe(true);
  expect(token).toBeGreaterThan(first.token);
  await held.release();
});

it('one candidate leads, and the next one after it resigned', async () => {
  const [one, two] = [shared.leader('mail'), shared.leader('mail')];
  const elected = (leader: typeof one): Promise<HeldLock> =>
    new Promise((resolve) => leader.once('elected', resolve));
  const first = elected(one);
  one.campaign();
  const { token } = await first;
  const second = elected(two);
  two.campaign();
  expect([one.isLeader, two.isLeader]).toEqual([true, false]);
  const lost = new Promise<void>((resolve) => one.once('lost', resolve));
  await one.resign();
  await lost;
  expect((await second).token).toBeGreaterThan(token);
  expect([one.isLeader, two.isLeader]).toEqual([false, true]);
});

it('a map compares before it writes, reports each change, and stays within its size', async () => {
  const map = shared.map<string>('settings');
  const changes: MapEntry<string>[] = [];
  const stop = map.watch((entry) => changes.push(entry));
  expect(await map.set('color', 'blue', { ifVersion: 0 })).toBe(true);
  expect(await map.set('color', 'red', { ifVersion: 0 })).toBe(false);
  const { value, version } = await map.entry('color');
  expect(value).toBe('blue');
  expect(await map.set('color', 'green', { ifVersion: version })).toBe(true);
  expect(await map.delete('color')).toBe(true);
  stop();
  expect(changes.map((entry) => entry.value)).toEqual(['blue', 'green', undefined]);

  for (const key of ['1', '2', '3']) await map.set(key, 'x'.repeat(40), { maxBytes: 100 });
  expect(map.keys()).toEqual(['2', '3']);
});

it('the cache of Next.js forgets the pages with a revalidated tag', async () => {
  const cache = shared.nextCacheHandler();
  const page = {
    kind: 'APP_PAGE',
    html: '<p>',
    rscData: Buffer.from('x'),
    headers: { 'x-next-cache-tags': 'news' },
  };
  await cache.set('/news', page);
  await vi.waitFor(async () => expect((await cache.get('/news'))?.value).toEqual(page), 50_000);
  await cache.revalidateTag('other');
  expect(await cache.get('/news')).not.toBeNull();
  await cache.revalidateTag(['news']);
  expect(await cache.get('/news')).toBeNull();
});

it('the cache of Next.js keeps fetched data across builds until its path is revalidated, but no pages', async () => {
  const [former, next] = [
    shared.nextCacheHandler({ buildId: 'a' }),
    shared.nextCacheHandler({ buildId: 'b' }),
  ];
  const context = { softTags: ['_N_T_/price'] };
  await former.set('/price', { kind: 'APP_PAGE', html: 'old' });
  await former.set('request', { kind: 'FETCH', data: 10 });
  await expect.poll(() => next.get('request', context)).toMatchObject({ value: { data: 10 } });
  const value = { kind: 'APP_PAGE', headers: { 'x-next-cache-tags': '_N_T_/price' } };
  const built = () => Promise.resolve({ value, lastModified: 1 });
  expect((await next.get('/price', {}, built))?.value).toBe(value);
  await former.revalidateTag('_N_T_/price');
  expect([await next.get('request', context), await next.get('/price', {}, built)]).toEqual([null, null]);
});

it('the cache of Next.js keeps the time at which a page was not found, so that the page can appear', async () => {
  const [cache, other] = [shared.nextCacheHandler(), shared.nextCacheHandler()];
  const context = { tags: [], cacheControl: { revalidate: 60 } };
  await cache.set('/soon', null, context);
  await expect
    .poll(() => other.get('/soon'))
    .toEqual({ ...context, value: null, lastModified: expect.any(Number) });
  await cache.set('/soon', null);
  expect(await other.get('/soon')).toBeNull();
});

it('no job runs twice and no lock is held twice while processes are killed', async () => {
  const report = await runKills({ runs: 10, kills: 1, jobs: 5 });
  expect(report).toMatchObject({ repeatedRuns: 0, doubleUses: 0 });
  expect(report.runs).toBeGreaterThanOrEqual(10);
}, 300_000);
