import type { ClockStep } from '../clock-types.ts';
import { Endings } from '../past/endings.ts';
import type { EndingsState } from '../past/endings.ts';
import type { Past } from '../past/past.ts';
import { timestampToMs } from '../timestamp.ts';
import type {
  Change,
  ConfigEntry,
  Decision,
  EntryScope,
  EntrySeq,
  EntryType,
  Identity,
  NodeMove,
  Proposal,
  Timestamp,
} from '../types.ts';
import { shifted } from './clock-history.ts';
import { ExpirationQueue } from './expirations.ts';

/** A change that waits for a second person. */
export interface PendingApproval {
  /** The PendingApproval entry that requests it. */
  readonly sequence: EntrySeq;
  /** The type of the entry that follows after the approval. */
  readonly entry_type: EntryType;
  /** The nodes that this applies to. */
  readonly scope: EntryScope;
  /** The author of the requested change. */
  readonly requester: Identity;
  /** The first person who approved the request of a program. Another person must approve too. */
  readonly approved_by?: Identity;
  /** The requested move of the nodes, if it is one. */
  readonly assignment?: NodeMove;
  /** The requested change, if it has several scopes. */
  readonly change?: Change;
  /** When the change was requested. */
  readonly created_at: Timestamp;
  /** After this time, the change can no longer be approved. */
  readonly expires_at: Timestamp;
}

/** Changes that wait for a second person. The table follows from the entries with a proposal or a decision. */
export class ApprovalTable {
  readonly #pending = new Map<number, PendingApproval>();
  readonly #expirations = new ExpirationQueue();
  /** Maps the entry with the request to the entry with the decision. */
  readonly #decided: Endings;

  constructor(past: Past) {
    this.#decided = new Endings(past);
  }

  get(sequence: number): PendingApproval | undefined {
    return this.#pending.get(sequence);
  }

  /** Returns the entry with the decision, or undefined if the request is pending or does not exist. */
  decidedBy(sequence: number): EntrySeq | undefined {
    return this.#decided.get(sequence) as EntrySeq | undefined;
  }

  /** Returns how many changes of one person wait. Counts only if at least `enough` changes wait in total. */
  countOf(principal: string, enough: number): number {
    if (this.#pending.size < enough) return 0;
    let count = 0;
    for (const { requester } of this.#pending.values()) if (requester.principal === principal) count += 1;
    return count;
  }

  /** Returns the people with at least `enough` waiting changes. */
  requesters(enough: number): readonly { readonly principal: string; readonly count: number }[] {
    if (this.#pending.size < enough) return [];
    const counts = new Map<string, number>();
    for (const { requester } of this.#pending.values())
      counts.set(requester.principal, (counts.get(requester.principal) ?? 0) + 1);
    return Array.from(counts, ([principal, count]) => ({ principal, count })).filter(
      ({ count }) => count >= enough,
    );
  }

  /** Returns all of them, the oldest first. */
  all(): Iterable<PendingApproval> {
    return this.#pending.values();
  }

  /** When the next one expires, in milliseconds since 1970. */
  get nextDueMs(): number | undefined {
    return this.#expirations.nextDueMs;
  }

  /** Returns the sequences of those that have expired by `nowMs`, in the order of their time. */
  dueAt(nowMs: number): readonly number[] {
    return this.#expirations.dueAt(nowMs);
  }

  ask(entry: ConfigEntry, { entry_type, expires_at }: Proposal): void {
    const { assignment, author, change, decision, scope, sequence, timestamp } = entry;
    this.#decided.begin(sequence);
    this.#add({
      sequence,
      entry_type,
      scope,
      requester: author,
      ...(decision === undefined ? {} : { approved_by: decision.by }),
      ...(assignment === undefined ? {} : { assignment }),
      ...(change === undefined ? {} : { change }),
      created_at: timestamp,
      expires_at,
    });
  }

  #add(pending: PendingApproval): void {
    this.#pending.set(pending.sequence, pending);
    this.#expirations.add(pending.sequence, timestampToMs(pending.expires_at) ?? 0);
  }

  decide({ pending }: Decision, by: EntrySeq): void {
    this.#pending.delete(pending);
    this.#expirations.remove(pending);
    this.#decided.end(pending, by);
  }

  /** Corrects the times of the requests after the journal has set its time back. @internal */
  moveBack(step: ClockStep): void {
    this.#expirations.moveBack(step.first, step.by_ms);
    for (const [sequence, pending] of this.#pending) {
      if (sequence < step.first) continue;
      const created_at = shifted(pending.created_at, step);
      this.#pending.set(sequence, { ...pending, created_at, expires_at: shifted(pending.expires_at, step) });
    }
  }

  capturePresent(): Iterable<PendingApproval | EndingsState> {
    return [...this.#pending.values(), this.#decided.freeze()];
  }

  restorePresent(row: PendingApproval | EndingsState): void {
    if ('sequence' in row) this.#add(row);
    else this.#decided.restore(row);
  }
}
