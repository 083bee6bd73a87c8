import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { expect, it } from 'vitest';
import { recordOfDeclaration } from '../src/apply/versions.ts';
import { PROBLEM } from '../src/kinds/reports.ts';
import { failedWith } from '../src/messages.ts';

const problem = (text: string) =>
  PROBLEM.make({ id: 'dropped-key', name: 'users ada', jobs: [] }, { reason: failedWith(text) });
const at = (sequence: number) => ({ header: { sequence } as BundleHeader });

it('does not blame a later entry when the message of a known problem changes', () => {
  const known = recordOfDeclaration(problem('the key still logs in'), undefined, at(3));
  const next = problem('/home does not answer');
  expect(recordOfDeclaration(next, known, at(9))).toMatchObject({ line: next.line, origin: { since: 3 } });
});
