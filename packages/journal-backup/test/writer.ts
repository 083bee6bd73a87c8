/** Connects a member to a store, as the server does. */
import { EventEmitter, once } from 'node:events';
import { anOperation, at } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished } from 'vitest';
import {
  archiveSegment,
  BackupClaim,
  CHAIN_START,
  Exporter,
  Repository,
  scrubBackup,
  segmentOf,
  SnapshotUploader,
  verifyBackup,
  type BackupLoss,
  type ChunkSources,
  type ScrubDepth,
  type SnapshotUpload,
} from '../src/internal/backup.ts';
import { CLUSTER, ModelMember } from './member.ts';
import { MemoryStore } from './memory-store.ts';

export const NEVER = new AbortController().signal;
const YEAR_MS = 365 * 86_400_000;

export class BackupWriter {
  readonly member: ModelMember;
  readonly store: MemoryStore;
  readonly repository: Repository;
  readonly claim: BackupClaim;
  readonly uploader: SnapshotUploader;
  /** The indexes that the export has reported as restorable. */
  readonly exported: number[] = [];
  /** The indexes after which the export has reported a gap. */
  readonly gaps: number[] = [];
  /** The keys of the repaired objects. */
  readonly repaired: string[] = [];
  hasQuorum = true;
  refusal: string | undefined;
  retention = { keepCount: 100, keepAgeMs: YEAR_MS };
  sources: ChunkSources = () => [this.member.snapshots];
  readonly #events = new EventEmitter();
  readonly #clusterId: string;
  #exporter: Exporter | undefined;

  constructor(member = new ModelMember(), store = new MemoryStore(), clusterId = CLUSTER) {
    this.member = member;
    this.store = store;
    this.#clusterId = clusterId;
    this.repository = new Repository(store);
    this.claim = new BackupClaim({
      ...this.#parts(),
      journal: () => member.state,
      catchUp: () => Promise.resolve(this.hasQuorum),
      onRepair: (key) => void this.repaired.push(key),
      moveCursor: (cursor) => Promise.resolve(member.submit({ type: 'MoveCursor', cursor })),
    });
    this.uploader = new SnapshotUploader({
      ...this.#parts(),
      claim: this.claim,
      snapshots: member.snapshots,
      sources: (signal) => this.sources(signal),
      onRepair: (key) => void this.repaired.push(key),
      now: () => new Date().toISOString(),
    });
  }

  #parts() {
    const { repository, member } = this;
    return { repository, clusterId: this.#clusterId, nodeId: 1, log: member, take: () => member.snapshot() };
  }

  /** Starts the export in the present term, unless it runs. */
  start(): Exporter {
    if (this.#exporter !== undefined) return this.#exporter;
    const ignore = (): void => undefined;
    this.#exporter = new Exporter(
      {
        ...this.#parts(),
        claim: this.claim,
        uploader: this.uploader,
        intervalMs: 0,
        snapshotIntervalMs: YEAR_MS,
        retention: this.retention,
        leadsIn: () => Promise.resolve(this.hasQuorum),
        refusal: () => this.refusal,
        observer: {
          exported: (index) => {
            this.exported.push(index);
            this.#events.emit('exported');
          },
          gap: (index) => void this.gaps.push(index),
          failed: (_part, error) => void this.#events.emit('failed', error),
          pruned: () => void this.#events.emit('pruned'),
          sent: ignore,
          snapshot: ignore,
          recovered: ignore,
          notPruned: ignore,
        },
      },
      this.member.term,
    );
    onTestFinished(() => this.stop());
    return this.#exporter;
  }

  stop(): void {
    this.#exporter?.stop();
    this.#exporter = undefined;
  }

  /** Resolves with the argument of the next event. The export prunes after each of its restore points. */
  async next(event: 'exported' | 'failed' | 'pruned'): Promise<unknown> {
    const values: unknown[] = await once(this.#events, event);
    return values[0];
  }

  /** Exports the whole log. The second round covers the command with which the cluster remembers its backup. */
  async flush(): Promise<void> {
    await this.start().flush();
    await this.start().flush();
  }

  /** Commits each value, and exports it as a separate log object. */
  async export(...values: readonly number[]): Promise<void> {
    await this.flush();
    for (const value of values) {
      this.member.commit(value);
      await this.start().flush();
    }
  }

  createPoint(): Promise<SnapshotUpload> {
    return this.uploader.upload(undefined, NEVER);
  }

  /** Returns the damage that remains. */
  async scrub(depth: ScrubDepth = 'all'): Promise<BackupLoss[]> {
    const losses: BackupLoss[] = [];
    const pass = {
      ...this.#parts(),
      claim: this.claim,
      term: this.member.term,
      sources: this.sources,
      signal: NEVER,
      onRepair: (key: string) => void this.repaired.push(key),
      onLoss: (loss: BackupLoss) => void losses.push(loss),
    };
    await scrubBackup(pass, depth, this.member.state.audit.archive);
    return losses;
  }

  /** Returns the keys of the objects that `verify` rejects. */
  async findings(): Promise<string[]> {
    return (await verifyBackup(this.repository)).findings.map(({ key }) => key);
  }

  /** Expects an undamaged backup that ends with the present state of the member. */
  async expectComplete(gaps = 0): Promise<void> {
    const { findings, index, state, gaps: found } = await verifyBackup(this.repository);
    expect({ findings, index, digest: state?.digest(), gaps: found }).toEqual({
      findings: [],
      index: this.member.appliedIndex(),
      digest: this.member.state.digest(),
      gaps,
    });
  }

  /** Expects that `work` rejects with the code, and does not change the store. */
  async expectRefusal(work: () => Promise<unknown>, code: string): Promise<void> {
    const before = new Map(this.store.objects);
    await expect(work()).rejects.toMatchObject({ code });
    expect(this.store.objects).toEqual(before);
  }
}

/** Returns the stopped writer of a backup. It has a restore point with sequence 0, and a log object per later value. */
export async function aBackup(...values: readonly number[]): Promise<BackupWriter> {
  const writer = new BackupWriter(new ModelMember().commit(0));
  await writer.export(...values);
  writer.stop();
  return writer;
}

/** Records enough operations for one segment, and moves it to the archive. */
export async function archiveRecords({ member, store, repository }: BackupWriter): Promise<void> {
  // A segment is sealed at 1 MiB.
  const detail = 'x'.repeat(60_000);
  for (let count = 0; count < 19; count += 1)
    member.submit({ type: 'RecordOperation', operation: anOperation(`op-${count}`, { detail }) }, at(100));
  const section = member.state.snapshot().sections.find(({ key }) => segmentOf('operations', key));
  const records = Array.from(section?.records() ?? [], (each) => each.slice());
  const chain = await archiveSegment(store, CHAIN_START, records, NEVER);
  const { createdAt } = await repository.requireIdentity();
  const part = { ...chain, backup_created_at: createdAt, timestamp: at(100), url: store.url };
  member.submit({ type: 'ArchiveOperations', part }, '2100-01-01T00:00:00.000Z');
}
