import { JournalClientError } from '@pact-journal/journal-client';
import { expect, it } from 'vitest';
import { policyRightWarnings } from '../src/site/policies.ts';

const warningsAfter = (error: Error): Promise<readonly string[]> =>
  policyRightWarnings({ whoAmI: () => Promise.reject(error) });

it('warns if the right to change a policy could not be checked', async () => {
  expect(await warningsAfter(new JournalClientError('overloaded', 'too many calls'))).toEqual([
    'could not check whether you may change a policy: too many calls',
  ]);
});

it('does not warn if the server is too old to report roles', async () => {
  expect(await warningsAfter(new JournalClientError('refused', 'unknown call', { grpcCode: 12 }))).toEqual(
    [],
  );
});
