/** `pact-journal start-over`: gives up a lost journal, so that a new one can begin and the nodes follow it. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { credentials } from '@grpc/grpc-js';
import type { Command } from 'commander';
import { type CliContext, CliError } from '@pact-journal/journal-cli/internal/commands';
import { localSocketPath, makeDirectory, replaceFileDurably } from '@pact-journal/utilities/internal/system';
import { inspectWal } from '@pact-journal/wal-storage';
import { addSettingFlags, configSources, loadConfig } from '../../../config/index.ts';
import type { AlarmCode } from '../../../server/alarms/alarms.ts';
import { START_OVER_FILE } from '../../../server/raft/founding/earlier-journal.ts';
import { statusAt } from '../../../server/raft/founding/former-members.ts';
import { asUsageError } from '../../server-errors.ts';

const ALARMS: readonly string[] = ['earlierJournal', 'foreignNodes'] satisfies AlarmCode[];
const LOOK_MS = 100;
const COMMIT_MS_MAX = 60_000;

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('start-over')
    .description(
      'Let a member without data begin an empty journal, although its cluster has had one, or its backup store cannot be read. ' +
        'On a running member with the alarm earlierJournal or foreignNodes, let the nodes of other journals follow this one. ' +
        'Revoked users get their access back, and nodes lose their configuration: to keep both, use restore. Deletes nothing, and counts for one journal.',
    );
  addSettingFlags(command, ['node.data_dir']).action((flags: Readonly<Record<string, unknown>>) =>
    run(context, flags),
  );
}

async function run(context: CliContext, flags: Readonly<Record<string, unknown>>): Promise<void> {
  const { config } = await loadConfig(configSources(flags, context.env)).catch(asUsageError(context));
  const dataDir = resolve(config.node.dataDir);
  if ((await inspectWal(dataDir)).snapshots.length > 0) return takeOverNodes(context, dataDir);
  if (config.cluster.join.length > 0)
    throw new CliError(
      'usage',
      'a member with cluster.join never begins a journal: remove that setting, and repeat the command',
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

/** Keeps the journal in the directory. The member deletes the file when the cluster has committed the decision. */
async function takeOverNodes(context: CliContext, dataDir: string): Promise<void> {
  const channel = { credentials: credentials.createInsecure(), options: {} };
  const status = await statusAt(`unix:${localSocketPath(dataDir)}`, channel);
  if (status?.alarms.some(({ code }) => ALARMS.includes(code)) !== true) {
    const nodes =
      status === undefined
        ? 'If nodes have another journal, start the member instead, and repeat the command'
        : 'This member has met no node with another journal';
    throw new CliError(
      'refused',
      `${dataDir} contains a journal: to give it up, stop the member, move the directory away, and repeat the command. ${nodes}`,
    );
  }
  const path = join(dataDir, START_OVER_FILE);
  await replaceFileDurably(path, '');
  const deadlineMs = performance.now() + COMMIT_MS_MAX;
  while (existsSync(path)) {
    if (performance.now() > deadlineMs)
      throw new CliError(
        'unreachable',
        'start-over is not in effect yet, and the member keeps trying: see its log, and "pact-journal status"',
      );
    await setTimeout(LOOK_MS);
  }
  if (context.globals.json) context.out.json({ data_dir: dataDir });
  else
    context.out.line(
      'the other journals are given up: their nodes now follow this one, and drop what it does not declare',
    );
}
