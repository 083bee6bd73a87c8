/** Simulates weeks of overlapping changes. Begin here: the agenda has the changes, administrators make them, and the oracle judges them. */
import type { ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';
import { Cluster, type ClusterOptions, type Scenario } from '../cluster.ts';
import { DAY, HOUR, seeded, type Draw } from '../workload.ts';
import { Administrators } from './administrators.ts';
import { drawAgenda, firstValues } from './agenda.ts';
import { Model } from './model.ts';
import { Oracle } from './oracle.ts';
import { noFigures, MonthTally, type Counts } from './tally.ts';

export interface MonthOptions {
  readonly days: number;
  readonly maxDown: number;
  /** See `World`. */
  readonly skipsRounds: boolean;
  /** Receives one line per violation. */
  readonly log?: ((line: string) => void) | undefined;
}

/** After the last day, the open work gets this long to finish. */
const FINISH_DAYS = 14;
const [DAYS_PER_EMERGENCY, DAYS_PER_LEADER] = [2, 3];

const openIn = ({ journal: { rollouts } }: Cluster): readonly ActiveRollout[] => [
  ...rollouts.active,
  ...rollouts.catchingUp,
  ...rollouts.returning,
];

/** Half of the incidents come within minutes after a change, because a random time would rarely hit a live rollout. */
function incidentTimes(count: number, changeTimes: readonly number[], random: Draw): readonly number[] {
  return Array.from(
    { length: Math.ceil(count) },
    (_, at) =>
      (changeTimes[Math.floor(random() * changeTimes.length)] ?? 0) +
      random() * (at % 2 === 0 ? 240 : 12 * HOUR),
  );
}

async function simulateMonth(
  options: ClusterOptions,
  { days, log, maxDown, skipsRounds }: MonthOptions,
  figures: Counts,
): Promise<void> {
  const random = seeded(options.seed, 'month');
  const agenda = drawAgenda(days, random);
  const [first, times] = [firstValues(agenda), agenda.map(({ at }) => at)];
  const scenario: Scenario = {
    first,
    skipsRounds,
    faultsUntil: days * DAY,
    record: () => undefined,
    onRefusal: (reason) => tally.add('refused_steps', reason),
  };
  const cluster = await Cluster.start({ ...options, isObserved: true }, scenario);
  const { agents, time } = cluster;
  const tally = new MonthTally(figures, (line) =>
    log?.(`seed ${String(options.seed)}, ${String(time.now)} s: ${line.replaceAll('\n', ' ')}`),
  );
  const oracle = new Oracle(agents, time, new Model(first), tally, maxDown);
  scenario.record = (agent, event) => oracle.record(agent, event);

  const administrators = new Administrators(cluster, oracle, maxDown);
  for (const planned of agenda) cluster.later(planned.at, () => administrators.make(planned));
  for (const at of incidentTimes(days / DAYS_PER_LEADER, times, random))
    cluster.later(at, () => cluster.changeLeader());
  for (const at of incidentTimes(days / DAYS_PER_EMERGENCY, times, random)) {
    const [agent, seconds] = [agents[Math.floor(random() * agents.length)], 4 * HOUR * random()];
    if (agent) cluster.later(at, () => administrators.startEmergency(agent, seconds));
  }

  // The last approval and the last emergency end within a day.
  const end = Math.max(days * DAY, ...times) + DAY;
  await cluster.run(end + FINISH_DAYS * DAY, () => {
    administrators.readJournal();
    return time.now > end && openIn(cluster).length === 0;
  });
  await cluster.run(HOUR);
  for (const { id } of openIn(cluster)) {
    const change = oracle.model.accepted.find((each) => each.id === id);
    if (change) change.neededHelp = true;
    tally.add('left_open', `${change?.name ?? String(id)}: ${(await cluster.status(id)).reason ?? ''}`);
  }
  oracle.finish();
  await cluster.stop();
}

/** Returns the sums over all clusters, and the worst `urgent_seconds` and `most_down`. */
export async function simulateMonths(
  clusters: readonly ClusterOptions[],
  options: MonthOptions,
): Promise<Readonly<Counts & Record<'good_percent' | 'seeds', number>>> {
  const figures = noFigures();
  for (const cluster of clusters) await simulateMonth(cluster, options, figures);
  const good_percent =
    figures.good === 0 ? 100 : Math.floor((10_000 * figures.good_complete) / figures.good) / 100;
  return {
    seeds: clusters.length,
    good_percent,
    ...figures,
    drained_hours: Math.round(figures.drained_hours),
    idle_hours: Math.round(figures.idle_hours),
  };
}
