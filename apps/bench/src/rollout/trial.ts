/** Rolls one change out on a simulated cluster, and reads the result from its machines. */
import { Cluster, WAVES, type ClusterOptions } from './cluster.ts';
import { BOOT_SECONDS } from './machine.ts';
import type { SimulatedItem, Value } from './values.ts';
import { DAY } from './workload.ts';

const DAYS_MAX = 30;

export interface TrialResult {
  /** The change is committed, and in effect on each machine that has not broken. None of these is drained. */
  readonly isComplete: boolean;
  /** The change was undone, or its catch-up was stopped. */
  readonly isStopped: boolean;
  readonly seconds: number;
  /** When the last working machine had the change, divided by the time that its longest job and one boot take. */
  readonly timesLimit: number;
  /** The machines on which the change has taken effect. */
  readonly reached: number;
  readonly drains: number;
  readonly lostJobs: number;
  readonly mostDown: number;
  readonly entries: number;
}

/** `maxDown` adds `--reboot --max-down`. A strict rollout gets a timeout that allows for long jobs. */
export async function rollOut(
  options: ClusterOptions,
  item: SimulatedItem,
  value: Value,
  maxDown?: number,
): Promise<TrialResult> {
  const cluster = await Cluster.start(options);
  const { agents, journal, time } = cluster;
  const firstJobs = new Map(agents.map((agent) => [agent, agent.machine.job?.ends ?? 0]));
  const { sequence: id = -1 } = await cluster.submit(
    { [item]: value },
    {
      ...(maxDown !== undefined && { reboot: true, max_down: String(maxDown) }),
      ...(options.isStrict === true && { waves: WAVES, timeout_seconds: 7 * DAY }),
    },
  );
  let isUndone: boolean | undefined;
  const isStopped = (): boolean =>
    (isUndone ??= journal.rollouts.status(id)?.state === 'undone') ||
    journal.rollouts.catchingUp.some(({ isPaused }) => isPaused);
  const isEverywhere = (): boolean =>
    agents.every(
      ({ changedAt, machine }) =>
        machine.brokeAt < Infinity || (changedAt[item] < Infinity && !machine.isDrained),
    );
  const hasEnded = await cluster.run(
    DAYS_MAX * DAY,
    () => journal.rollouts.endOf(id) !== undefined && (isStopped() || isEverywhere()),
  );
  await cluster.stop();
  const working = agents.filter(({ changedAt, machine }) => changedAt[item] < machine.brokeAt);
  const limit = Math.max(...working.map((agent) => firstJobs.get(agent) ?? 0)) + BOOT_SECONDS;
  return {
    isComplete: hasEnded && !isStopped(),
    isStopped: hasEnded && isStopped(),
    seconds: time.now,
    timesLimit: Math.max(...working.map(({ changedAt }) => changedAt[item])) / limit,
    reached: agents.filter(({ changedAt }) => changedAt[item] < Infinity).length,
    drains: agents.reduce((sum, { machine }) => sum + machine.drains, 0),
    lostJobs: agents.reduce((sum, { machine }) => sum + machine.lostJobs, 0),
    mostDown: cluster.mostDown,
    entries: journal.entryCount - id,
  };
}
