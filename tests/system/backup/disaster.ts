/**
 * Simulates the loss of a whole cluster: kills all nodes at a random time under load, and deletes their data. Then
 * restores the backup into a new cluster.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { JournalClient } from '@pact-journal/journal-client';
import type { ConfigEntry, EntrySeq } from '@pact-journal/journal-state';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import {
  verifyDataDirectory,
  Repository,
  type BackupSnapshotRecord,
  planRestore,
  type Target,
  backupSource,
  restore,
  type Restored,
  openStore,
  verifyBackup,
} from '@pact-journal/journal-backup/internal/backup';
import { isBackupError } from '@pact-journal/journal-backup';
import { raftMember } from '../../../apps/journal-server/src/server/raft/members.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

export interface DisasterOptions {
  /** An empty location for the backup. */
  readonly url: string;
  /** Returns a number in `[0, 1)`. */
  readonly random: () => number;
  readonly flags?: readonly string[];
}

export interface DisasterReport {
  readonly acknowledged: number;
  readonly restored: number;
  /** Number of acknowledged entries that were lost. All are newer than the reported lag. */
  readonly lost: number;
  readonly lagSeconds: number;
  readonly targets: readonly string[];
  /** Number of entries before the export. All are in the first snapshot, and are not separate restore points. */
  readonly before: number;
}

interface Acknowledged {
  readonly sequence: number;
  readonly index: number;
  readonly message: string;
  readonly atMs: number;
}

/** The last status of the export. */
interface Reported {
  readonly exportedIndex: number;
  readonly lagSeconds: number;
  /** Time of the request. All entries that were older than the lag at this time were exported. */
  readonly askedMs: number;
}

const WRITERS = 8;
/** Long enough for a busy machine. */
const TIMEOUT_MS = 90_000;

/** Throws if more data was lost than allowed, or if the restored data is wrong. */
export async function disaster(options: DisasterOptions): Promise<DisasterReport> {
  const { url, random } = options;
  const cluster = await TestCluster.prepare({
    nodes: 3,
    flags: ['--backup-url', url, '--backup-interval', '100ms', ...(options.flags ?? [])],
  });
  try {
    await cluster.startAll([], TIMEOUT_MS);
    const { acknowledged, reported } = await loseAll(cluster, random);
    return await new Aftermath(options, acknowledged, reported).check();
  } catch (error) {
    throw withLogs(error, cluster);
  } finally {
    await cluster.stop();
  }
}

async function loseAll(cluster: TestCluster, random: () => number): ReturnType<Load['end']> {
  try {
    const load = new Load(cluster, random);
    for (let left = Math.floor(random() * 4); left > 0; left -= 1) {
      await sleep(random() * 500);
      await load.handOver();
    }
    await load.untilReported();
    await sleep(300 + random() * 1_700);
    // Do not wait for anything before the nodes are killed.
    await cluster.stopAll('SIGKILL');
    return await load.end();
  } finally {
    await cluster.stop();
  }
}

/** Adds the logs of the nodes to an error. */
function withLogs(error: unknown, cluster: TestCluster): Error {
  const logs = cluster.places.map(({ id }) => `node ${String(id)}:\n${cluster.node(id).log}`);
  const message = error instanceof Error ? error.message : String(error);
  return new Error([message, ...logs].join('\n'), { cause: error });
}

class Load {
  readonly #acknowledged: Acknowledged[] = [];
  readonly #work: Promise<unknown>;
  readonly #journal: JournalClient;
  #reported: Reported | undefined;
  #ending = false;

