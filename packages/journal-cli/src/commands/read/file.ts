/** `pact-journal file`: prints the content of a file. */
import { canonicalKey } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { addScopeOptions, requiredScope, type ScopeFlags } from '../../options.ts';

export function register(program: Command, context: CliContext): void {
  const file = program.command('file').description('Read the contents of files.');
  const get = file
    .command('get')
    .description('Print a file as a node gets it. For other scopes, print a template as it is.')
    .argument('<path>', 'the absolute path of the file');
  addScopeOptions(get, 'read from').action(async (path: string, flags: ScopeFlags) => {
    const scope = requiredScope(flags);
    await withJournal(context, async (journal) => {
      const { content, hash } = await journal.file(scope, canonicalKey('files', path));
      if (context.globals.json) context.out.json({ content: Buffer.from(content).toString('base64'), hash });
      else context.out.content(content);
    });
  });
}
