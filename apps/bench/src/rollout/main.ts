/**
 * `pnpm bench rollout [--seeds 100] [--seed 1] [--nodes 400] [--jobs FILE] [--faults FILE] [--large 10000] [--skip-peers] [--only-slurm]`
 *
 * Simulates rollouts on a cluster that is 90 % busy and loses hardware. The peer is a strict rollout on the same clusters. `--large 10000`
 * also compares the leader's costs with those in a cluster of that size, which takes about a quarter of an hour.
 *
 * `--max-draining 10%` sets that policy.
 *
 * `--month [--days 30] [--verbose] [--every-round]` simulates overlapping changes instead, with 20 seeds by default.
 */
import { readOptions } from '../options.ts';
import { median, percentile, print, round, type BenchReport } from '../report.ts';
import type { ClusterOptions } from './cluster.ts';
import { simulateMonths } from './month/month.ts';
import { rollOut, type TrialResult } from './trial.ts';
import type { SimulatedItem, Value } from './values.ts';
import { generateFaults, HOUR, loadFaults, loadJobs } from './workload.ts';

type Figures = Readonly<Record<string, number>>;

/** 16 of 400. */
const DOWN_SHARE = 0.04;
/** A strict rollout takes weeks of simulated time. */
const PEER_SEEDS_MAX = 10;

const attempt = (cluster: ClusterOptions, item: SimulatedItem, value: Value): Promise<TrialResult> =>
  rollOut(
    { ...cluster, isObserved: cluster.isStrict !== true },
    item,
    value,
    item === 'kernel' ? Math.ceil(cluster.nodeCount * DOWN_SHARE) : undefined,
  );

/** Simulations must not overlap, because each one waits for an idle event loop. */
async function oneByOne<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const item of items) results.push(await work(item));
  return results;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

async function goodChanges(clusters: readonly ClusterOptions[]): Promise<Figures> {
  const files = await oneByOne(clusters, (cluster) => attempt(cluster, 'file', 'good'));
  const kernels = await oneByOne(clusters, (cluster) => attempt(cluster, 'kernel', 'good'));
  const [doneFiles, doneKernels] = [
    files.filter((each) => each.isComplete),
    kernels.filter((each) => each.isComplete),
  ];
  const ratios = doneKernels.map((each) => each.timesLimit);
  return {
    seeds: clusters.length,
    file_complete: doneFiles.length,
    ...(doneFiles.length > 0 && { file_minutes: round(median(doneFiles.map((each) => each.seconds / 60))) }),
    file_drains: sum(files.map((each) => each.drains)),
    kernel_complete: doneKernels.length,
    ...(doneKernels.length > 0 && {
      kernel_hours: round(median(doneKernels.map((each) => each.seconds / HOUR))),
      kernel_times_limit: round(median(ratios)),
      kernel_times_limit_p90: round(percentile(ratios, 0.9)),
      kernel_times_limit_worst: round(percentile(ratios, 1)),
    }),
    kernel_most_down: Math.max(...kernels.map((each) => each.mostDown)),
    lost_jobs: sum([...files, ...kernels].map((each) => each.lostJobs)),
  };
}

/** Every node always has a job, so the test job must wait in the queue. */
async function slurmChanges(clusters: readonly ClusterOptions[]): Promise<Figures> {
  const results = await oneByOne(clusters, (cluster) =>
    attempt({ ...cluster, changesSlurm: true, jobs: { ...cluster.jobs, busyShare: 1 } }, 'file', 'good'),
  );
  const minutes = results.flatMap(({ isComplete, seconds }) => (isComplete ? seconds / 60 : []));
  return {
    slurm_complete: minutes.length,
    ...(minutes.length > 0 && {
      slurm_minutes: round(median(minutes)),
      slurm_minutes_worst: round(percentile(minutes, 1)),
    }),
  };
}

