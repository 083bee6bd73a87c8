/** `pact-journal init`: writes a complete example of a site. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { makeEmptyFolder } from '../../site/write-folder.ts';

const MUNGE_KEY_SIZE_BYTES = 128;

/** The build copies the example next to the built files. */
function examplePath(): string {
  const built = join(import.meta.dirname, 'slurm-site');
  return existsSync(built) ? built : join(import.meta.dirname, '../../../../../apps/examples/slurm-site');
}

export function register(program: Command, { globals, out }: CliContext): void {
  program
    .command('init')
    .description('Write a complete, commented site for a Slurm cluster to start from, with a new munge key.')
    .argument('[folder]', 'a new or empty directory', 'site')
    .action(async (folder: string) => {
      await makeEmptyFolder(folder);
      await cp(examplePath(), folder, { recursive: true });
      const key = join(folder, 'secrets', 'munge.key');
      await chmod(key, 0o600);
      await writeFile(key, randomBytes(MUNGE_KEY_SIZE_BYTES));
      await writeFile(join(folder, '.gitignore'), '/secrets/\n');
      if (globals.json) out.json({ folder });
      else
        out.line(`wrote ${join(folder, 'site.toml')}: adapt it, and then run "pact-journal check ${folder}"`);
    });
}
