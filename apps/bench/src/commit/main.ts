/**
 * `commit`: compares commits with etcd. Both have three nodes on loopback, and are measured in turn.
 *
 * These rows compare equal work:
 * - `unary`: h2load sends one call per commit to both
 * - `separate`: each write of a Node program is its own commit, with journal-client and with Put of etcd over grpc-js
 * - `fastest`: each write is its own commit, from the fastest client of each side: journal-client, and h2load for etcd
 * - `128 keys`: two callers each write 128 keys as one commit
 *
 * The rows `node` guard against regressions. There, etcd makes one commit for up to 128 writes, and the journal one per write.
 *
 * Options: `--rounds N` (3) repeats everything and reports medians. `--seconds N` (4) is the duration of a Node program's turn.
 */
import { JournalClient } from '@pact-journal/journal-client';
import { readOptions } from '../options.ts';
import { print, round } from '../report.ts';
import type { BenchReport, Figures } from '../report.ts';
import { requireDebianPackages } from '../requirements.ts';
import { medianOf, printFigures, runCallers, type CommitFigures } from './callers.ts';
import {
  benchEntry,
  encodeAppend,
  ENTRY_SIZE_BYTES,
  entryOfManyKeys,
  JOURNAL_APPEND_PATH,
  KEYS_PER_COMMIT,
  MANY_KEYS,
} from './entry.ts';
import { encodePut, ETCD_PUT_PATH, EtcdPutClient, startEtcd } from './etcd.ts';
import { h2load } from './h2load.ts';
import { startJournal } from './journal.ts';
import { countSyncs, cpuSeconds } from './processes.ts';

/** Number of connections, of streams per connection, and of requests, which take some seconds. */
const H2LOAD = [
  { label: '1x1', connections: 1, streams: 1, requests: 2_000 },
  { label: '8x8', connections: 8, streams: 8, requests: 20_000 },
  { label: '16x16', connections: 16, streams: 16, requests: 30_000 },
];
const MOST_CALLERS = 256;
const CALLERS = [1, 64, MOST_CALLERS];

interface Contender {
  readonly name: 'journal' | 'etcd';
  readonly pids: readonly number[];
  readonly address: string;
  readonly path: string;
  readonly message: Uint8Array;
  readonly commit: () => Promise<unknown>;
  readonly commitManyKeys: () => Promise<unknown>;
  /** By the label of the load. */
  readonly samples: Map<string, CommitFigures[]>;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { rounds, seconds } = readOptions(args, { rounds: 3, seconds: 4 });
  requireDebianPackages({ etcd: 'etcd-server', h2load: 'nghttp2-client', strace: 'strace' });

  const etcd = await startEtcd();
  const journal = await startJournal(3);
  const entry = benchEntry();
  const manyKeys = entryOfManyKeys();
  const value = new Uint8Array(ENTRY_SIZE_BYTES).fill(120);
  let written = 0;
  const nextPut = (): Buffer => encodePut(`bench/${(written += 1) % 1_000}`, value);
  const etcdClient = new EtcdPutClient(etcd.leader);
  const journalClient = new JournalClient({ endpoints: [journal.leader] });
  const ours: Contender = {
    name: 'journal',
    pids: journal.pids,
    address: journal.leader,
    path: JOURNAL_APPEND_PATH,
    message: encodeAppend(entry),
    commit: () => journalClient.append(entry),
    commitManyKeys: () => journalClient.append(manyKeys),
    samples: new Map(),
  };
  const peer: Contender = {
    name: 'etcd',
    pids: etcd.pids,
    address: etcd.leader,
    path: ETCD_PUT_PATH,
    message: encodePut('bench/key', value),
    commit: () => etcdClient.putWithOthers(nextPut()),
    commitManyKeys: () => etcdClient.putAll(MANY_KEYS.map((key) => encodePut(key, value))),
    samples: new Map(),
  };

