/** `pact-journal verify`: proves that no entry was changed or removed. */
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { needsServer } from '../../errors.ts';

export function register(program: Command, context: CliContext): void {
  registerVerify(program, context, () => Promise.reject(needsServer('verify TARGET')));
}

/** `verifyStored` checks a data directory or a backup. */
export function registerVerify(
  program: Command,
  context: CliContext,
  verifyStored: (target: string, expect: string | undefined) => Promise<void>,
): void {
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
      return verifyStored(target, expect);
    });
}
