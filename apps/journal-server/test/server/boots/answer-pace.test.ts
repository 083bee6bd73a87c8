/** Tests that a member begins no more answers to waiting nodes than it can send. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { ChangeWaits } from '../../../src/server/boots/change-waits.ts';

const NODES = 5_000;
const realImmediate = setImmediate;

it('a commit reaches all nodes with few answers under way, also if some nodes read nothing', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let stamp = '';
  const view = {
    sequence: 1,
    isOfThisHistory: () => true,
    prepareStamp: () => {},
    stamp: () => stamp,
    confirm: () => {},
  };
  const waits = new ChangeWaits({ view: view as never, refusal: () => undefined, waitsMax: NODES });
  onTestFinished(() => waits.close());
  const begun: (() => void)[] = [];
  for (let at = 0; at < NODES; at += 1) {
    const listeners: (() => void)[] = [];
    const exchange = { header: () => undefined, onceClosed: (each: () => void) => listeners.push(each) };
    const sendBundle = () => void begun.push(() => listeners.forEach((each) => each()));
    await waits.serve(exchange as never, `n${at}`, { sendBundle, getsPings: false });
  }
  const untilBegun = async (count: number, ms: number) => {
    await vi.advanceTimersByTimeAsync(ms);
    while (begun.length < count) await new Promise((resolve) => realImmediate(resolve));
    for (let turns = 0; turns < 20; turns += 1) await new Promise((resolve) => realImmediate(resolve));
    return begun.length;
  };
  stamp = 'new';
  waits.changed();
  expect(await untilBegun(1_024, 0)).toBe(1_024);
  for (const close of begun.slice(0, 500)) close();
  expect(await untilBegun(1_524, 5)).toBe(1_524);
  expect(await untilBegun(1_524, 4_000)).toBe(1_524);
  expect(await untilBegun(2_548, 1_010)).toBe(2_548);
  for (const count of [3_572, 4_596, NODES]) expect(await untilBegun(count, 5_010)).toBe(count);
});
