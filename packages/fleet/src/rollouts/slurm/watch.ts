/** Follows what the observers report about Slurm's nodes, also between rollouts. */
import type { JournalState } from '@pact-journal/journal-state';
import type { Followers } from '../../delivery/followers.ts';
import type { FleetAlarm, FleetFeature, FleetHost } from '../../host.ts';
import { sleep } from '../../timers.ts';
import { SlurmReports, type DatedReport } from './reports.ts';
import { revertCommandOf } from './reverts.ts';
import { changesOn, isUnusual, likeliestOf, lossAfter, NODES_READ, type SuspectChange } from './suspects.ts';

const REST_MS = 3_000;

type Blame = SuspectChange & {
  readonly count: number;
  readonly others: readonly SuspectChange[];
  readonly nodes: readonly string[];
};

/** A change stays the suspect while its nodes are out of service, so that its revert does not move the blame to an older one. */
function blameFor(journal: JournalState, report: DatedReport, earlier: readonly Blame[]): readonly Blame[] {
  const lost = report.outages.filter(({ isAutomatic }) => isAutomatic).sort((a, b) => b.since - a.since);
  if (!isUnusual(lost.length, report.total)) return [];
  const nodes = [report.observer, ...lost.map(({ name }) => name)].slice(0, NODES_READ);
  const [suspect, ...others] = likeliestOf(report, [
    ...earlier.flatMap((blame) => [blame, ...blame.others]),
    ...changesOn(journal, nodes),
  ]);
  return suspect === undefined ? [] : [{ ...suspect, count: lossAfter(report, suspect), nodes, others }];
}

/** Alarms have more readers than nodes, so the message has no names of nodes and no reasons. */
async function alarmOf(
  journal: JournalState,
  { began, count, nodes, others, sequence }: Blame,
): Promise<FleetAlarm> {
  const remedyFor = async (suspect: number): Promise<string> => {
    const command = await revertCommandOf(journal, suspect, nodes);
    return command === undefined
      ? `look at "pact-journal show ${String(suspect)}" and correct it`
      : `revert its files that can break jobs with "${command}"`;
  };
  const parts = [
    `Slurm has drained or lost ${String(count)} nodes since entry ${String(sequence)}: if that is the cause, ${await remedyFor(sequence)}, and resume the nodes that "pact-journal node status" names`,
  ];
  for (const other of others)
    parts.push(
      `the earlier entry ${String(other.sequence)} can break jobs, so it can be the cause too: ${await remedyFor(other.sequence)}`,
    );
  return { code: 'drainedAfterChange', message: parts.join('; '), since: new Date(1_000 * began) };
}

export function slurmWatch(
  member: FleetHost,
  { news, slurmNames }: Pick<Followers, 'news' | 'slurmNames'>,
): FleetFeature & { readonly slurm: SlurmReports } {
  const slurm = new SlurmReports(member, slurmNames, news.announce);
  let blamed: readonly Blame[] = [];
  let alarms: readonly FleetAlarm[] = [];
  const run = async (): Promise<void> => {
    while (!member.signal.aborted) {
      try {
        await slurm.collect();
        blamed = slurm.all.flatMap((report) => blameFor(member.journal(), report, blamed));
        alarms = await Promise.all(blamed.map((blame) => alarmOf(member.journal(), blame)));
      } catch (err) {
        member.log.warn({ err }, "cannot check Slurm's nodes; trying again");
      }
      await sleep(member.timers, REST_MS);
    }
  };
  return {
    slurm,
    routes: { POST: (request) => slurm.serve(request) },
    alarms: () => alarms,
    start: () => void run(),
  };
}
