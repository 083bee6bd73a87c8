/** A client must not notice which process has its connection, so the tests of calls and guards run again. */
import { describe } from 'vitest';
import { defaults, IN_WORKER } from '../support/server.ts';

defaults.workers = IN_WORKER;

for (const name of ['duplex', 'floods', 'get', 'http1', 'requests', 'server'])
  describe(`${name}, through a worker`, async () => {
    await import(`./${name}.test.ts`);
  });
