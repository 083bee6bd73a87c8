/**
 * Stores writes on the local disk and forwards them to the journal in the background. So a compute node never waits for
 * the journal, and loses nothing while it is not available.
 */
import { randomUUID } from 'node:crypto';
import { appendFile, mkdir, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newOperationToWire } from '@pact-journal/journal-proto';
import { parseNewEntry, type NewAdminOperation, type NewConfigEntry } from '@pact-journal/journal-state';
import type { JournalClient } from '../client.ts';
import { JournalClientError } from '../errors.ts';
import { asClientError } from '../failures.ts';
import { forwardAll } from './forwarder.ts';
import { lockSpool, readFields } from './lock.ts';
import { encodeRecord } from './record.ts';
import type { SpooledWrite, SpoolRecord } from './record.ts';
import { SpoolSegments } from './segments.ts';
import { syncDirectory, reasonOf } from '@pact-journal/utilities/internal/system';

export interface SpoolOptions {
  /** Created if it does not exist. Only one process can use it at a time. */
  readonly directory: string;
  /** The client that forwards the writes. The spool does not close it. */
  readonly client: Pick<JournalClient, 'append' | 'recordOperation'>;
  /** Limit on the spool's files, in bytes. More writes fail with `spoolFull`. Default 64 MiB. */
  readonly maxBytes?: number;
  /** Records per batch. Default 256. */
  readonly batchSize?: number;
  /** Receives events that operators should see. Must not throw. */
  readonly onEvent?: (event: SpoolEvent) => void;
}

export type SpoolEvent =
  /** The journal is not available. The writes are kept and repeated. */
  | { readonly type: 'waiting'; readonly reason: string }
  /** The journal will never accept this record. `rejected.jsonl` contains it. */
  | { readonly type: 'rejected'; readonly number: number; readonly reason: string }
  /** Some lines are damaged. A copy of their file was kept. */
  | { readonly type: 'damaged'; readonly file: string; readonly lines: number }
  /** The disk failed. The spool accepts no more writes. */
  | { readonly type: 'failed'; readonly reason: string };

export interface SpoolStatus {
  /** The number of records that wait to be forwarded. */
  readonly waiting: number;
  readonly sizeBytes: number;
  /** The number of records forwarded since the spool was opened. */
  readonly forwarded: number;
  readonly rejected: number;
}

interface QueuedWrite {
  readonly write: SpooledWrite;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const MIB = 1024 * 1024;
const REJECTED_BYTES_MAX = 4 * MIB;

/** A spool. Open it with {@link openSpool}. */
export class Spool {
  readonly #options: Required<Omit<SpoolOptions, 'onEvent'>> & Pick<SpoolOptions, 'onEvent'>;
  readonly #id: string;
  readonly #segments: SpoolSegments;
  readonly #unlock: () => Promise<void>;
  readonly #stop = new AbortController();
  /** The last operation on the files. They run one after another. */
  #turn: Promise<unknown> = Promise.resolve();
  #queue: QueuedWrite[] = [];
  #writing = false;
  #forwarding: Promise<void> | undefined;
  #forwarded = 0;
  #rejected = 0;
  #failure: JournalClientError | undefined;
  #closed: Promise<void> | undefined;

  private constructor(
    options: SpoolOptions,
    id: string,
    segments: SpoolSegments,
    unlock: () => Promise<void>,
  ) {
    this.#options = { maxBytes: 64 * MIB, batchSize: 256, ...options };
    this.#id = id;
    this.#segments = segments;
    this.#unlock = unlock;
    this.#forwardSoon();
  }

  static async open(options: SpoolOptions): Promise<Spool> {
    const { directory, maxBytes = 64 * MIB, onEvent } = options;
    await mkdir(directory, { recursive: true });
    const unlock = await lockSpool(directory);
    try {
      const id = await spoolId(directory);
      const segments = await SpoolSegments.open({
        directory,
        segmentBytes: Math.max(1, Math.min(MIB, Math.floor(maxBytes / 8))),
        onDamage: (file, lines) => onEvent?.({ type: 'damaged', file, lines }),
      });
      return new Spool(options, id, segments, unlock);
    } catch (error) {
      await unlock();
      throw error;
    }
  }

  /**
   * Stores an entry. Resolves when it is durable on the local disk; the spool forwards it later. Fails with
   * `spoolFull`, `spoolFailed`, `malformed` or `closed`, and then nothing is stored.
   */
  async append(entry: NewConfigEntry): Promise<void> {
    const doing = `spooling a ${entry.entry_type} entry`;
    this.#check(doing, () => parseNewEntry(entry, 'entry'));
    await this.#keep(doing, { kind: 'entry', value: entry });
  }

  /** Stores an operation, like {@link append}. */
  async recordOperation(operation: NewAdminOperation): Promise<void> {
    const doing = `spooling operation ${operation.operation_id}`;
    this.#check(doing, () => newOperationToWire(operation));
    await this.#keep(doing, { kind: 'operation', value: operation });
  }

  status(): SpoolStatus {
    return {
      waiting: this.#segments.next - this.#segments.cursor,
      sizeBytes: this.#segments.sizeBytes,
      forwarded: this.#forwarded,
      rejected: this.#rejected,
    };
  }

  /** Resolves when all stored writes are forwarded, or when forwarding ends because the spool closes or failed. */
  async drain(): Promise<void> {
    while (this.#forwarding !== undefined || this.#writing) {
      await this.#turn;
      await this.#forwarding;
    }
  }

  /** Stops forwarding. The other writes stay on disk and are forwarded after the next start. */
  close(): Promise<void> {
    this.#closed ??= this.#shutDown();
    return this.#closed;
  }

