/** One run against one target. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Checker } from './checker.ts';
import type { Cluster } from './cluster.ts';
import { CounterCheck, COUNTERS } from './counters.ts';
import { FAULTS, isolate, planFaults } from './faults.ts';
import { HANDOVERS, writeDuringHandovers } from './handovers.ts';
import { History, nowUs } from './history.ts';
import { pick, seeded } from './random.ts';
import { Workload } from './workload.ts';

export interface Run {
  readonly name: string;
  readonly cluster: Cluster;
  readonly folder: string;
  readonly check: Checker;
  readonly seed: number;
  readonly faults: number;
  readonly hasStaleReads: boolean;
  readonly report: (hasPassed: boolean, text: string) => void;
}

export async function runChaos(run: Run): Promise<void> {
  const { cluster, folder, check, report } = run;
  await cluster.add([1, 2, 3]);
  await cluster.whole();
  await checkStaleRead(run);
  if ('handOver' in cluster.client(1)) {
    await cluster.whole();
    const { writes, failures } = await writeDuringHandovers(cluster);
    report(
      failures.length === 0,
      `${HANDOVERS} handovers during ${writes} writes: ${failures[0] ?? 'none has failed'}`,
    );
  }

  const workload = new Workload(cluster, run.seed, run.hasStaleReads);
  const counters =
    'increment' in cluster.client(1) ? COUNTERS.map((name) => new CounterCheck(cluster, name)) : [];
  const started = performance.now();
  try {
    await injectFaults(run, workload.history);
    await cluster.whole();
    await workload.stop();
    await workload.readAll();
    for (const counter of counters) {
      counter.stop();
      await cluster.until('the last increment', () => counter.increment(cluster.ids[0] ?? 0));
    }
    const seconds = Math.round((performance.now() - started) / 1000);
    report(true, `the group recovers from ${run.faults} faults (${seconds} s)`);
  } catch (error) {
    report(false, `the group does not recover: ${String(error)}`);
    await workload.stop();
  }
  for (const counter of counters) {
    counter.stop();
    const { name, problems, acknowledged } = counter;
    report(
      problems.length === 0,
      `${acknowledged.size} increments with a ${name}: ${problems[0] ?? 'each counts once'}`,
    );
  }
  await cluster.close();

  const file = join(folder, 'history.jsonl');
  workload.history.save(file);
  const { illegal, undecided } = await check(file);
  if (illegal.length > 0) report(false, `not linearizable: keys ${illegal.join(' ')}; see ${file}.html`);
  else if (undecided.length > 0)
    report(false, `the checker timed out: keys ${undecided.join(' ')} in ${file}`);
  else report(true, `linearizable: ${workload.history.summary()}`);
}

async function injectFaults({ name, cluster, folder, seed, faults }: Run, history: History): Promise<void> {
  const progress = (): Promise<void> => {
    const since = nowUs();
    return cluster.until('an acknowledged write', () => history.lastWriteUs > since);
  };
  for (const [index, fault] of planFaults(seeded(`${seed}/plan`), faults).entries()) {
    const random = seeded(`${seed}/fault/${index}`);
    const leader = await cluster.leader();
    const followers = cluster.ids.filter((id) => id !== leader);
    const victim = random() < 0.6 ? leader : pick(random, followers);
    const line = { fault, victim, leader, startUs: nowUs(), time: new Date() };
    appendFileSync(join(folder, 'faults.jsonl'), `${JSON.stringify(line)}\n`);
    // Most faults last until the others have written without the victim. Some end during the election.
    const last = async (): Promise<void> => {
      if (random() < 0.75) await progress();
      await sleep(random() * 300);
    };
    await FAULTS[fault]({ cluster, victim, random, last });
    await progress();
    if ((index + 1) % 50 === 0) console.log(`${name}: ${index + 1} of ${faults} faults`);
  }
}

/** Proves that the partitions and the checker work: a member that is cut off misses a write, and its own value is read. */
async function checkStaleRead({ cluster, folder, check, report }: Run): Promise<void> {
  const history = new History();
  const writer = await cluster.leader();
  const victim = writer === 1 ? 2 : 1;
  const callerAt = (member: number) => ({ client: member, member, calls: cluster.client(member) });
  isolate(cluster, victim);
  await cluster.until('a write without one member', () => history.write(callerAt(writer), 'stale'));
  await cluster.until(
    'a stale read',
    async () => (await history.read(callerAt(victim), 'stale', true)) !== undefined,
  );
  cluster.network.heal('late');
  const file = join(folder, 'stale-read.jsonl');
  history.save(file);
  const isRejected = (await check(file)).illegal.length > 0;
  report(isRejected, `the checker ${isRejected ? 'rejects' : 'accepts'} a deliberately stale read`);
}
