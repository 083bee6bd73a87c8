/**
 * Counts the commands that are in the Raft log, but added nothing to the history: refused and repeated ones. Otherwise
 * one caller could fill the disks and the backup without using up its quota.
 */
import {
  authorOf,
  isSystem,
  HISTORY_SIZE_BYTES_MAX,
  NODE_HISTORY_SIZE_BYTES_MAX,
  QUOTA_ALARM_SHARE,
  type CommandEnvelope,
  type QuotaUse,
  type Timestamp,
} from '@pact-journal/journal-state';

const WHAT = 'bytes of refused and repeated changes today';

/** Each member counts for itself, from its last start on. The leader refuses what exceeds the quota. */
export class UnrecordedUsage {
  /** The present day (UTC), for example `2027-01-31`. */
  #day = '';
  readonly #bytes = new Map<string, number>();
  /** Callers who have used most of their quota. */
  readonly #crowded = new Set<string>();

  /** Adds a command that was applied and changed no entry. */
  add(envelope: CommandEnvelope, sizeBytes: number): void {
    const caller = callerOf(envelope);
    const day = dayOf(envelope.time);
    if (caller === undefined || day < this.#day) return;
    if (day > this.#day) {
      this.#day = day;
      this.#bytes.clear();
      this.#crowded.clear();
    }
    const bytes = (this.#bytes.get(caller) ?? 0) + sizeBytes;
    this.#bytes.set(caller, bytes);
    if (bytes >= QUOTA_ALARM_SHARE * quotaOf(caller)) this.#crowded.add(caller);
  }

  /** Returns why a command must be refused now, or undefined. */
  refusal(envelope: CommandEnvelope): string | undefined {
    const caller = callerOf(envelope);
    if (caller === undefined || dayOf(envelope.time) > this.#day) return undefined;
    const quota = quotaOf(caller);
    if ((this.#bytes.get(caller) ?? 0) < quota) return undefined;
    return `author: ${caller} has sent as many refused and repeated changes today as it may: ${String(quota)} bytes; it can continue tomorrow (UTC)`;
  }

  /** Returns the callers who have used most of their quota. */
  crowded(now: Timestamp): readonly QuotaUse[] {
    if (dayOf(now) > this.#day) return [];
    return Array.from(this.#crowded, (of) => ({
      of,
      what: WHAT,
      used: this.#bytes.get(of) ?? 0,
      limit: quotaOf(of),
    }));
  }
}

const dayOf = (time: Timestamp): string => time.slice(0, 10);

const quotaOf = (caller: string): number =>
  caller.startsWith('node:') ? NODE_HISTORY_SIZE_BYTES_MAX : HISTORY_SIZE_BYTES_MAX;

/** Reports of a state have no author, but usually come from the compute node itself. */
function callerOf({ caller, command }: CommandEnvelope): string | undefined {
  if (command.type === 'UpdateNodeState') return caller ?? `node:${command.node_id}`;
  const author = authorOf(command);
  return author === undefined || isSystem(author) ? undefined : author.principal;
}
