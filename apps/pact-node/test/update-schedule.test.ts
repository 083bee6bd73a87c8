/** When nodes ask the mirror for updates. @isolated */
import { writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { UpdateSchedule } from '../src/follow/update-schedule.ts';
import { bundleOf } from './engine/changes.ts';
import { modelHost } from './model-host.ts';

const DAY = 86_400;

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

const advance = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1_000);

function fleet(peers: number, { isKnown = true, interval = DAY } = {}) {
  const base = modelHost({ 'var/lib/dpkg/lock': '' });
  const uptime = () => Date.now() / 1_000;
  const sleep = (seconds: number) => new Promise<void>((resolve) => setTimeout(resolve, seconds * 1_000));
  const [host, bundle] = [{ ...base, clock: { ...base.clock, uptime, sleep } }, bundleOf(1)];
  const looks: number[] = [];
  const look = () => Promise.resolve(looks.push(uptime()) > 0 && isKnown);
  const nodes = Array.from({ length: peers }, () => new UpdateSchedule(host, look));
  const run = () => {
    for (const node of nodes)
      node.notice({ ...bundle, header: { ...bundle.header, peers } }, { differences: [] }, interval);
  };
  run();
  return { looks, run, root: host.root };
}

it('nodes that boot together spread their requests, and repeat them within a day', async () => {
  const { looks } = fleet(500);
  await advance(1_000);
  expect(looks).toHaveLength(500);
  const perSecond = looks.map((at) => looks.filter((other) => Math.floor(other) === Math.floor(at)).length);
  expect(Math.max(...perSecond)).toBeLessThan(50);
  await advance(DAY);
  expect(looks).toHaveLength(1_000);
});

it('a changed package causes a look, and another run does not', async () => {
  const { looks, run, root } = fleet(1);
  await advance(1_000);
  run();
  await advance(1_000);
  expect(looks).toHaveLength(1);
  writeFileSync(`${root}/var/lib/dpkg/status`, 'changed');
  run();
  await advance(1);
  expect(looks).toHaveLength(2);
});

it('an unreachable mirror is retried with a backoff, and the interval 0 turns the looks off', async () => {
  const [failing, off] = [fleet(1, { isKnown: false }), fleet(1, { interval: 0 })];
  await advance(DAY);
  expect(failing.looks.length).toBeGreaterThan(4);
  expect(failing.looks.length).toBeLessThan(10);
  expect(off.looks).toEqual([]);
});
