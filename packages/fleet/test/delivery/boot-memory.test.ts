import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import { expect, it } from 'vitest';
import { BootMemory } from '../../src/delivery/boot-memory.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const LARGE = { files: [new Map([['/etc/large', { content: new Uint8Array(32 * 1024 * 1024) }]])] };

function begin(memory: BootMemory, share: string, values: unknown = LARGE) {
  const listeners: (() => void)[] = [];
  const wait = memory.reserve({ share, closed: false, onceClosed: (each) => listeners.push(each) }, values);
  return { wait, end: () => listeners.forEach((each) => each()) };
}

it('a large boot waits for the end of another one, and a small one never waits', async () => {
  const memory = new BootMemory(new SimulatedTimers());
  const first = ['a', 'b', 'c', 'd'].map((share) => begin(memory, share));
  expect(first.filter(({ wait }) => wait !== undefined)).toEqual([]);
  const [leaving, staying] = [begin(memory, 'e'), begin(memory, 'f')];
  expect(begin(memory, 'g', { hostname: 'g' }).wait).toBeUndefined();
  leaving.end();
  await expect(leaving.wait).rejects.toThrow('try again');
  first[0]?.end();
  await expect(staying.wait).resolves.toBeUndefined();
});

it('a caller that does not read holds up only itself, and learns when to return', async () => {
  const timers = new SimulatedTimers();
  const memory = new BootMemory(timers);
  begin(memory, 'a');
  const { wait } = begin(memory, 'a');
  expect(begin(memory, 'b').wait).toBeUndefined();
  const [refusal] = await Promise.all([wait?.catch((error: unknown) => error), timers.advance(20_000)]);
  expect(refusal).toMatchObject({
    code: 8,
    trailers: { [RETRY_AFTER_KEY]: expect.stringMatching(/^\d+$/u) },
  });
});
