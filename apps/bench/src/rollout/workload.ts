/** The jobs and the hardware faults of a simulated cluster, generated or read from files. Times are in seconds. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

export const [HOUR, DAY] = [3_600, 86_400];

/** Returns numbers between 0 and 1. */
export type Draw = () => number;

export interface Outage {
  readonly from: number;
  readonly to: number;
}

export interface Faults {
  /** The outages of each server, in order and without overlaps. */
  readonly servers: readonly (readonly Outage[])[];
  readonly seconds: number;
}

interface Job {
  readonly seconds: number;
  readonly nodes: number;
}

/** A trace lists only the servers that have failed. It is taken to cover at least this many. */
const TRACED_SERVERS = 400;
const MODULUS = 2_147_483_647;

export function seeded(...seed: readonly (number | string)[]): Draw {
  let state = 1 + (createHash('sha256').update(seed.join()).digest().readUInt32BE() % (MODULUS - 1));
  return () => (state = (state * 48_271) % MODULUS) / MODULUS;
}

function weighted(jobs: readonly Job[], weightOf: (job: Job) => number): (random: Draw) => number {
  let total = 0;
  const sums = jobs.map((job) => (total += weightOf(job)));
  return (random) => {
    const point = random() * total;
    let [low, high] = [0, sums.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sums[middle] ?? 0) < point) low = middle + 1;
      else high = middle;
    }
    return jobs[low]?.seconds ?? 0;
  };
}

/** Draws the durations of jobs as one node sees them: a large job is on more nodes, and a long one is found running more often. */
export interface Jobs {
  /** The share of the time in which a node has a job. Default: 0.9. */
  readonly busyShare?: number;
  readonly next: (random: Draw) => number;
  readonly running: (random: Draw) => number;
}

/** Reads a file in the Standard Workload Format. Without a path, jobs take between a minute and a day. */
export function loadJobs(path = ''): Jobs {
  const random = seeded('jobs');
  const all: readonly Job[] =
    path === ''
      ? Array.from({ length: 10_000 }, () => ({ seconds: 60 * 1_440 ** random(), nodes: 1 }))
      : (readFileSync(path, 'utf8').match(/^[ \t]*\d.*/gmu) ?? []).map((line) => {
          const [, , , seconds = 0, nodes = 0] = line.trim().split(/\s+/u).map(Number);
          return { seconds, nodes };
        });
  const jobs = all.filter(({ seconds, nodes }) => seconds > 0 && nodes > 0);
  if (jobs.length === 0) throw new Error(`--jobs ${path}: found no job in the Standard Workload Format`);
  return {
    next: weighted(jobs, (job) => job.nodes),
    running: weighted(jobs, (job) => job.nodes * job.seconds),
  };
}

/** Each server fails about once in `daysBetween` days, and is repaired within ten minutes to two weeks. */
export function generateFaults(daysBetween = 240): Faults {
  const [random, seconds] = [seeded('faults'), 365 * DAY];
  const servers = Array.from({ length: TRACED_SERVERS }, () => {
    const outages: Outage[] = [];
    for (let to = 0; to < seconds;) {
      const from = to - Math.log(random()) * daysBetween * DAY;
      to = from + 600 * 2_016 ** random();
      outages.push({ from, to });
    }
    return outages;
  });
  return { servers, seconds };
}

interface FaultEvent {
  readonly node_id: string;
  /** In days. */
  readonly event_time: number;
  readonly event_type: 'fault_start' | 'fault_end';
}

const isEvent = (event: Partial<FaultEvent> | null): event is FaultEvent =>
  typeof event?.node_id === 'string' &&
  Number.isFinite(event.event_time) &&
  ['fault_start', 'fault_end'].includes(event.event_type ?? '');

/** Reads a JSON array of `FaultEvent`. */
export function loadFaults(path: string): Faults {
  const events: unknown = JSON.parse(readFileSync(path, 'utf8').trim());
  if (!Array.isArray(events) || !events.every(isEvent))
    throw new Error(`--faults ${path}: expected an array of objects with node_id, event_time and event_type`);
  const byServer = new Map<string, { from: number; to: number }[]>();
  for (const { node_id, event_time, event_type } of events.sort((a, b) => a.event_time - b.event_time)) {
    const outages = byServer.get(node_id) ?? [];
    byServer.set(node_id, outages);
    const open = outages.find(({ to }) => to === Infinity);
    if (event_type === 'fault_start' && open === undefined)
      outages.push({ from: event_time * DAY, to: Infinity });
    else if (event_type === 'fault_end' && open !== undefined) open.to = event_time * DAY;
  }
  const sound = Array.from({ length: Math.max(0, TRACED_SERVERS - byServer.size) }, () => []);
  return { servers: [...byServer.values(), ...sound], seconds: (events.at(-1)?.event_time ?? 0) * DAY };
}

/**
 * Gives each node the outages of a random server, from a random day on. A larger cluster uses the trace several times. With `until`, all
 * outages have ended by that time.
 */
export function outagesOf(
  { servers, seconds }: Faults,
  nodeCount: number,
  random: Draw,
  until?: number,
): readonly (readonly Outage[])[] {
  const nodes: (readonly Outage[])[] = [];
  while (nodes.length < nodeCount) {
    const start = random() * Math.max(0, seconds - (until ?? 3 * DAY));
    const end = start + (until ?? Infinity);
    const shuffled = servers.map((outages) => ({ outages, rank: random() })).sort((a, b) => a.rank - b.rank);
    for (const { outages } of shuffled)
      nodes.push(
        outages.flatMap(({ from, to }) =>
          to > start && from < end ? { from: from - start, to: Math.min(to, end) - start } : [],
        ),
      );
  }
  return nodes.slice(0, nodeCount);
}
