import { expect, it } from 'vitest';
import { troubleWords } from '../src/effect/change-words.ts';

it('asks for a correction before a reverted site is applied again', () => {
  const request = { author: 'ada', message: '', scopes: 'global', requested_at: 'dawn' };
  const change = {
    ...request,
    id: 7,
    site: 's',
    state: 'reverted',
    trouble: 'reverted',
    since: 'noon',
  } as const;
  expect(troubleWords(change, String)).toContain(': correct or revert it in the site, and apply');
});
