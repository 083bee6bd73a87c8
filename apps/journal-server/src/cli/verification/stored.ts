/** Verifies a data directory or a backup. */
import { FOLDERS, IDENTITY_KEY } from '@pact-journal/journal-backup/internal/backup';
import type { Command } from 'commander';
import { type CliContext, CliError, registerVerify } from '@pact-journal/journal-cli/internal/commands';
import { directoryContains, withRepository } from '../backup/repository.ts';

export function register(program: Command, context: CliContext): void {
  registerVerify(program, context, async (target, expect) => {
    const isPath = !target.includes('://');
    if (isPath && (await directoryContains(context, target, 'raft'))) {
      const { verifyDirectory } = await import('./directory.ts');
      return verifyDirectory(context, target, expect);
    }
    if (isPath && !(await looksLikeBackup(context, target))) {
      throw new CliError(
        'usage',
        `${target}: is neither a data directory (no folder "raft") nor a backup (no ${IDENTITY_KEY})`,
      );
    }
    const { verifyRepository } = await import('./backup.ts');
    return withRepository(context, target, (repository) => verifyRepository(context, repository, expect));
  });
}

async function looksLikeBackup(context: CliContext, directory: string): Promise<boolean> {
  for (const name of [IDENTITY_KEY, ...FOLDERS.map((folder) => folder.slice(0, -1))])
    if (await directoryContains(context, directory, name)) return true;
  return false;
}
