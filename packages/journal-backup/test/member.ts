/** A member without Raft and without a network: a committed log, its journal, and snapshots on a disk in memory. */
import { encodeCommand, JournalState, RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { aCommit, at } from '@pact-journal/journal-state/testing';
import {
  toLogIndex,
  toNodeId,
  toTerm,
  type Entry,
  type Member,
  type StoredSnapshot,
} from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { FaultyFileSystem } from '@pact-journal/wal-storage/testing';
import type { Checkpoint } from '../src/format/log-batch.ts';
import type { CommittedLog } from '../src/internal/backup.ts';

export const CLUSTER = 'site';

export const aMember = (id: number): Member => ({
  id: toNodeId(id),
  address: `member-${id}:9444`,
  attributes: { grpc: `member-${id}:9443` },
});

export class ModelMember implements CommittedLog {
  readonly state = new JournalState({ sha256: nativeSha256 });
  readonly #storage = openWalStorage({
    dataDir: '/data',
    clusterId: CLUSTER,
    nodeId: 1,
    payload: 'json',
    fileSystem: new FaultyFileSystem(),
  });
  readonly snapshots = this.#storage.snapshots;
  /** All entries from index 1, including the compacted ones. */
  readonly log: Entry[] = [];
  /** The state after each log index. */
  readonly checkpoints = new Map<number, Checkpoint>();
  readonly #listeners = new Set<() => void>();
  #firstIndex = 1;
  #opened: Promise<unknown> | undefined;
  term = 1;

  /** Applies these entries, or founds a new journal. */
  constructor(entries?: readonly Entry[]) {
    for (const entry of entries ?? []) this.apply(entry);
    if (entries !== undefined) return;
    this.#append(new Uint8Array());
    this.submit({ type: 'RaiseFeatureLevel' });
  }

  /** Returns another member that has applied the same log, up to an index. */
  copy(lastIndex = this.appliedIndex()): ModelMember {
    return new ModelMember(this.log.slice(0, lastIndex));
  }

  /** Begins the next term with an empty entry, as a new leader does. */
  elect(): this {
    this.term += 1;
    this.#append(new Uint8Array());
    return this;
  }

  /** Appends one journal entry per value. */
  commit(...values: readonly number[]): this {
    for (const value of values)
      this.submit({ type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.swappiness': value } }) });
    return this;
  }

  /** By default, the time of a command is its log index, in seconds after the epoch of the tests. */
  submit(command: JournalCommand, time = at(this.appliedIndex() + 1)): void {
    this.#append(encodeCommand({ command, rules: RULES_NEWEST, time }));
  }

  apply(entry: Entry): void {
    const { state } = this;
    if (entry.type === 'normal' && entry.data.length > 0) {
      const { result } = state.applyBytes(entry.data);
      if (result.type === 'ValidationError') throw new Error(result.reason);
    }
    this.log.push(entry);
    this.term = entry.term;
    const { index } = entry;
    const { headHash, entryCount: entries } = state;
    this.checkpoints.set(index, { index, digest: state.digest(), headHash, entries });
    for (const listener of this.#listeners) listener();
  }

  /** Drops the whole log and the records of earlier states, as after the installation of a snapshot. */
  compact(): this {
    this.#firstIndex = this.appliedIndex() + 1;
    for (const index of this.checkpoints.keys())
      if (index < this.appliedIndex()) this.checkpoints.delete(index);
    return this;
  }

  /** Saves the present state. */
  async snapshot(): Promise<StoredSnapshot> {
    this.#opened ??= this.#storage.log.open().then(() => this.snapshots.open());
    await this.#opened;
    const latest = this.snapshots.latest();
    return latest?.meta.index === this.appliedIndex() ? latest : this.saveIn(this.snapshots);
  }

  saveIn(snapshots: ModelMember['snapshots'], members = [aMember(1)]): Promise<StoredSnapshot> {
    const voters = members.map(({ id }) => id);
    const confState = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    const position = { index: toLogIndex(this.appliedIndex()), term: toTerm(this.term) };
    const content = this.state.snapshot();
    return snapshots
      .save({ ...position, confState, members, groupId: 'first-group' }, content)
      .finally(() => content.release());
  }

  firstIndex(): number {
    return this.#firstIndex;
  }

  appliedIndex(): number {
    return this.log.length;
  }

  entries(low: number, high: number): readonly Entry[] {
    if (low < this.#firstIndex) throw new Error(`entry ${low} is compacted`);
    return this.log.slice(low - 1, high - 1);
  }

  checkpoint(atOrBefore: number): Checkpoint | undefined {
    return [...this.checkpoints.values()].findLast(({ index }) => index <= atOrBefore);
  }

  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #append(data: Uint8Array): void {
    this.apply({ index: toLogIndex(this.appliedIndex() + 1), term: toTerm(this.term), type: 'normal', data });
  }
}
