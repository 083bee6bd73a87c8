/** Creates the tasks that only the leader runs. */
import { timestampToMs } from '@pact-journal/journal-state';
import type { LokiShipper } from '../../loki/index.ts';
import { LeaderJobs, type LeaderJobsOptions } from '../lifecycle/leader-jobs.ts';
import { LevelRaiser } from '../levels/level-raiser.ts';
import { Expirer } from '../clock/expirer.ts';
import type { Overlays } from '../boots/overlays.ts';
import type { JournalWriter } from '../raft/writer.ts';
import type { PartsOptions } from './options.ts';

export function createJobs(
  { log, machine, group, clock }: PartsOptions,
  { rebuilder }: Overlays,
  writer: JournalWriter,
  loki: LokiShipper | undefined,
  { refusal, presence, rollouts }: Pick<LeaderJobsOptions, 'refusal' | 'presence' | 'rollouts'>,
): LeaderJobs {
  const { node } = group;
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