/** A seed counts only if every variant of the change is stopped. */
async function badChanges(clusters: readonly ClusterOptions[]): Promise<Figures> {
  const bad = await oneByOne(clusters, async (cluster) => [
    await attempt(cluster, 'file', 'sickens'),
    await attempt(cluster, 'file', 'cuts-off'),
    await attempt(cluster, 'kernel', 'sickens'),
  ]);
  const subtle = await oneByOne(clusters, async (cluster) => {
    const value = cluster.seed % 2 === 0 ? 'sickens-one-type' : 'hangs-one-type';
    return {
      one_type: await attempt(cluster, 'kernel', value),
      hidden_type: await attempt({ ...cluster, hidesTypes: true }, 'kernel', value),
      crashes: await attempt(cluster, 'kernel', 'crashes-later'),
    };
  });
  const reach = (['one_type', 'hidden_type', 'crashes'] as const).flatMap(
    (name): readonly [string, number][] => {
      const counts = subtle.map((each) => each[name].reached);
      return [
        [`${name}_reached`, median(counts)],
        [`${name}_reached_most`, Math.max(...counts)],
      ];
    },
  );
  return {
    bad_stopped: bad.filter((all) => all.every(({ isStopped, reached }) => isStopped && reached <= 1)).length,
    subtle_stopped: subtle.filter((all) => Object.values(all).every(({ isStopped }) => isStopped)).length,
    ...Object.fromEntries(reach),
  };
}

/** If the costs grow linearly, these figures per node stay the same. */
async function costs(cluster: ClusterOptions): Promise<Figures> {
  const { nodeCount } = cluster;
  const file = await attempt(cluster, 'file', 'good');
  const kernel = await attempt(cluster, 'kernel', 'good');
  return {
    nodes: nodeCount,
    complete: Number(file.isComplete) + Number(kernel.isComplete),
    file_entries: file.entries,
    kernel_entries_per_node: round(kernel.entries / nodeCount),
  };
}

function printed(title: string, figures: Figures): Figures {
  print(title);
  for (const [name, value] of Object.entries(figures))
    print(`  ${name.replaceAll('_', ' ').padEnd(28)}${String(value)}`);
  return figures;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const options = readOptions(args, {
    seeds: args.includes('--month') ? 20 : 100,
    seed: 1,
    nodes: 400,
    jobs: '',
    faults: '',
    large: 0,
    'max-draining': '',
    'skip-peers': false,
    'only-slurm': false,
    month: false,
    days: 30,
    verbose: false,
    'every-round': false,
  });
  if (options.seeds < 1 || options.nodes < 1) throw new Error('--seeds and --nodes must be at least 1');
  const faults = options.faults === '' ? generateFaults() : loadFaults(options.faults);
  const first = {
    seed: options.seed,
    nodeCount: options.nodes,
    jobs: loadJobs(options.jobs),
    faults,
    maxDraining: options['max-draining'],
  };
  const clusters = Array.from({ length: options.seeds }, (_, at) => ({ ...first, seed: first.seed + at }));
  if (options.month) {
    if (options.days < 1) throw new Error('--days must be at least 1');
    const figures = await simulateMonths(clusters, {
      days: options.days,
      maxDown: Math.ceil(options.nodes * DOWN_SHARE),
      skipsRounds: !options['every-round'],
      log: options.verbose ? print : undefined,
    });
    return { ours: printed('overlapping changes', figures), peer: null, ratios: {} };
  }
  const slurm = printed('a change to Slurm on a full cluster', await slurmChanges(clusters));
  if (options['only-slurm']) return { ours: slurm, peer: null, ratios: {} };
  const good = printed('good changes (times are medians)', await goodChanges(clusters));
  const bad = printed('bad changes', await badChanges(clusters));
  const sizes = await oneByOne(options.large > 0 ? [options.nodes, options.large] : [], async (nodeCount) =>
    printed("the leader's costs", await costs({ ...first, nodeCount })),
  );
  const strict = clusters.slice(0, PEER_SEEDS_MAX).map((cluster) => ({ ...cluster, isStrict: true }));
  const peer = options['skip-peers'] ? null : printed('strict rollouts', await goodChanges(strict));
  const ratios = ['file_minutes', 'kernel_hours'].flatMap((name): readonly [string, number][] => {
    const [ours = 0, theirs = 0] = [good[name], peer?.[name]];
    return ours > 0 && theirs > 0 ? [[name, round(theirs / ours)]] : [];
  });
  return {
    ours: { ...good, ...slurm, ...bad, sizes },
    peer,
    ratios: Object.fromEntries(ratios),
  };
}
