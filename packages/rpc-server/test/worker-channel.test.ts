import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Channel } from '../src/workers/channel.ts';

const NUMBERS = Array.from({ length: 30 }, (_, at) => at);
const EXPECTED = NUMBERS.map((number) => `${number} ${'x'.repeat(number)}`);

/** Returns the bytes of three batches, and a receiver whose slices have room for one message. */
async function slicing() {
  const [sent, pipe] = [new PassThrough(), new PassThrough()];
  const chunks: Buffer[] = [];
  sent.on('data', (chunk: Buffer) => chunks.push(chunk));
  const sender = new Channel<number, number>(sent, () => undefined);
  for (const number of NUMBERS) {
    sender.send(number, [Buffer.from('x'.repeat(number))]);
    if (number % 10 === 9) await nextTurn();
  }
  const received: string[] = [];
  new Channel<number, number>(pipe, (number, take) => received.push(`${number} ${String(take())}`), 0);
  return { bytes: Buffer.concat(chunks), pipe, received };
}

it('leaves the turns between two slices to other work, and reads no more meanwhile', async () => {
  const { bytes, pipe, received } = await slicing();
  pipe.write(bytes);
  while (received.length === 0) await nextTurn();
  for (let before = received.length; before < NUMBERS.length; before = received.length) {
    expect(pipe.isPaused()).toBe(true);
    await nextTurn();
    expect(received.length - before).toBeLessThanOrEqual(1);
  }
  expect(received).toEqual(EXPECTED);
  await expect.poll(() => pipe.isPaused()).toBe(false);
});

it.each([1, 7, 100, 300])(
  'delivers each message once and in order, if Node resumes the pipe: pieces of %i bytes',
  async (size) => {
    const { bytes, pipe, received } = await slicing();
    for (let at = 0; at < bytes.length; at += size) {
      pipe.resume().write(bytes.subarray(at, at + size));
      await nextTurn();
    }
    await expect.poll(() => received).toEqual(EXPECTED);
  },
);
