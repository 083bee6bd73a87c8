/** The contents of the response fields that have two forms. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import { canonicalJson, DELTA_KINDS, mountText } from '@pact-journal/journal-state';
import { hasSiteFields } from '@pact-journal/journal-state/internal/commands';
import type { ConfigEntry, DeltaItem, EmergencyStatus, StateDelta } from '@pact-journal/journal-state';
import * as config from '../gen/pact/config.ts';
import * as admin from '../gen/pact/journal_admin.ts';
import { stateDeltaFromWire, stateDeltaToWire } from '../map/delta.ts';
import { isWireError, WireError } from '../map/errors.ts';
import { fromJson, type BlamedItem } from '../map/json.ts';
import * as messages from './messages.ts';
import { VersionsDifferError } from './peers.ts';

export interface Field<Value> {
  /** Returns the form of the first release. Throws a {@link VersionsDifferError} if the value has none. */
  readonly encode: (value: Value) => Uint8Array;
  /** Decodes JSON, or the form of the first release. Throws a `WireError`. */
  readonly decode: (bytes: Uint8Array, name: string) => Value;
}

interface Codec<Message> {
  encode(message: Message): BinaryWriter;
  decode(bytes: Uint8Array): Message;
}

/** `{`. Servers send canonical JSON, and no message of the first release starts with this byte. */
const JSON_START = 0x7b;

function field<Value extends object, Message>(
  codec: Codec<Message>,
  toMessage: (value: Value) => Message,
  fromMessage: (message: Message) => Value,
): Field<Value> {
  return {
    encode: (value) => codec.encode(toMessage(value)).finish(),
    decode: (bytes, name) => {
      if (bytes[0] === JSON_START) return fromJson<Value>(bytes, name);
      try {
        return fromMessage(codec.decode(bytes));
      } catch (error) {
        throw isWireError(error) ? error : new WireError('malformed', name, 'must be a JSON object in UTF-8');
      }
    },
  };
}

/** The first release has no `Unset`. It reports the end of a key as `Remove`. */
function withoutUnset(delta: StateDelta): StateDelta {
  const known = (item: DeltaItem): DeltaItem =>
    item.action === 'Unset' ? { ...item, action: 'Remove' } : item;
  return { ...delta, ...Object.fromEntries(DELTA_KINDS.map((kind) => [kind, delta[kind].map(known)])) };
}

function readableEntry(entry: ConfigEntry): admin.JournalEntry {
  const { scope, sequence, state_delta } = entry;
  if (scope !== 'Global' && 'Nodes' in scope)
    throw new VersionsDifferError('the client', `read entry ${String(sequence)}, which has several nodes`);
  return messages.entryToMessage({ ...entry, state_delta: state_delta && withoutUnset(state_delta) });
}

export const entry: Field<ConfigEntry> = field(admin.JournalEntry, readableEntry, messages.entryFromMessage);

/** Like {@link entry}, for a client that computes the hashes. It would report an incomplete entry as damage. */
export const hashedEntry: Field<ConfigEntry> = {
  ...entry,
  encode: (value) => {
    const bytes = entry.encode(value);
    if (value.author.reported_by === undefined && !hasNewAttributes(value.state_delta))
      if (canonicalJson(entry.decode(bytes, 'entry')) === canonicalJson(value)) return bytes;
    throw new VersionsDifferError('the client', `read all fields of entry ${String(value.sequence)}`);
  },
};

/** Returns true if a delta has attributes that the first release ignores when it decodes the message. */
function hasNewAttributes(delta: StateDelta | null): boolean {
  const isNewFile = (file: DeltaItem): boolean =>
    file.previous_spec !== undefined || 'template' in (file.spec ?? {}) || hasSiteFields(file);
  return delta !== null && (delta.files.some(isNewFile) || delta.mounts.some((mount) => 'cleared' in mount));
}

export const item: Field<BlamedItem> = field(
  admin.EffectiveItem,
  messages.itemToMessage,
  messages.itemFromMessage,
);

/** Like {@link item}, for a client that compares the keys with an overlay. A mount has the value that the overlay has. */
export const overlayItem: Field<BlamedItem> = {
  ...item,
  encode: (blamed) =>
    item.encode(blamed.kind === 'mounts' ? { ...blamed, value: mountText(blamed) } : blamed),
};

export const emergency: Field<EmergencyStatus> = field(
  admin.Emergency,
  messages.emergencyToMessage,
  messages.emergencyFromMessage,
);

export const delta: Field<StateDelta> = field(
  config.StateDelta,
  (value) => stateDeltaToWire(withoutUnset(value)),
  stateDeltaFromWire,
);

/** The tags of field 1 and of field 2047, which no message has. A length follows both. */
const FIRST_TAG = (1 << 3) | 2;
const UNKNOWN_TAG = (2047 << 3) | 2;

/**
 * Returns a response that clients of all releases can read. `response` is the encoded response, with JSON in field 1.
 * `first` is the same value in the form of the first release.
 *
 * The result has field 1 twice. For `bytes`, protobuf keeps the last one, which is the JSON. The decoder of the first
 * release reads the first one as a message. That message ends with the head of an unknown field, whose length covers
 * `response`, so the decoder skips the JSON. A repeated field cannot do this, because each decoder keeps all values.
 */
export function inBothForms(first: Uint8Array, response: Uint8Array): Buffer {
  const skip = new BinaryWriter().uint32(UNKNOWN_TAG).uint32(response.length).finish();
  const head = new BinaryWriter().uint32(FIRST_TAG).uint32(first.length + skip.length);
  return Buffer.concat([head.finish(), first, skip, response]);
}

/** Field 1 with wire type 7, which does not exist. */
const ILLEGAL_TAG = Uint8Array.of((1 << 3) | 7);

/**
 * Encodes the last value of a repeated field 1, so that only the first release can decode the response. A later client
 * fails before it returns a value, and repeats its call.
 */
export function onlyForFirstRelease(last: Uint8Array): Buffer {
  return inBothForms(last, ILLEGAL_TAG);
}
