/** `pact-journal unset`: removes values from a scope. */
import { canonicalKey } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { checkedDelta, passwordPath } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../../context.ts';
import { storedAs } from '../../input/accounts.ts';
import { addChangeOptions, commitChange, type ChangeFlags } from '../../input/change.ts';
import { presentFiles } from '../../input/present-files.ts';
import { addKindArgument } from '../../kinds.ts';
import { storedKind, type SiteKind } from '@pact-journal/journal-state/internal/effect';

export function register(program: Command, context: CliContext): void {
  const command = addKindArgument(program.command('unset'))
    .description(
      'Remove values from a scope. It then gets them from its virtual cluster or from the global scope.',
    )
    .argument('<keys...>', 'keys to unset');
  addChangeOptions(command);
  command.action(async (named: SiteKind, names: readonly string[], flags: ChangeFlags) => {
    const kind = storedKind(named);
    const keys = names.map((name) => storedAs(named, name)[1]);
    // Old entries have their keys as they were written.
    const spellings = new Set(keys.flatMap((key) => [canonicalKey(kind, key), key]));
    const items = [...spellings].map((key) => ({ action: 'Unset', key }));
    await commitChange(context, flags, () => {
      if (named !== 'users') return checkedDelta({ [kind]: items }, kind);
      // A password that stayed would hide the one of a wider scope.
      return async (journal, scope) => {
        for (const key of new Set(names.map(passwordPath)))
          if ((await presentFiles(journal, scope, key)).some(Boolean)) items.push({ action: 'Unset', key });
        return checkedDelta({ [kind]: items }, kind);
      };
    });
  });
}
