/** Tests that a member begins no more answers to waiting nodes than it can send. */
import { expect, it, onTestFinished } from 'vitest';
import { ChangeWaits } from '../../src/contacts/change-waits.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const NODES = 5_000;

it('a commit reaches all nodes with few answers under way, also if some nodes read nothing', async () => {
  const timers = new SimulatedTimers();
  let stamp = '';
  const view = {
    sequence: 1,
    isOfThisHistory: () => true,
    prepareStamp: () => {},
    stamp: () => stamp,
    confirm: () => {},
  };
  const waits = new ChangeWaits({
    view: view as never,
    refusal: () => undefined,
    timers,
    onNews: () => {},
    waitsMax: NODES,
  });
  onTestFinished(() => waits.close());
  const begun: (() => void)[] = [];
  for (let at = 0; at < NODES; at += 1) {
    const listeners: (() => void)[] = [];
    const exchange = { header: () => undefined, onceClosed: (each: () => void) => listeners.push(each) };
    const sendBundle = () => void begun.push(() => listeners.forEach((each) => each()));
    await waits.serve(exchange as never, `n${at}`, { sendBundle, getsPings: false });
  }
  const begunAfter = async (ms: number) => {
    await timers.advance(ms);
    return begun.length;
  };
  stamp = 'new';
  waits.changed();
  expect(await begunAfter(0)).toBe(1_024);
  for (const close of begun.slice(0, 500)) close();
  expect(await begunAfter(5)).toBe(1_524);
  expect(await begunAfter(4_000)).toBe(1_524);
  expect(await begunAfter(1_010)).toBe(2_548);
  for (const count of [3_572, 4_596, NODES]) expect(await begunAfter(5_010)).toBe(count);
});
