/** A client must not notice which process has its connection, so the tests of calls and guards run again. */
import { describe } from 'vitest';
import { defaults, IN_WORKER } from '../support/server.ts';

defaults.workers = IN_WORKER;

const FILES = {
  duplex: () => import('../duplex.test.ts'),
  floods: () => import('./floods.test.ts'),
  get: () => import('../get.test.ts'),
  http1: () => import('../http1.test.ts'),
  requests: () => import('../requests.test.ts'),
  server: () => import('../server.test.ts'),
};

for (const [name, load] of Object.entries(FILES))
  describe(`${name}, through a worker`, async () => {
    await load();
  });