  constructor(cluster: TestCluster, random: () => number) {
    const endpoints = cluster.places.map(({ grpc }) => grpc);
    this.#journal = new JournalClient({ endpoints, deadlineMs: 2_000, attemptTimeoutMs: 1_000 });
    const writers = Array.from({ length: WRITERS }, (_, writer) => this.#write(writer, random));
    this.#work = Promise.all([...writers, this.#watch()]);
  }

  /** Transfers leadership, if possible. */
  async handOver(): Promise<void> {
    await this.#journal.transferLeadership().catch(() => undefined);
  }

  /** Resolves when the export contains an acknowledged entry. */
  async untilReported(): Promise<void> {
    const deadline = performance.now() + TIMEOUT_MS;
    while ((this.#reported?.exportedIndex ?? 0) < (this.#acknowledged[20]?.index ?? Infinity)) {
      if (performance.now() > deadline) throw new Error('no acknowledged entry was exported in time');
      await sleep(20);
    }
  }

  async end(): Promise<{ readonly acknowledged: readonly Acknowledged[]; readonly reported: Reported }> {
    this.#ending = true;
    this.#journal.close();
    await this.#work;
    if (this.#reported === undefined) throw new Error('the lag was never reported');
    return { acknowledged: this.#acknowledged, reported: this.#reported };
  }

  async #write(writer: number, random: () => number): Promise<void> {
    for (let number = 0; !this.#ending; number += 1) {
      const message = `${String(writer)}/${String(number)}`;
      const kernel = { [`key-${String(number % 50)}`]: 'x'.repeat(10 + Math.floor(random() * 500)) };
      try {
        const { sequence, index } = await this.#journal.append(
          aCommit(vcluster(`v${String(writer % 3)}`), { kernel }, { message }),
        );
        this.#acknowledged.push({ sequence, index, message, atMs: performance.now() });
      } catch {
        // The entry was not acknowledged, so it can be lost.
      }
    }
  }

  async #watch(): Promise<void> {
    while (!this.#ending) {
      const askedMs = performance.now();
      try {
        const { exported_index: index, lag_seconds: lag } = await this.#journal.backupStatus();
        if (index !== null && lag !== null)
          this.#reported = { exportedIndex: index, lagSeconds: lag, askedMs };
      } catch {
        // Keep the last status.
      }
      await sleep(25);
    }
  }
}

class Aftermath {
  readonly #options: DisasterOptions;
  readonly #acknowledged: readonly Acknowledged[];
  readonly #reported: Reported;

  constructor(options: DisasterOptions, acknowledged: readonly Acknowledged[], reported: Reported) {
    this.#options = options;
    this.#acknowledged = acknowledged;
    this.#reported = reported;
  }

  async check(): Promise<DisasterReport> {
    const store = await openStore(this.#options.url);
    const directory = await mkdtemp(join(tmpdir(), 'pact-disaster-'));
    try {
      const repository = new Repository(store);
      const { findings } = await verifyBackup(repository);
      if (findings.length > 0) throw new Error(`the backup is damaged: ${JSON.stringify(findings)}`);
      const entries = await this.#checkWhole(repository);
      const oldest = await oldestOf(repository);
      const targets = [
        await this.#checkSequence(repository, join(directory, 'by-sequence'), entries, oldest),
        await this.#checkTime(repository, join(directory, 'by-time'), entries, oldest),
      ];
      await requireRefused(repository, oldest);
      const lost = this.#acknowledged.filter(({ sequence }) => sequence >= entries.length).length;
      return {
        acknowledged: this.#acknowledged.length,
        restored: entries.length,
        lost,
        lagSeconds: this.#reported.lagSeconds,
        targets,
        before: oldest.entries,
      };
    } finally {
      store.close();
      await rm(directory, { recursive: true, force: true });
    }
  }

  /** Restores the whole backup into three new nodes. Returns their entries. */
  async #checkWhole(repository: Repository): Promise<readonly ConfigEntry[]> {
    const cluster = await TestCluster.prepare({ nodes: 3 });
    try {
      const members = cluster.places.map(({ id, grpc, raft, metrics }) =>
        raftMember(id, raft, grpc, metrics, ''),
      );
      const plan = await planRestore(repository, { kind: 'end' });
      const { clusterId } = plan;
      const states: Restored[] = [];
      for (const { id, dataDir } of cluster.places) {
        states.push(
          await restore(backupSource(repository, plan), {
            dataDir,
            clusterId,
            nodeId: id,
            members,
            learners: [],
          }),
        );
      }
      if (new Set(states.map(({ digest }) => digest)).size !== 1)
        throw new Error('the restored nodes differ');
      await cluster.startAll(['--cluster-id', clusterId], TIMEOUT_MS);
      const entries = await readAll(cluster);
      this.#requireAcknowledged(entries);
      await requireEqualReplicas(cluster);
      return entries;
    } finally {
      await cluster.stop();
    }
  }

