import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import type { SegmentLog } from '../past/segment-log.ts';
import { lowerBound } from '../past/sorted.ts';
import type { Past } from '../past/past.ts';
import type { ListState, StoredList } from '../past/stored-list.ts';
import type { ComputeNodeId } from '../types.ts';

/** A group from one entry on. It has no nodes if it does not exist. */
export interface GroupVersion {
  readonly name: string;
  readonly nodes: readonly ComputeNodeId[];
  readonly order: number;
  readonly sequence: number;
}

export interface GroupHistoryState {
  readonly newest: GroupVersion;
  readonly sequences: ListState;
  readonly positions: ListState;
}

/** A comparison asks for the same two versions once per node. */
const PARSED_MAX = 2;

/** The versions of one group. The earlier ones are records in a log that all groups share. */
export class GroupHistory {
  readonly #log: SegmentLog;
  #newest: GroupVersion;
  /** For each earlier version its entry, and its position in the log. */
  readonly #sequences: StoredList;
  readonly #positions: StoredList;
  #parsed: readonly { readonly index: number; readonly version: GroupVersion }[] = [];

  constructor(past: Past, log: SegmentLog, first: GroupVersion) {
    this.#log = log;
    this.#newest = first;
    this.#sequences = past.list();
    this.#positions = past.list();
  }

  add(version: GroupVersion): void {
    this.#sequences.push(this.#newest.sequence);
    this.#positions.push(this.#log.length);
    this.#log.append(encodeUtf8(JSON.stringify(this.#newest)));
    this.#newest = version;
  }

  /** Returns the version right after an entry, or undefined if there was none yet. */
  at(sequence: number): GroupVersion | undefined {
    if (this.#newest.sequence <= sequence) return this.#newest;
    const index = lowerBound(this.#sequences, sequence + 1) - 1;
    if (index < 0) return undefined;
    const known = this.#parsed.find((each) => each.index === index);
    if (known !== undefined) return known.version;
    const version = this.#read(index);
    this.#parsed = [{ index, version }, ...this.#parsed].slice(0, PARSED_MAX);
    return version;
  }

  *newestFirst(): Generator<GroupVersion, void, undefined> {
    const { length } = this.#positions;
    yield this.#newest;
    for (let index = length - 1; index >= 0; index -= 1) yield this.#read(index);
  }

  #read(index: number): GroupVersion {
    return JSON.parse(decodeUtf8(this.#log.record(this.#positions.at(index)))) as GroupVersion;
  }

  freeze(): GroupHistoryState {
    return { newest: this.#newest, sequences: this.#sequences.freeze(), positions: this.#positions.freeze() };
  }

  restore({ sequences, positions }: GroupHistoryState): this {
    this.#sequences.restore(sequences);
    this.#positions.restore(positions);
    return this;
  }
}
