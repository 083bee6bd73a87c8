/** Measures one storm, and commits meanwhile. */
import { setTimeout as sleep } from 'node:timers/promises';
import { aCommit, node } from '@pact-journal/journal-state/testing';
import { percentile } from '../report.ts';
import type { WireClient } from '../secured/wire-client.ts';
import type { StormResult } from './generator.ts';
import { ownCpuMs, treeCpuMs, familyMemoryMib } from './process-tree.ts';

const WARM_UP_COMMITS = 200;
const MEMORY_INTERVAL_MS = 1_000;
/** A member writes some records after it has answered. Their CPU time belongs to the storm. */
const SETTLE_MS = 1_000;
/** The members are idle if they use less than this share of a core for this time. */
const QUIET = { cores: 0.2, ms: 6_000, triesMax: 20 };

/** The CPU time of its commits counts as a part of the boots. */
export interface Committer {
  /** A restart of the members replaces it. */
  client: WireClient;
  readonly intervalMs: number;
}

interface Commits {
  readonly count: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

const commit = (client: WireClient): Promise<number> =>
  client.append(aCommit(node('login1'), { kernel: { 'kernel.time': String(Date.now()) } }));

/** Commits do not wait for each other, so a pause of the member delays all commits during that time. */
export async function commitDuring(
  { client, intervalMs }: Committer,
  work: Promise<unknown>,
): Promise<Commits> {
  const commits: Promise<number | undefined>[] = [];
  const timer = setInterval(() => commits.push(commit(client).catch(() => undefined)), intervalMs);
  await work.finally(() => clearInterval(timer));
  const waitsMs = (await Promise.all(commits)).filter((waitMs) => waitMs !== undefined);
  const [p50Ms, p99Ms] = [percentile(waitsMs, 0.5), percentile(waitsMs, 0.99)];
  return { count: commits.length, failed: commits.length - waitsMs.length, p50Ms, p99Ms };
}

export interface IdleCommits {
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The share of one core that the members use for the commits. */
  readonly cores: number;
}

/** After a large site is declared, the members take snapshots and build their indexes. */
async function untilQuiet(pids: readonly number[]): Promise<void> {
  for (let tries = 0; tries < QUIET.triesMax; tries += 1) {
    const cpuBefore = treeCpuMs(pids);
    await sleep(QUIET.ms);
    if (treeCpuMs(pids) - cpuBefore < QUIET.cores * QUIET.ms) return;
  }
  throw new Error('the members stay busy without any load');
}

export async function measureIdle(
  committer: Committer,
  pids: readonly number[],
  durationMs: number,
): Promise<IdleCommits> {
  for (let at = 0; at < WARM_UP_COMMITS; at += 1) await commit(committer.client);
  await untilQuiet(pids);
  const cpuBefore = treeCpuMs(pids);
  const { count, failed, p50Ms, p99Ms } = await commitDuring(committer, sleep(durationMs));
  if (failed > 0) throw new Error(`${failed} of ${count} commits have failed without any load`);
  return { p50Ms, p99Ms, cores: (treeCpuMs(pids) - cpuBefore) / durationMs };
}

export interface StormSetup {
  /** The servers that boot the nodes. */
  readonly pids: readonly number[];
  readonly generatorPid: number;
  readonly committer: Committer;
  /** The servers have started for this storm, so all their time counts. Commits begin when `elected` resolves. */
  readonly cold?: { readonly startSeconds: number; readonly elected: Promise<void> };
}

export interface RoundFigures {
  readonly boots_per_s: number;
  readonly cpu_ms_per_boot: number;
  readonly main_process_ms_per_boot: number;
  readonly generator_cpu_ms_per_boot: number;
  readonly bytes_per_boot: number;
  readonly connections_per_boot: number;
  readonly handshake_p99_ms: number;
  readonly commit_p99_ms: number;
  /** The highest sample of one server with its descendants. */
  readonly memory_mib: number;
  readonly deferrals: number;
  readonly failed_commits: number;
  readonly failures: StormResult['failures'];
}

export async function measureStorm(
  { pids, generatorPid, committer, cold }: StormSetup,
  start: () => Promise<StormResult>,
): Promise<RoundFigures> {
  const sample = (): Promise<number[]> => Promise.all(pids.map(familyMemoryMib));
  const samples = [sample()];
  const timer = setInterval(() => samples.push(sample()), MEMORY_INTERVAL_MS);
  const [cpuBefore, mainBefore] = cold ? [0, 0] : [treeCpuMs(pids), ownCpuMs(pids)];
  const generatorBefore = treeCpuMs([generatorPid]);
  const storm = start().finally(() => clearInterval(timer));
  await cold?.elected;
  const commits = await commitDuring(committer, storm);
  const { booted, bytes, connections, deferrals, failures, handshakeP99Ms, seconds } = await storm;
  samples.push(sample());
  await sleep(SETTLE_MS);
  return {
    boots_per_s: booted / (seconds + (cold?.startSeconds ?? 0)),
    cpu_ms_per_boot: (treeCpuMs(pids) - cpuBefore) / booted,
    main_process_ms_per_boot: (ownCpuMs(pids) - mainBefore) / booted,
    generator_cpu_ms_per_boot: (treeCpuMs([generatorPid]) - generatorBefore) / booted,
    bytes_per_boot: bytes / booted,
    connections_per_boot: connections / booted,
    handshake_p99_ms: handshakeP99Ms,
    commit_p99_ms: commits.p99Ms,
    memory_mib: Math.max(...(await Promise.all(samples)).flat()),
    deferrals,
    failed_commits: commits.failed,
    failures,
  };
}
