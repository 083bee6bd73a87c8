import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { withClock } from '../../../tests/support/clock.ts';
import { FairQueue } from '../src/index.ts';
import { busy } from './support/busy.ts';

describe('FairQueue', () => {
  it('runs little work at once', () => {
    // On a busy machine, even this work can use up a turn.
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    const done: number[] = [];
    const queue = new FairQueue();
    for (const n of [1, 2, 3]) queue.run(0, () => void done.push(n));
    expect(done).toEqual([1, 2, 3]);
  });

  it('divides much work between turns of the event loop, and keeps its order', async () => {
    const order: string[] = [];
    const queue = new FairQueue();
    for (let n = 1; n <= 6; n += 1) {
      queue.run(0, () => {
        busy(3);
        order.push(String(n));
      });
    }
    expect(order[0]).toBe('1');
    expect(order.length).toBeLessThan(3);
    for (let turn = 0; order.filter((item) => item !== 'turn').length < 6; turn += 1) {
      await new Promise(setImmediate);
      order.push('turn');
      expect(turn).toBeLessThan(10);
    }
    expect(order.filter((item) => item !== 'turn')).toEqual(['1', '2', '3', '4', '5', '6']);
    expect(order.indexOf('6'), 'turns of others between').toBeGreaterThan(5);
  });

  it('does not delay callers with little work because of callers with much', async () => {
    const order: string[] = [];
    const queue = new FairQueue({ sliceMs: Infinity, maxPerTurn: 2 });
    for (const name of ['much', 'much', 'much', 'much', 'much', 'much', 'little', 'less'])
      queue.run(name, () => void order.push(name));
    expect(order).toEqual(['much', 'much']);
    await new Promise(setImmediate);
    expect(order.slice(2)).toEqual(['much', 'little']);
    await new Promise(setImmediate);
    expect(order.slice(4)).toEqual(['less', 'much']);
    await expect.poll(() => order.length).toBe(8);
  });
});

describe('FairQueue with asynchronous work', () => {
  it('limits the running work per caller, in order, without delaying others', async () => {
    const queue = new FairQueue({ sliceMs: Infinity, maxUnderWayPerCaller: 2 });
    const begun: string[] = [];
    const ends = new Map<string, () => void>();
    const call = (name: string): void =>
      queue.run(name.charAt(0), () => {
        begun.push(name);
        return new Promise((resolve) => ends.set(name, resolve));
      });
    for (const name of ['a1', 'a2', 'a3', 'a4', 'b1']) call(name);
    expect(begun).toEqual(['a1', 'a2', 'b1']);
    ends.get('a2')?.();
    await expect.poll(() => begun).toEqual(['a1', 'a2', 'b1', 'a3']);
    ends.get('a1')?.();
    ends.get('a3')?.();
    await expect.poll(() => begun).toEqual(['a1', 'a2', 'b1', 'a3', 'a4']);
  });

  it(
    'pauses a caller after expensive work, but not the others',
    withClock(async (clock) => {
      const queue = new FairQueue({ restsAfterLongWork: true });
      const begun: string[] = [];
      const call = (name: string, tookMs = 0): void =>
        queue.run(name.charAt(0), () => {
          begun.push(name);
          vi.advanceTimersByTime(tookMs);
          return Promise.resolve();
        });
      for (const name of ['a1', 'a2', 'a3']) call(name, 60);
      call('b1');
      await clock.advance(9 * 60 - 1);
      expect(begun).toEqual(['a1', 'b1']);
      await clock.advance(1);
      expect(begun).toEqual(['a1', 'b1', 'a2']);
      await clock.advance(9 * 60 - 1);
      expect(begun).not.toContain('a3');
      await clock.advance(1);
      expect(begun).toEqual(['a1', 'b1', 'a2', 'a3']);
    }),
  );

  it('limits the running work of all callers together', async () => {
    const queue = new FairQueue({ maxUnderWay: 3, maxUnderWayPerCaller: 2 });
    const begun: string[] = [];
    const ends: (() => void)[] = [];
    for (const caller of ['a', 'a', 'a', 'b', 'b', 'b'])
      queue.run(caller, () => {
        begun.push(caller);
        return new Promise((resolve) => ends.push(resolve));
      });
    await expect.poll(() => begun).toEqual(['a', 'a', 'b']);
    for (const end of ends.splice(0)) end();
    await expect.poll(() => begun.length).toBe(6);
  });
});
