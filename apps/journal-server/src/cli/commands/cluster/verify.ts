/** `pact-journal verify`: proves that no entry was changed or removed. */
import type { Command } from 'commander';
import { IDENTITY_KEY } from '@pact-journal/journal-backup/internal/backup';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { directoryContains, withRepository } from '../../backup/repository.ts';

export function register(program: Command, context: CliContext): void {
  program
    .command('verify')
    .description(
      'Prove that a journal is complete and unchanged: check the hash chain of all entries and operations, the digest of the ' +
        'state, every checksum and the overlays. This works for the running journal (--endpoint), for the data directory of a ' +
        'stopped member, and for a backup. Changes nothing.',
    )
    .argument(
      '[target]',
      'data directory, or backup (s3://..., file://... or a path); the default is the running journal',
    )
    .option(
      '--expect <hash>',
      'fail unless the chain contains an entry with this hash, for example an earlier head hash',
    )
    .action(async (target: string | undefined, { expect }: { readonly expect?: string }) => {
      if (target === undefined) {
        const { verifyJournal } = await import('../../verification/journal.ts');
        return verifyJournal(context, expect);
      }
      const isPath = !target.includes('://');
      if (isPath && (await directoryContains(context, target, 'raft'))) {
        const { verifyDirectory } = await import('../../verification/directory.ts');
        return verifyDirectory(context, target, expect);
      }
      if (isPath && !(await directoryContains(context, target, IDENTITY_KEY))) {
        throw new CliError(
          'usage',
          `${target}: is neither a data directory (no folder "raft") nor a backup (no ${IDENTITY_KEY})`,
        );
      }
      const { verifyRepository } = await import('../../verification/backup.ts');
      return withRepository(context, target, (repository) => verifyRepository(context, repository, expect));
    });
}
