import { afterAll, describe, expect, it } from 'vitest';
import { moduleBeside, SideThread } from '../src/internal/threads.ts';
import type { ExampleFunctions } from './example-worker.ts';

describe.each([false, true])('a thread with isBatched: %s', (isBatched) => {
  const thread = new SideThread<ExampleFunctions>(moduleBeside(import.meta.url, 'example-worker'), {
    isBatched,
  });
  afterAll(() => thread.end());

  it('answers each call, moves buffers, and keeps the code of an error', async () => {
    const buffer = new ArrayBuffer(8);
    const calls = [thread.call('fail', 11), thread.call('length', buffer, [buffer])];
    expect(await Promise.allSettled(calls)).toMatchObject([
      { reason: { message: 'as asked', errcode: 11 } },
      { value: 8 },
    ]);
    expect(buffer.byteLength).toBe(0);
  });

  it('rejects the waiting calls if it ends, and starts again for the next one', async () => {
    const first = await thread.call('id', undefined);
    await expect(thread.call('exit', 3)).rejects.toThrow('the thread exited with status 3');
    const rejected = expect(thread.call('id', undefined)).rejects.toThrow('the thread was ended');
    await thread.end();
    await rejected;
    expect(await thread.call('id', undefined)).toBeGreaterThan(first);
  });
});