  #requireAcknowledged(entries: readonly ConfigEntry[]): void {
    const { exportedIndex, lagSeconds, askedMs } = this.#reported;
    for (const { sequence, index, message, atMs } of this.#acknowledged) {
      const promised = index <= exportedIndex || atMs < askedMs - lagSeconds * 1_000;
      const found = entries[sequence];
      if (found === undefined && promised)
        throw new Error(
          `entry ${String(sequence)} (${message}) is missing although it was reported as exported`,
        );
      if (found !== undefined && found.message !== message)
        throw new Error(`entry ${String(sequence)} is ${String(found.message)}, acknowledged was ${message}`);
    }
  }

  async #checkSequence(
    repository: Repository,
    dataDir: string,
    entries: readonly ConfigEntry[],
    oldest: BackupSnapshotRecord,
  ): Promise<string> {
    const first = Math.max(0, oldest.entries - 1);
    const sequence = first + Math.floor(this.#options.random() * (entries.length - first));
    await this.#checkPoint(repository, dataDir, { kind: 'sequence', sequence }, entries[sequence]);
    return `sequence ${String(sequence)}`;
  }

  async #checkTime(
    repository: Repository,
    dataDir: string,
    entries: readonly ConfigEntry[],
    oldest: BackupSnapshotRecord,
  ): Promise<string> {
    const first = Date.parse(oldest.entries === 0 ? (entries[0]?.timestamp ?? '') : oldest.clock);
    const last = Date.parse(entries.at(-1)?.timestamp ?? '');
    const time = new Date(first + Math.floor(this.#options.random() * (last - first))).toISOString();
    const expected = entries.findLast(({ timestamp }) => timestamp <= time);
    await this.#checkPoint(repository, dataDir, { kind: 'time', time }, expected);
    return time;
  }

  async #checkPoint(
    repository: Repository,
    dataDir: string,
    target: Target,
    last: ConfigEntry | undefined,
  ): Promise<void> {
    const plan = await planRestore(repository, target);
    const members = [raftMember(1, '127.0.0.1:1', '127.0.0.1:2', '', '')];
    const { clusterId } = plan;
    await restore(backupSource(repository, plan), { dataDir, clusterId, nodeId: 1, members, learners: [] });
    const { findings, state } = await verifyDataDirectory(dataDir);
    if (findings.length > 0) throw new Error(`what was restored is damaged: ${findings.join('; ')}`);
    if (state?.headHash !== last?.hash || state?.entryCount !== (last?.sequence ?? -1) + 1) {
      throw new Error(
        `${JSON.stringify(target)} resulted in ${String(state?.entryCount)} entries with head ${String(state?.headHash)}, expected ${String(last?.sequence)} with ${String(last?.hash)}`,
      );
    }
  }
}

async function oldestOf(repository: Repository): Promise<BackupSnapshotRecord> {
  const [first] = await repository.snapshots();
  if (first === undefined) throw new Error('no snapshot');
  return repository.snapshot(first.key);
}

/** Checks that no point before the first snapshot can be restored. */
async function requireRefused(repository: Repository, oldest: BackupSnapshotRecord): Promise<void> {
  if (oldest.entries < 2) return;
  const outcome = await planRestore(repository, { kind: 'sequence', sequence: oldest.entries - 2 }).then(
    () => 'planned',
    (error: unknown) => (isBackupError(error) ? error.code : error),
  );
  if (outcome !== 'noSuchPoint')
    throw new Error(`a point before the first snapshot: ${String(outcome)}`, { cause: outcome });
}

async function readAll(cluster: TestCluster): Promise<readonly ConfigEntry[]> {
  const journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  try {
    const entries: ConfigEntry[] = [];
    for await (const entry of journal.entries({ from_sequence: 0 as EntrySeq })) entries.push(entry);
    return entries;
  } finally {
    journal.close();
  }
}

/** Checks that all members have the same digest at the same index. */
async function requireEqualReplicas(cluster: TestCluster): Promise<void> {
  const journals = cluster.places.map(({ grpc }) => new JournalClient({ endpoints: [grpc] }));
  try {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const digests = await Promise.all(journals.map((journal) => journal.digest()));
      if (new Set(digests.map(({ applied_index: index }) => index)).size === 1) {
        if (new Set(digests.map(({ digest }) => digest)).size === 1) return;
        throw new Error(`the replicas differ: ${JSON.stringify(digests)}`);
      }
      if (performance.now() > deadline) throw new Error('the members did not reach the same index in time');
      await sleep(50);
    }
  } finally {
    for (const journal of journals) journal.close();
  }
}
