/** Rolls one change out on a simulated cluster, and reads the result from its machines. */
import { countOf, ROLLING_DEFAULTS, type RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { Cluster, type ClusterOptions } from './cluster.ts';
import { BOOT_SECONDS } from './machine.ts';
import type { SimulatedItem, Value } from './values.ts';
import { DAY } from './workload.ts';

/** The policy of the example site. */
export const WAVES = '1,10%,100%';

const DAYS_MAX = 30;

/** Returns the plan of `apply` under that policy. `maxDown` adds `--reboot --max-down`. */
export function rollingPlan(nodeCount: number, maxDown?: number): RolloutPlan {
  const { boot_seconds, max_down, max_failed, ...times } = ROLLING_DEFAULTS;
  const rolling = {
    max_down: maxDown ?? countOf(max_down, nodeCount),
    max_failed: countOf(max_failed, nodeCount),
  };
  return {
    ...times,
    waves: WAVES,
    rolling,
    ...(maxDown !== undefined && { reboot: { boot_seconds, max_down: maxDown } }),
  };
}

/** Returns the plan of `--rollout` without the policy, and with a timeout that allows for long jobs. */
export function strictPlan(nodeCount: number, maxDown?: number): RolloutPlan {
  const { rolling: _rolling, ...plan } = rollingPlan(nodeCount, maxDown);
  return { ...plan, timeout_seconds: 7 * DAY };
}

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
  readonly work: Cluster['work'];
}

export function rollOut(
  options: ClusterOptions,
  item: SimulatedItem,
  value: Value,
  plan: RolloutPlan,
): TrialResult {
  const cluster = new Cluster(options);
  const { agents, journal, time } = cluster;
  const firstJobs = new Map(agents.map((agent) => [agent, agent.machine.job?.ends ?? 0]));
  const id = cluster.change(item, value, plan);
  let isUndone: boolean | undefined;
  const isStopped = (): boolean =>
    (isUndone ??= cluster.status(id)?.state === 'undone') ||
    journal.rollouts.catchingUp.some(({ isPaused }) => isPaused);
  const isEverywhere = (): boolean =>
    agents.every(
      ({ changedAt, machine }) =>
        machine.brokeAt < Infinity || (changedAt[item] < Infinity && !machine.isDrained),
    );
  const hasEnded = cluster.run(
    DAYS_MAX * DAY,
    () => journal.rollouts.endOf(id) !== undefined && (isStopped() || isEverywhere()),
  );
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
    work: cluster.work,
  };
}
