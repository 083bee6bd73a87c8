/** The leader compares the nodes for the dry run of `apply`, and again for the real request. */
import { JournalClient } from '@pact-journal/journal-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { open, startJournal } from '../intent/requests.ts';
import { apply } from './site.ts';

test.each([
  [5_000, 60_000],
  [0, undefined],
])('after a dry run of %i ms, the real request has the time limit %s', async (dryRunMs, attemptTimeoutMs) => {
  await startJournal();
  onTestFinished(() => void vi.restoreAllMocks());
  const submit = vi.spyOn(JournalClient.prototype, 'submit');
  // Only the dry runs take time.
  const startMs = performance.now();
  vi.spyOn(performance, 'now').mockImplementation(() => startMs + dryRunMs * submit.mock.calls.length);
  await apply('[vclusters.a]\nkernel.vm.t = 1');
  const writes = submit.mock.calls.filter(([, options]) => options?.dryRun !== true);
  expect(writes.map(([, options]) => options?.attemptTimeoutMs)).toEqual([attemptTimeoutMs]);
  expect(open()).toHaveLength(1);
});
