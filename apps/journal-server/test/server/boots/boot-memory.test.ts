import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BootMemory } from '../../../src/server/boots/boot-memory.ts';

const LARGE = { files: [new Map([['/etc/large', { content: new Uint8Array(32 * 1024 * 1024) }]])] };

function begin(memory: BootMemory, share: string, values: unknown = LARGE) {
  const listeners: (() => void)[] = [];
  const wait = memory.reserve({ share, closed: false, onceClosed: (each) => listeners.push(each) }, values);
  return { wait, end: () => listeners.forEach((each) => each()) };
}

it('a large boot waits for the end of another one, and a small one never waits', async () => {
  const memory = new BootMemory();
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
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const memory = new BootMemory();
  begin(memory, 'a');
  const { wait } = begin(memory, 'a');
  expect(begin(memory, 'b').wait).toBeUndefined();
  vi.advanceTimersByTime(20_000);
  await expect(wait).rejects.toMatchObject({
    code: 8,
    trailers: { [RETRY_AFTER_KEY]: expect.stringMatching(/^\d+$/u) },
  });
});