  try {
    print(`etcd ${etcd.version} and the journal, three nodes each, entries of ${ENTRY_SIZE_BYTES} bytes`);
    for (let at = 0; at < rounds; at += 1) {
      for (const load of H2LOAD) {
        for (const contender of [ours, peer])
          add(contender, `unary ${load.label}`, await unary(contender, load));
      }
      for (const callers of CALLERS) {
        for (const contender of [ours, peer]) {
          const { pids, commit } = contender;
          add(contender, `node ${callers}`, await runCallers(callers, seconds * 1000, pids, commit));
        }
      }
      const separate = await runCallers(MOST_CALLERS, seconds * 1000, peer.pids, () =>
        etcdClient.put(nextPut()),
      );
      add(peer, `separate ${MOST_CALLERS}`, separate);
    }
    // journal-client always makes separate commits, and is the journal's fastest client.
    reuse(ours, `separate ${MOST_CALLERS}`, `node ${MOST_CALLERS}`);
    reuse(ours, `fastest ${MOST_CALLERS}`, `node ${MOST_CALLERS}`);
    reuse(peer, `fastest ${MOST_CALLERS}`, 'unary 16x16');
    // These come last, because their large history would slow the other rows down.
    for (let at = 0; at < rounds; at += 1) {
      for (const contender of [ours, peer]) {
        const { pids, commitManyKeys } = contender;
        const figures = await runCallers(
          MOST_CALLERS / KEYS_PER_COMMIT,
          seconds * 1000,
          pids,
          commitManyKeys,
        );
        add(contender, `${KEYS_PER_COMMIT} keys`, figures);
      }
    }
    return report(ours, peer, await syncsPerCommit(ours), await syncsPerCommit(peer));
  } finally {
    etcdClient.close();
    journalClient.close();
    await Promise.all([etcd.stop(), journal.stop()]);
  }
}

function add({ name, samples }: Contender, label: string, figures: CommitFigures): void {
  samples.set(label, [...(samples.get(label) ?? []), figures]);
  printFigures(`${name.padEnd(8)} ${label.padEnd(16)}`, figures);
}

function reuse({ samples }: Contender, label: string, measured: string): void {
  samples.set(label, samples.get(measured) ?? []);
}

async function unary(contender: Contender, load: (typeof H2LOAD)[number]): Promise<CommitFigures> {
  const { name, pids, address, path, message } = contender;
  const before = cpuSeconds(pids);
  const { requestsPerSecond, failed, ...latency } = await h2load({ address, path, message, ...load });
  if (failed > 0) throw new Error(`${failed} requests to ${name} failed`);
  const cpuPerThousand = ((cpuSeconds(pids) - before) / load.requests) * 1000;
  return { commitsPerSecond: requestsPerSecond, ...latency, cpuPerThousand };
}

/** Counts the syncs of all three nodes with one caller. At least two per commit are needed for a durable majority. */
async function syncsPerCommit({ name, pids, commit }: Contender): Promise<Figures> {
  const commits = 200;
  const syncs = await countSyncs(pids, async () => {
    for (let n = 0; n < commits; n += 1) await commit();
  });
  if (syncs === undefined) {
    print(`${name}: strace cannot attach here; syncs were not counted`);
    return {};
  }
  const perCommit = round(syncs / commits);
  print(`${name.padEnd(8)} ${perCommit} syncs per commit on three nodes, with one caller`);
  return { syncs_per_commit: perCommit };
}

function report(ours: Contender, peer: Contender, oursSyncs: Figures, peerSyncs: Figures): BenchReport {
  const ratios: Record<string, number> = {};
  const figures = ({ samples }: Contender, label: string) => {
    const { commitsPerSecond, p50Ms, p99Ms, cpuPerThousand } = medianOf(samples.get(label) ?? []);
    return {
      commits_per_s: round(commitsPerSecond),
      rates: samples.get(label)?.map((each) => round(each.commitsPerSecond)),
      p50_ms: round(p50Ms),
      p99_ms: round(p99Ms),
      cpu_s_per_1000: round(cpuPerThousand),
    };
  };
  const all = (contender: Contender): Figures =>
    Object.fromEntries([...contender.samples.keys()].map((label) => [label, figures(contender, label)]));
  for (const label of ours.samples.keys()) {
    const [mine, theirs] = [figures(ours, label), figures(peer, label)];
    ratios[`${label} throughput`] = round(mine.commits_per_s / theirs.commits_per_s);
    if (label.endsWith(' 1') || label.endsWith('1x1'))
      ratios[`${label} p50`] = round(theirs.p50_ms / mine.p50_ms);
  }
  for (const [label, ratio] of Object.entries(ratios)) print(`${label.padEnd(26)} ${ratio} x etcd`);
  return { ours: { ...all(ours), ...oursSyncs }, peer: { ...all(peer), ...peerSyncs }, ratios };
}
