/** `pact-journal commit`: declares a change for a scope. */
import type { Command } from 'commander';
import { readDelta, FORMATS, type Format } from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../../context.ts';
import { addSecretOption } from '../../input/contents.ts';
import { addChangeOptions, commitChange, type ChangeFlags } from '../../input/change.ts';
import { parseFormatName } from '../../input/parse.ts';

interface CommitFlags extends ChangeFlags {
  readonly file: string;
  readonly format?: Format;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('commit')
    .description('Commit a state delta. The command succeeds when a majority of the members has it on disk.')
    .requiredOption('-f, --file <file>', 'state delta, TOML, YAML, sysctl.d or fstab; - reads standard input')
    .option('--format <format>', `${FORMATS.join(', ')} (default: by name)`, parseFormatName)
    .option('--boot-config', "declare configuration before a node's first boot")
    .option('--replace', 'also unset what the scope declares and the file lacks, for each kind in the file')
    .option(
      '--force',
      'overwrite values that are not the "previous" ones of the file, and accept values that no node can use',
    );
  addSecretOption(command);
  addChangeOptions(command);
  command.action(async (flags: CommitFlags) => {
    await commitChange(context, flags, (files) => readDelta(context, flags.file, files, flags)).catch(
      suggestForce,
    );
  });
}

/** Names the flag in a refusal. The journal's own text cannot change, because it is a part of the digest. */
function suggestForce(error: unknown): never {
  if (error instanceof Error && error.message.endsWith('leave out previous'))
    error.message = error.message.replace(/leave out previous$/u, 'overwrite it with --force');
  throw error;
}
