/** Encodes a new entry in parts, so that its command and the stored entry can share one encoding. */
import type { EntrySeq, NewConfigEntry, Timestamp } from '../types.ts';

/** The canonical JSON of an entry in its normal form, divided where the journal sets a field. */
export interface EntryParts {
  /** The fields before `parent`, with the opening brace. */
  readonly start: string;
  /** The fields between `parent` and `sequence`. */
  readonly middle: string;
  /** The value of `state_delta`. */
  readonly delta: string;
}

type LaterField = 'parent' | 'policy_ref' | 'scope' | 'state_delta' | 'ttl_seconds';

/** The type makes sure that a new field of an entry is not forgotten here. */
type FirstFields = Readonly<Record<Exclude<keyof NewConfigEntry, LaterField>, unknown>>;

export function partsOf(entry: NewConfigEntry): EntryParts {
  const { author, emergency_reason, entry_type, expires, intent, message, policy_ref, scope } = entry;
  const first: FirstFields = { author, emergency_reason, entry_type, expires, intent, message };
  return {
    start: JSON.stringify(first).slice(0, -1),
    middle: `"policy_ref":${JSON.stringify(policy_ref)},"scope":${JSON.stringify(scope)}`,
    delta: JSON.stringify(entry.state_delta),
  };
}

/** Returns the JSON of the entry in a command. */
export function newEntryJson(entry: NewConfigEntry, { start, middle, delta }: EntryParts): string {
  const [parent, ttl] = [String(entry.parent), String(entry.ttl_seconds)];
  return `${start},"parent":${parent},${middle},"state_delta":${delta},"ttl_seconds":${ttl}}`;
}

/** Returns the JSON of the entry in the log, without its hash. */
export function unhashedJson(
  entry: NewConfigEntry,
  { start, middle, delta }: EntryParts,
  sequence: EntrySeq,
  timestamp: Timestamp,
): string {
  const [parent, ttl] = [String(entry.parent), String(entry.ttl_seconds)];
  const end = `"state_delta":${delta},"timestamp":"${timestamp}","ttl_seconds":${ttl}}`;
  return `${start},"parent":${parent},${middle},"sequence":${String(sequence)},${end}`;
}
