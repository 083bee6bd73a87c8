import { randomBytes } from 'node:crypto';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { status, type ServiceError } from '@grpc/grpc-js';
import type { Scope } from '@pact-journal/journal-state';
import { expect, onTestFinished, test } from 'vitest';
import { append, stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

test('a change is refused if the overlay of a virtual cluster would become too large', async () => {
  const cluster = await TestCluster.start();
  const client = stubs(cluster.places[0]?.grpc ?? '');
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  /** Commits about 2.2 MiB of incompressible data. */
  const commit = (scope: Scope, part: string): Promise<number> => {
    const items = Array.from({ length: 50 }, (_, item) => [
      `${part}.${String(item)}`,
      randomBytes(45_000).toString('base64'),
    ]);
    return append(client, aCommit(scope, { kernel: Object.fromEntries(items) }));
  };
  const refusal = (attempt: Promise<number>): Promise<ServiceError> =>
    attempt.then(
      () => expect.fail('expected a refusal'),
      (error: ServiceError) => error,
    );
  for (const part of ['a', 'b', 'c', 'd']) await commit(vcluster('big'), part);
  for (const scope of [vcluster('big'), 'Global'] as const) {
    expect(await refusal(commit(scope, 'e'))).toMatchObject({
      code: status.FAILED_PRECONDITION,
      details: expect.stringMatching(
        /^the overlay of "big" has \d+ bytes of data, more than the limit of 10485760/,
      ),
    });
  }
  expect(await commit(vcluster('big'), 'a'), 'new values for old keys').toBe(4);
  expect(await commit(vcluster('other'), 'e')).toBe(5);
});
