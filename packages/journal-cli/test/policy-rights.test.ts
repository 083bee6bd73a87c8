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
