/** Applies the validator of journal-state to a submitted change. */
import { ignoredWordSteps, problemSteps } from '@pact-journal/boot-files/internal/translation';
import { authorOf, type JournalState } from '@pact-journal/journal-state';
import { validationSteps } from '@pact-journal/journal-state/internal/items';
import { validationError } from '../rpc/grpc-status.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { UNNAMED, type ChangingCommand } from './commands.ts';
import type { PlanSubject } from './subject.ts';

/** Throws for a mistake, and returns the warnings. */
export async function checkItems(
  state: JournalState,
  command: ChangingCommand,
  { contents, entry }: PlanSubject,
): Promise<readonly string[]> {
  const stored = state.secrets.contentsFor(authorOf(command) ?? UNNAMED);
  const { mistake, warnings } = await runWithPauses(
    validationSteps(command.type === 'CommitChange' ? command : { entry }, {
      has: (hash) => contents.has(hash) || stored.has(hash),
      read: (hash) => contents.get(hash)?.content ?? stored.read(hash),
      *parseLiquid(content) {
        return (
          (yield* problemSteps(content, { syntax: 'liquid', template: true })) ??
          (yield* ignoredWordSteps(content))
        );
      },
    }),
  );
  if (mistake === undefined) return warnings;
  throw validationError({ type: 'ValidationError', code: 'malformed', reason: mistake });
}
