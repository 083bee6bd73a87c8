/** Creates the tasks that only the leader runs. */
import { timestampToMs } from '@pact-journal/journal-state';
import type { LokiShipper } from '../../loki/index.ts';
import type { BackupExport } from '../data-protection/backup-export.ts';
import { Archiver } from '../audit/archiver.ts';
import { LeaderJobs, type LeaderJobsOptions } from './leader-jobs.ts';
import { LevelRaiser } from '../levels/level-raiser.ts';
import { Expirer } from '../entries/expirer.ts';
import type { Overlays } from '../boots/overlays.ts';
import type { JournalWriter } from '../raft/writer.ts';
import type { PartsOptions } from './options.ts';

export function createJobs(
  { config, log, machine, group, clock }: PartsOptions,
  { rebuilder }: Overlays,
  writer: JournalWriter,
  loki: LokiShipper | undefined,
  {
    refusal,
    presence,
    rollouts,
    backup,
  }: Pick<LeaderJobsOptions, 'refusal' | 'presence' | 'rollouts'> & { readonly backup: BackupExport },
): LeaderJobs {
  const { node } = group;
  const archiver = new Archiver({
    machine,
    openBackup: () => backup.confirmed(),
    commit: (part) => writer.submit({ type: 'ArchiveOperations', part }, undefined),
    nowMs: () => timestampToMs(clock.timestamp()) ?? 0,
    intervalMs: config.backup.snapshotInterval,
    onOutcome: (error) => backup.archived(error),
    log,
  });
  const jobs = new LeaderJobs({
    rebuilder,
    expirer: new Expirer({
      journal: () => machine.state,
      writer,
      log,
      now: () => clock.timestamp(),
      isTimeDecided: () => clock.isDecided,
    }),
    raiser: new LevelRaiser({
      levels: group.level.levels,
      members: () => group.level.members(),
      applied: () => machine.state.level.applied,
      writer,
      log,
    }),
    refusal,
    presence,
    rollouts,
    ...(loki === undefined ? {} : { loki }),
    ...(config.backup.archive ? { archiver } : {}),
    persistAddresses: () => group.persistAddresses(),
    caughtUp: async () => {
      await node.linearizableRead();
      clock.continueFrom(timestampToMs(machine.state.clock) ?? 0);
    },
    log,
  });
  machine.onChanges((changes) => {
    jobs.changed(changes);
  });
  node.on('roleChange', ({ role }) => {
    if (role === 'leader') jobs.begin();
    else jobs.end();
  });
  if (node.status().role === 'leader') jobs.begin();
  return jobs;
}
