/** `pact-journal file`: prints the content of a file. */
import { canonicalKey, type EntrySeq } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { addScopeOptions, parseSequence, requiredScope, type ScopeFlags } from '../../options.ts';

export function register(program: Command, context: CliContext): void {
  const file = program.command('file').description('Read the contents of files.');
  const get = file
    .command('get')
    .description('Print a file as a node gets it. For other scopes, print a template as it is.')
    .argument('<path>', 'the absolute path of the file')
    .option('--as-of <sequence>', 'the file after this entry (default: now)', parseSequence('--as-of'));
  addScopeOptions(get, 'read from').action(
    async (path: string, flags: ScopeFlags & { readonly asOf?: EntrySeq }) => {
      const scope = requiredScope(flags);
      await withJournal(context, async (journal) => {
        const key = canonicalKey('files', path);
        const { content, hash } = await (flags.asOf === undefined
          ? journal.file(scope, key)
          : journal.pastFile(scope, key, flags.asOf));
        if (context.globals.json)
          context.out.json({ content: Buffer.from(content).toString('base64'), hash });
        else context.out.content(content);
      });
    },
  );
}
