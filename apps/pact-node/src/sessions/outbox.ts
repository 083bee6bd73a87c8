/**
 * The records that the journal does not have yet. One file holds them together with the position in journald, and a batch is stored
 * before it is sent. So a new process repeats the same batch, and reads no line twice.
 */
import { randomBytes } from 'node:crypto';
import { truncateSync, writeFileSync } from 'node:fs';
import type { ActivityBatch, NodeActivity } from '@pact-journal/journal-state/internal/history';
import { readJson, statOf, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { timeOf, type SessionSpan } from './tracker.ts';

type Batch = Omit<ActivityBatch, 'node_id'>;

interface StoredOutbox {
  readonly format: 1;
  readonly node: string;
  readonly spans: SessionSpan[];
  readonly records: NodeActivity[];
  batch?: Batch | undefined;
  dropped?: { readonly count: number; readonly from: string; readonly to: string } | undefined;
  /** The newest boot that has a record. */
  boot?: string;
  cursor?: string | undefined;
  /** All lines before this time are read. Undefined while recording is off. */
  readUntilMs?: number | undefined;
  /** When the policy has last ended the recording. */
  endedMs?: number;
  /** The process has ended because the system shuts down. */
  isShutDown?: boolean;
}

const WAITING_BYTES_MAX = 4 * 1024 * 1024;
const BATCH_BYTES_MAX = 96 * 1024;
const BATCH_RECORDS_MAX = 500;

const sizeOf = (record: NodeActivity): number => Buffer.byteLength(JSON.stringify(record));
/** Replaces half of a surrogate pair. */
const wellFormed = (text: string): string => Buffer.from(text).toString();

/** The second path is for a full disk. */
export const outboxPaths = ({ state, run }: Host): readonly [string, string] => [
  `${state}/sessions.json`,
  `${run}/sessions.json`,
];

export class RecordOutbox {
  readonly stored: StoredOutbox;
  readonly #paths: readonly [string, string];
  readonly #stream = randomBytes(8).toString('hex');
  #next = 0;
  #sizeBytes: number;
  #saved = '';

  constructor(host: Host, node: string) {
    const [disk, memory] = (this.#paths = outboxPaths(host));
    const found = (readJson(memory) ?? readJson(disk)) as Partial<StoredOutbox> | null | undefined;
    const isValid = found?.format === 1 && Array.isArray(found.spans) && Array.isArray(found.records);
    // An image can come from another node.
    this.stored = { format: 1, node, spans: [], records: [], ...(isValid && found.node === node && found) };
    this.#sizeBytes = this.stored.records.reduce((sum, record) => sum + sizeOf(record), 0);
    if (isValid || (statOf(disk) ?? statOf(memory)) === undefined) return;
    this.stored.readUntilMs = host.clock.nowMs();
    this.add({
      type: 'gap',
      at: timeOf(host.clock.nowMs()),
      detail: `earlier records can be missing: ${disk} was lost, or its disk was full`,
    });
  }

  get isEmpty(): boolean {
    return this.stored.records.length === 0 && (this.stored.batch ?? this.stored.dropped) === undefined;
  }

  /** A reader that can wait should do so. */
  get isCrowded(): boolean {
    return this.#sizeBytes > WAITING_BYTES_MAX / 2;
  }

  /** Counts the record as dropped if too many wait. */
  add({ person, detail, ...rest }: NodeActivity): void {
    const { records, dropped } = this.stored;
    const record = {
      ...rest,
      detail: wellFormed(detail),
      ...(person && { person: wellFormed(person.trim().slice(0, 200)) || '?' }),
    };
    if (this.#sizeBytes >= WAITING_BYTES_MAX) {
      this.stored.dropped = {
        count: (dropped?.count ?? 0) + 1,
        from: dropped?.from ?? record.at,
        to: record.at,
      };
      return;
    }
    records.push(record);
    this.#sizeBytes += sizeOf(record);
  }

  /** Returns the batch to send, after it is stored. Throws like `save`. */
  nextBatch(): Batch | undefined {
    const { stored } = this;
    if (stored.dropped !== undefined && this.#sizeBytes < WAITING_BYTES_MAX) {
      const { count, from, to } = stored.dropped;
      stored.dropped = undefined;
      this.add({
        type: 'gap',
        at: from,
        detail: `${String(count)} records until ${to} were dropped, because too many waited for the journal`,
      });
    }
    if (stored.batch === undefined && stored.records.length > 0) {
      let bytes = 0;
      const { length } = stored.records
        .slice(0, BATCH_RECORDS_MAX)
        .filter((record) => (bytes += sizeOf(record)) <= BATCH_BYTES_MAX);
      stored.batch = { stream: this.#stream, first: this.#next, records: stored.records.splice(0, length) };
      this.#next += length;
      for (const record of stored.batch.records) this.#sizeBytes -= sizeOf(record);
    }
    this.save();
    return stored.batch;
  }

  /** Throws if neither the disk nor the memory has room. */
  save(): void {
    const [[disk, memory], text] = [this.#paths, JSON.stringify(this.stored)];
    if (text === this.#saved) return;
    try {
      writeDurably(disk, text);
      // The empty file shows that this boot has had an outbox.
      writeFileSync(memory, '');
    } catch {
      writeDurably(memory, text);
      // After a reboot, the outdated file would repeat records.
      if (statOf(disk) !== undefined) truncateSync(disk);
    }
    this.#saved = text;
  }
}