  async #shutDown(): Promise<void> {
    this.#stop.abort(new JournalClientError('closed', 'the spool was closed'));
    await this.drain();
    await this.#exclusively(() => this.#segments.close());
    await this.#unlock();
  }

  #check(doing: string, carry: () => unknown): void {
    if (this.#closed !== undefined) throw new JournalClientError('closed', `${doing}: the spool was closed`);
    if (this.#failure !== undefined) throw this.#failure;
    try {
      carry();
    } catch (error) {
      throw asClientError(error, doing);
    }
  }

  /** Writes that arrive while the disk is busy share the next write to disk. */
  async #keep(doing: string, write: SpooledWrite): Promise<void> {
    // The caller can change its object while the write waits in the queue.
    const copy = JSON.parse(JSON.stringify(write)) as SpooledWrite;
    const kept = new Promise<void>((resolve, reject) => {
      this.#queue.push({ write: copy, resolve, reject });
    });
    if (!this.#writing) {
      this.#writing = true;
      void this.#exclusively(() => this.#write(doing));
    }
    await kept;
  }

  async #write(doing: string): Promise<void> {
    while (this.#queue.length > 0) await this.#writeTogether(doing, this.#queue.splice(0));
    this.#writing = false;
    this.#forwardSoon();
  }

  async #writeTogether(doing: string, queued: readonly QueuedWrite[]): Promise<void> {
    const room = this.#options.maxBytes - this.#segments.sizeBytes;
    const lines: Buffer[] = [];
    let bytes = 0;
    for (const { write } of queued) {
      const line = encodeRecord({ number: this.#segments.next + lines.length, write });
      if (bytes + line.length > room) break;
      bytes += line.length;
      lines.push(line);
    }
    const [kept, refused] = [queued.slice(0, lines.length), queued.slice(lines.length)];
    const settle = (writes: readonly QueuedWrite[], error: JournalClientError): void => {
      for (const { reject } of writes) reject(error);
    };
    if (this.#failure !== undefined) {
      settle(queued, this.#failure);
      return;
    }
    const usage = `it has ${this.#segments.sizeBytes} of at most ${this.#options.maxBytes} bytes`;
    settle(refused, this.#full(doing, usage));
    if (kept.length === 0) return;
    try {
      if (await this.#segments.append(Buffer.concat(lines), kept.length))
        for (const { resolve } of kept) resolve();
      else settle(kept, this.#full(doing, `the disk of ${this.#options.directory} is full`));
    } catch (error) {
      settle(kept, this.#fail(error));
    }
  }

  #full(doing: string, why: string): JournalClientError {
    return new JournalClientError(
      'spoolFull',
      `${doing}: the spool is full: ${why}; the spool needs a connection to the journal to forward its writes`,
    );
  }

  /** Rejects all further writes. After a failed write, the disk may have lost data that it reported as written. */
  #fail(cause: unknown): JournalClientError {
    const reason = reasonOf(cause);
    this.#failure ??= new JournalClientError(
      'spoolFailed',
      `the spool ${this.#options.directory} accepts no more writes: ${reason}; repair the disk and open the spool again`,
      { cause },
    );
    this.#stop.abort(this.#failure);
    this.#options.onEvent?.({ type: 'failed', reason });
    return this.#failure;
  }

  #forwardSoon(): void {
    if (this.#forwarding !== undefined || this.#stop.signal.aborted) return;
    if (this.#segments.cursor === this.#segments.next) return;
    this.#forwarding = this.#forward().finally(() => {
      this.#forwarding = undefined;
      this.#forwardSoon();
    });
  }

  async #forward(): Promise<void> {
    const { client, batchSize, onEvent } = this.#options;
    const host = {
      client,
      batchSize,
      requestId: ({ number }: SpoolRecord) => `${this.#id}-${number}`,
      read: (maxCount: number) => this.#exclusively(() => this.#segments.read(maxCount)),
      advance: (number: number) => this.#exclusively(() => this.#segments.advance(number)),
      rejected: async (record: SpoolRecord, reason: string) => {
        await keepRejected(this.#options.directory, `${JSON.stringify({ reason, ...record })}\n`);
        this.#rejected += 1;
        onEvent?.({ type: 'rejected', number: record.number, reason });
      },
      forwarded: (count: number) => {
        this.#forwarded += count;
      },
      waiting: (reason: string) => onEvent?.({ type: 'waiting', reason }),
    };
    try {
      await forwardAll(host, this.#stop.signal);
    } catch (error) {
      this.#fail(error);
    }
  }

  async #exclusively<Result>(work: () => Promise<Result>): Promise<Result> {
    const mine = this.#turn.then(work, work);
    this.#turn = mine.catch(() => undefined);
    return await mine;
  }
}

/** Opens a spool and forwards the writes of earlier processes. Fails with `spoolLocked`. */
export function openSpool(options: SpoolOptions): Promise<Spool> {
  return Spool.open(options);
}

/** Keeps rejected records in two files of limited size. The oldest records are deleted. */
async function keepRejected(directory: string, line: string): Promise<void> {
  const path = join(directory, 'rejected.jsonl');
  await appendFile(path, line);
  if ((await stat(path)).size > REJECTED_BYTES_MAX) await rename(path, join(directory, 'rejected.old.jsonl'));
}

/** Returns the ID of the spool, which is part of each request ID. It is durable before the first record. */
async function spoolId(directory: string): Promise<string> {
  const path = join(directory, 'spool.json');
  const { id: known } = await readFields(path);
  if (typeof known === 'string') return known;
  const id = randomUUID();
  await writeFile(path, `${JSON.stringify({ id })}\n`, { flush: true });
  await syncDirectory(directory);
  return id;
}
