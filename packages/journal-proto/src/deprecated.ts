/** Names of the first release. */
import type { ConfigEntry, NewConfigEntry } from '@pact-journal/journal-state';
import * as fields from './first-release/fields.ts';
import * as messages from './first-release/messages.ts';
import type * as config from './gen/pact/config.ts';
import type { EffectiveItem, JournalEntry } from './gen/pact/journal_admin.ts';
import { newEntryFromWire, newEntryToWire, type entryFromWire } from './map/entry.ts';
import type { BlamedItem } from './map/json.ts';

/** @deprecated Use `ReturnType<typeof entryFromWire>`. */
export type FieldedEntry = ReturnType<typeof entryFromWire>;

/** @deprecated Use `newEntryToWire`. */
export const newEntryToFieldedWire: (entry: NewConfigEntry) => config.ConfigEntry = newEntryToWire;

/** @deprecated Use `newEntryFromWire`. */
export const newEntryFromFieldedWire: typeof newEntryFromWire = newEntryFromWire;

/** @deprecated Use `toJson`. */
export const journalEntryToWire: (entry: ConfigEntry) => JournalEntry = messages.entryToMessage;

/** @deprecated Use `fromJson`. */
export function journalEntryFromWire(wire: JournalEntry | Uint8Array | undefined, at = 'entry'): ConfigEntry {
  return wire instanceof Uint8Array ? fields.entry.decode(wire, at) : messages.entryFromMessage(wire, at);
}

/** @deprecated Use `toJson`. */
export const effectiveItemToWire: (item: BlamedItem) => EffectiveItem = messages.itemToMessage;

/** @deprecated Use `fromJson`. */
export function effectiveItemFromWire(wire: EffectiveItem | Uint8Array, at = 'item'): BlamedItem {
  return wire instanceof Uint8Array ? fields.item.decode(wire, at) : messages.itemFromMessage(wire, at);
}

/** @deprecated Use `entry.message`. A commit without one can have its message in `policy_ref`. */
export function entryMessage(
  entry: Pick<ConfigEntry, 'entry_type' | 'message' | 'policy_ref'>,
): string | null {
  return entry.message ?? (entry.entry_type === 'Commit' ? entry.policy_ref : null);
}
