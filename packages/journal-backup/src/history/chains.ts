/** Verifies hash chains one part at a time, so that the memory does not depend on their length. */
import { hash } from 'node:crypto';
import {
  canonicalJson,
  findBrokenLink,
  JournalStateError,
  type EntrySeq,
  type JournalState,
} from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import type { HeldSnapshot } from '@pact-journal/wal-storage/internal/history';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';

/** The end of a verified part of a chain: the number of records up to there, and the hash of the last one. */
export interface ChainEnd {
  readonly end: number;
  readonly hash: string;
}

const hashOf = (text: string): string => `sha256:${hash('sha256', text, 'hex')}`;

export const CHAIN_START: ChainEnd = { end: 0, hash: hashOf('') };

/** Returns the end of the chain after these records, or the position of the first one with a wrong hash. */
export function continueChain(before: ChainEnd, records: readonly Uint8Array[]): ChainEnd | number {
  const last = records.at(-1);
  if (last === undefined) return before;
  let sizeBytes = 0;
  const ends = Uint32Array.from(records, ({ length }) => (sizeBytes += length));
  // The check needs a `slice` that copies, which a Buffer does not have.
  const bytes = new Uint8Array(Buffer.concat(records));
  const stretch = { first: before.end, previousHash: before.hash, bytes, ends };
  const broken = findBrokenLink(stretch, nativeSha256);
  if (broken >= 0) return broken;
  const claimed = /,"hash":"([^"]*)"/u.exec(Buffer.from(last).toString('latin1'))?.[1] ?? '';
  return { end: before.end + records.length, hash: claimed };
}

/** Returns the first and the last record of a sealed segment of this log, or undefined for another key. */
export function segmentOf(
  log: 'entries' | 'operations',
  key: string,
): { readonly first: number; readonly last: number } | undefined {
  const [, name, first, last] = /^([a-z]+)\/(\d+)-(\d+)/u.exec(key) ?? [];
  return name === log ? { first: Number(first), last: Number(last) } : undefined;
}

/** Verifies the history that a restored state has left on disk. It reads a section that several snapshots share only once. */
export class HistoryCheck {
  /** The result of each verified section, by the hash before it and the hashes of its chunks. */
  readonly #verified = new Map<string, ChainEnd>();
  readonly #slicer = new TimeSlicer();

  /**
   * Rejects with the JournalStateError `snapshotDamaged`, or with an error of the store. Calls `onEntries` with the number
   * of verified entries.
   */
  async run(state: JournalState, held: HeldSnapshot, onEntries?: (entries: number) => void): Promise<void> {
    const entries = await this.#sealed('entries', CHAIN_START, held, onEntries);
    const newEntries = state.entries({ from_sequence: entries.end as EntrySeq });
    checkTail('entries', entries, newEntries, { end: state.entryCount, hash: state.headHash });
    const operations = await this.#sealed('operations', state.audit.archive.at(-1) ?? CHAIN_START, held);
    const newOperations = state.operations({ from: operations.end });
    checkTail('operations', operations, newOperations, {
      end: state.operationCount,
      hash: state.operationHeadHash,
    });
    onEntries?.(state.entryCount);
  }

  async #sealed(
    log: 'entries' | 'operations',
    start: ChainEnd,
    held: HeldSnapshot,
    onProgress?: (end: number) => void,
  ): Promise<ChainEnd> {
    let chain = start;
    for (const key of held.keys()) {
      const segment = segmentOf(log, key);
      if (segment === undefined) continue;
      const id = [chain.hash, ...held.chunksOf(key).map(({ sha256 }) => sha256)].join();
      const next = this.#verified.get(id) ?? continueChain(chain, held.read(key));
      if (typeof next === 'number') throw brokenAt(key, next);
      if (segment.first !== chain.end || segment.last + 1 !== next.end) throw brokenAt(key, chain.end);
      this.#verified.set(id, next);
      chain = next;
      onProgress?.(chain.end);
      if (this.#slicer.isUsedUp) await this.#slicer.pause();
    }
    return chain;
  }
}

/** Checks that the records after the sealed segments lead to the head of the chain. */
function checkTail(
  log: string,
  sealed: ChainEnd,
  records: Iterable<{ readonly hash: string }>,
  head: ChainEnd,
): void {
  let chain = sealed;
  try {
    for (const { hash: claimed, ...record } of records) {
      if (hashOf(chain.hash + canonicalJson(record)) !== claimed) throw new Error('wrong hash');
      chain = { end: chain.end + 1, hash: claimed };
    }
  } catch {
    // The records are in memory, so only their content can cause an error.
    throw brokenAt(`${log}/open`, chain.end);
  }
  if (chain.end !== head.end || chain.hash !== head.hash) throw brokenAt(`${log}/open`, chain.end);
}

function brokenAt(key: string, position: number): JournalStateError {
  const what = `record ${String(position)} does not have the hash that follows from it and its predecessor`;
  return new JournalStateError('snapshotDamaged', `snapshot section ${key}: ${what}`, { path: key });
}
