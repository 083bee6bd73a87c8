/** `pact-journal get`: prints the value in effect for one key. */
import { canonicalKey, formatScope, type EntrySeq } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { withJournal } from '../../connection/journal.ts';
import { CliError } from '../../errors.ts';
import { storedAs } from '../../input/accounts.ts';
import { similarKey } from '../../input/suggestions.ts';
import { addScopeOptions, parseSequence, requiredScope, type ScopeFlags } from '../../options.ts';
import { wordingFor } from '../../output/effect.ts';
import { addKindArgument } from '../../kinds.ts';
import {
  describeValue,
  isFileTable,
  valueWords,
  type SiteKind,
  type StoredItem,
} from '@pact-journal/journal-state/internal/effect';

export function register(program: Command, context: CliContext): void {
  const command = addKindArgument(program.command('get'))
    .description('Print the value in effect for one key. For the content of a file, use "file get".')
    .argument('<key>', 'the name of the item, such as a path, a user or a kernel setting')
    .option('--as-of <sequence>', 'the value after this entry (default: now)', parseSequence('--as-of'));
  addScopeOptions(command, 'the value for');
  command.action(async (named: SiteKind, name: string, flags: ScopeFlags & { readonly asOf?: EntrySeq }) => {
    const [kind, given] = storedAs(named, name);
    const [scope, key] = [requiredScope(flags), canonicalKey(kind, given)];
    await withJournal(context, async (journal) => {
      for await (const { in_effect } of journal.search.values({
        kind,
        key,
        scope,
        to_sequence: flags.asOf,
        limit: 1,
      })) {
        if (in_effect === null) break;
        if (context.globals.json) return context.out.json({ kind, key, ...in_effect });
        const { set_by, spec, value } = in_effect;
        // A script needs the whole value.
        if (isFileTable(named)) await printContent(context.out, named, { kind, key, value, spec });
        else if (spec === undefined && value !== null && !/\p{C}/u.test(value)) context.out.line(value);
        else context.out.line(describeValue(kind, value, spec));
        return context.out.note(`from ${formatScope(in_effect.scope)}, entry ${String(set_by)}`);
      }
      // This fails with a better message if the scope is unknown.
      await journal.effectiveConfig(scope, flags.asOf).next();
      const hint = await similarKey(journal, kind, given, scope);
      throw new CliError('refused', `${formatScope(scope)} has no ${kind} ${given}${hint}`);
    });
  });
}

async function printContent(out: CliContext['out'], table: SiteKind, item: StoredItem): Promise<void> {
  const wording = await wordingFor(out, [item]);
  const text = wording.contents?.get(item.value ?? '');
  if (typeof text !== 'string')
    throw new CliError('refused', `files ${item.key}: is secret, or no text that you can read`);
  if (table === 'variables') out.content(Buffer.from(text));
  else out.line(valueWords(item, wording, Infinity));
}
