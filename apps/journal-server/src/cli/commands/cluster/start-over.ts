/** `pact-journal start-over`: lets a member that has lost its data begin an empty journal. */
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { type CliContext, CliError } from '@pact-journal/journal-cli/internal/commands';
import { makeDirectory, replaceFileDurably } from '@pact-journal/utilities/internal/system';
import { inspectWal } from '@pact-journal/wal-storage';
import { addSettingFlags, configSources, loadConfig } from '../../../config/index.ts';
import { START_OVER_FILE } from '../../../server/raft/founding/earlier-journal.ts';
import { asUsageError } from '../../server-errors.ts';

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('start-over')
    .description(
      'Let a member without data begin an empty journal, although its cluster has had one, or its backup store cannot be read. ' +
        'Revoked users get their access back, and nodes lose their configuration: to keep both, use restore. Deletes nothing, and counts for one journal.',
    );
  addSettingFlags(command, ['node.data_dir']).action((flags: Readonly<Record<string, unknown>>) =>
    run(context, flags),
  );
}

async function run(context: CliContext, flags: Readonly<Record<string, unknown>>): Promise<void> {
  const { config } = await loadConfig(configSources(flags, context.env)).catch(asUsageError(context));
  const dataDir = resolve(config.node.dataDir);
  if (config.cluster.join.length > 0)
    throw new CliError(
      'usage',
      'a member with cluster.join never begins a journal: remove that setting, and repeat the command',
    );
  if ((await inspectWal(dataDir)).snapshots.length > 0)
    throw new CliError(
      'refused',
      `${dataDir} contains a journal: to give it up, stop the member, move the directory away, and repeat the command`,
    );
  await makeDirectory(dataDir);
  await replaceFileDurably(join(dataDir, START_OVER_FILE), '');
  if (config.backup.url !== '')
    context.out.warn(
      'the new journal never writes to the backup of the old one: if backup.url holds that backup, set a new address',
    );
  if (context.globals.json) context.out.json({ data_dir: dataDir });
  else
    context.out.line(
      `the member in ${dataDir} may begin an empty journal: start it, unless it is waiting already`,
    );
}
