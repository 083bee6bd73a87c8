import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { statusOf } from '../../src/rpc/grpc-status.ts';

test('work that a caller or a shutdown has aborted is no bug of the program', async () => {
  const signal = AbortSignal.abort();
  const ofTimer: unknown = await sleep(1, undefined, { signal }).catch((error: unknown) => error);
  expect([signal.reason, ofTimer, new TypeError('a bug')].map((error) => statusOf(error)?.code)).toEqual([
    status.UNAVAILABLE,
    status.UNAVAILABLE,
    undefined,
  ]);
});
