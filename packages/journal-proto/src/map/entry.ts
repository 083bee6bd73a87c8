import type { ConfigEntry, EntrySeq, Author, NewConfigEntry } from '@pact-journal/journal-state';
import type * as config from '../gen/pact/config.ts';
import type { Duration } from '../gen/google/protobuf/duration.ts';
import { stateDeltaFromWire, stateDeltaToWire } from './delta.ts';
import { entryTypeFromWire, entryTypeToWire } from './enums.ts';
import { malformed, required, WireError } from './errors.ts';
import { entryScopeFromWire, authorFromWire, identityToWire, scopeToWire } from './scope.ts';
import { timestampFromWire, timestampToWire } from './time.ts';

/** The stored fields that `pact.config.ConfigEntry` has. */
type FieldedEntry = Pick<
  ConfigEntry,
  | 'author'
  | 'emergency_reason'
  | 'entry_type'
  | 'parent'
  | 'policy_ref'
  | 'scope'
  | 'sequence'
  | 'state_delta'
  | 'timestamp'
  | 'ttl_seconds'
>;

export interface EntryFromWireOptions {
  /**
   * Replaces the author in the message. The message's own author is ignored, because only the token proves who calls.
   */
  readonly author?: Author;
}

function durationFromWire(duration: Duration | undefined, field: string): number | null {
  if (duration === undefined) return null;
  if (duration.nanos !== 0) throw new WireError('malformed', field, 'must be whole seconds');
  return duration.seconds;
}

/** Encodes an entry for AppendEntry. The author's message is sent in `policy_ref` if this field is free. */
export function newEntryToWire(entry: NewConfigEntry): config.ConfigEntry {
  return {
    sequence: 0,
    timestamp: undefined,
    entryType: entryTypeToWire(entry.entry_type),
    scope: scopeToWire(entry.scope),
    author: identityToWire(entry.author),
    parent: entry.parent ?? undefined,
    stateDelta: entry.state_delta === null ? undefined : stateDeltaToWire(entry.state_delta),
    policyRef: entry.policy_ref ?? entry.message ?? '',
    ttl: entry.ttl_seconds === null ? undefined : { seconds: entry.ttl_seconds, nanos: 0 },
    emergencyReason: entry.emergency_reason ?? undefined,
  };
}

/** Returns the keys in canonical order, so that canonical JSON need not sort them. */
function commonFromWire(
  wire: config.ConfigEntry,
  at: string,
  options: EntryFromWireOptions,
): Omit<FieldedEntry, 'sequence' | 'timestamp'> {
  return {
    author: options.author ?? authorFromWire(wire.author, `${at}.author`),
    emergency_reason: wire.emergencyReason ?? null,
    entry_type: entryTypeFromWire(wire.entryType, `${at}.entry_type`),
    parent: wire.parent === undefined ? null : (wire.parent as EntrySeq),
    policy_ref: wire.policyRef === '' ? null : wire.policyRef,
    scope: entryScopeFromWire(wire.scope, `${at}.scope`),
    state_delta:
      wire.stateDelta === undefined ? null : stateDeltaFromWire(wire.stateDelta, `${at}.state_delta`),
    ttl_seconds: durationFromWire(wire.ttl, `${at}.ttl`),
  };
}

/** Encodes an entry for the services of the design's contract, such as ConfigService. */
export function entryToWire(entry: Omit<ConfigEntry, 'hash'>): config.ConfigEntry {
  return {
    ...newEntryToWire(entry),
    sequence: entry.sequence,
    timestamp: timestampToWire(entry.timestamp, 'entry.timestamp'),
  };
}

/** Throws a `WireError` if the message is malformed. */
export function entryFromWire(wire: config.ConfigEntry | undefined, at = 'entry'): FieldedEntry {
  const entry = required(wire, at);
  return {
    ...commonFromWire(entry, at, {}),
    sequence: entry.sequence as EntrySeq,
    timestamp: timestampFromWire(entry.timestamp, `${at}.timestamp`),
  };
}

/** Decodes an entry that a client wants to append. Throws a `WireError` if it is malformed. */
export function newEntryFromWire(
  wire: config.ConfigEntry | undefined,
  options: EntryFromWireOptions = {},
  at = 'entry',
): NewConfigEntry {
  return commonFromWire(required(wire, at), at, options);
}

/** Returns the decision of a person. Throws a `WireError` if it is neither an approval nor a rejection. */
export function decisionGivenFromWire(value: string, field = 'decision'): 'approved' | 'rejected' {
  if (value === 'approved' || value === 'rejected') return value;
  throw malformed(field, 'approved or rejected', value);
}
