import { REQUEST_IDS_MAX, REQUEST_IDS_TOTAL_MAX } from '../limits.ts';
import { entrySeq } from '../parse/fields.ts';
import type { CommandResult } from '../types.ts';
import { CHUNK_SIZE, CowTable } from './cow-table.ts';
import type { CapturedTable } from './cow-table.ts';
import { RequestCallers } from './request-callers.ts';
import type { RequestCaller } from './request-callers.ts';
import { RequestIndex } from './request-index.ts';
import { TableDigest, extendDigest, recordDigest } from '../table-digest.ts';
import type { RecordDigest } from '../table-digest.ts';

/** A request. */
export interface Request {
  /** The owner of the ID. Empty for commands of old logs, whose IDs belonged to no caller. */
  readonly caller: string;
  readonly request_id: string;
  /** The digest of the command. Undefined in old logs, which did not compare commands. */
  readonly command: RecordDigest | undefined;
}

/** A stored answer. A number stands for `EntryAppended` with this sequence, which is the most frequent answer. */
type KeptResult = number | Exclude<CommandResult, { readonly type: 'EntryAppended' }>;

/** A request with its first answer. */
export interface RequestRecord extends Request {
  /** The position among all requests so far. */
  readonly at: number;
  readonly kept: KeptResult;
}

/** How many IDs are stored. */
export interface RememberedRequestsLimits {
  readonly ofCaller: number;
  readonly inAll: number;
}

export const keepResult = (result: CommandResult): KeptResult =>
  result.type === 'EntryAppended' ? result.sequence : result;

export const keptResult = (kept: KeptResult): CommandResult =>
  typeof kept === 'number' ? { type: 'EntryAppended', sequence: entrySeq(kept) } : kept;

/**
 * The newest request IDs with their answers, so that a repeated request gets the first answer. If the table is full,
 * the caller with the most IDs loses its oldest one. So a caller with few requests loses none because of others.
 */
export class RequestTable {
  readonly digest = new TableDigest();
  readonly #records = new CowTable<RequestRecord>();
  readonly #index = new RequestIndex();
  readonly #callers = new RequestCallers();
  /** Maps the slot of an ID to the slot of the caller's next newer ID. */
  readonly #newer: number[] = [];
  readonly #limits: RememberedRequestsLimits;

  constructor(
    limits: RememberedRequestsLimits = { ofCaller: REQUEST_IDS_MAX, inAll: REQUEST_IDS_TOTAL_MAX },
  ) {
    this.#limits = limits;
  }

  /** How many request IDs were ever stored. */
  get total(): number {
    return this.#records.changes;
  }

  find({ caller, request_id }: Request): RequestRecord | undefined {
    const slot = this.#index.find(idDigest(caller, request_id), (candidate) => {
      const record = this.#records.at(candidate);
      return record.request_id === request_id && record.caller === caller;
    });
    return slot === undefined ? undefined : this.#records.at(slot);
  }

  /** Finds a request of a log without versions. */
  findWithoutCaller(request_id: string): RequestRecord | undefined {
    if (this.#callers.find('') === undefined) return undefined;
    const found = this.find({ caller: '', command: undefined, request_id });
    return found?.command === undefined ? found : undefined;
  }

  /** Adds a request that `find` does not find. */
  remember({ caller, request_id, command }: Request, result: CommandResult): void {
    const free = this.#makeRoom(caller);
    const name = this.#callers.find(caller)?.name ?? caller;
    const record = { at: this.total, caller: name, command, kept: keepResult(result), request_id };
    const slot = free ?? this.#records.length;
    if (free === undefined) this.#records.push(record);
    else this.#records.set(free, record);
    this.#learn(slot, record);
  }

  /** Returns the slot for the next ID of a caller, or undefined if a new slot is needed. */
  #makeRoom(name: string): number | undefined {
    const caller = this.#callers.find(name);
    if (caller?.count === this.#limits.ofCaller) return this.#forgetOldest(caller);
    const { top } = this.#callers;
    const isFull = this.#records.length >= this.#limits.inAll;
    return isFull && top !== undefined ? this.#forgetOldest(top) : undefined;
  }

  #forgetOldest(caller: RequestCaller): number {
    const slot = caller.oldest;
    this.digest.remove(requestDigest(this.#index.digestOf(slot), this.#records.at(slot)));
    this.#index.remove(slot);
    caller.oldest = this.#newer[slot] ?? 0;
    caller.count -= 1;
    this.#callers.settle(caller);
    return slot;
  }

  /** Adds a request to the indexes, as the newest one of its caller. */
  #learn(slot: number, record: RequestRecord): void {
    const id = idDigest(record.caller, record.request_id);
    this.#index.add(slot, id);
    this.#newer[slot] = slot;
    this.digest.add(requestDigest(id, record));
    const caller = this.#callers.find(record.caller);
    if (caller === undefined) {
      this.#callers.add(record.caller, slot, record.at);
      return;
    }
    this.#newer[caller.newest] = slot;
    caller.newest = slot;
    caller.newestAt = record.at;
    caller.count += 1;
    this.#callers.settle(caller);
  }

  /** Restores the result of `capture`. `total`: how many requests there were so far. The table must be empty. */
  restore(records: readonly RequestRecord[], total: number): void {
    const changedAt = new Map<number, number>();
    for (const record of records) {
      const slot = this.#records.push(record);
      const chunk = slot - (slot % CHUNK_SIZE);
      changedAt.set(chunk, Math.max(changedAt.get(chunk) ?? 0, record.at + 1));
    }
    this.#records.restoreChanges(total, changedAt);
    const slots = Array.from(records, (_, slot) => slot);
    slots.sort((a, b) => this.#records.at(a).at - this.#records.at(b).at);
    for (const slot of slots) this.#learn(slot, this.#records.at(slot));
  }

  /** Returns the stored requests by slot. */
  capture(): CapturedTable<RequestRecord> {
    return this.#records.capture();
  }
}

/** IDs of old logs keep their old digest. */
function idDigest(caller: string, requestId: string): RecordDigest {
  return caller === '' ? recordDigest(requestId) : recordDigest(requestId, recordDigest(caller));
}

function requestDigest(id: RecordDigest, { at, command, kept }: RequestRecord): RecordDigest {
  const request = command === undefined ? id : extendDigest(id, command.high, command.low);
  if (typeof kept === 'number') return extendDigest(request, at, kept);
  const answer = kept.type === 'Ok' ? 'Ok' : `${kept.code} ${kept.reason}`;
  return extendDigest(recordDigest(answer, request), at, UNUSED);
}

/** Stands for an answer without a sequence. */
const UNUSED = -1;
