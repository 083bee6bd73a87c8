/** Converts the entry of a request between JSON and the NewEntry of the first release. */
import { appendChecked, changesConfiguration, DELTA_KINDS, parseNewEntry } from '@pact-journal/journal-state';
import { hasSiteFields } from '@pact-journal/journal-state/internal/commands';
import type { Author, DeltaItem, DeltaKind, NewConfigEntry } from '@pact-journal/journal-state';
import { NewEntry } from '../gen/pact/journal_admin.ts';
import type { AppendItem } from '../gen/pact/journal_append.ts';
import { OperationType } from '../gen/pact/journal_audit.ts';
import { newEntryFromWire, newEntryToWire } from '../map/entry.ts';
import { WireError } from '../map/errors.ts';
import { fromJson, toJson } from '../map/json.ts';
import { decodeRequest, TooManyItemsError } from '../request.ts';
import { VersionsDifferError } from './peers.ts';

/** The tag of `entry_type`. JSON cannot contain this byte, but it can start with the first byte of a NewEntry. */
const ENTRY_TYPE_TAG = 0x18;
const JSON_START = 0x7b;

/** Returns true if the entry of a request has the form of the first release. */
export function isNewEntry(bytes: Uint8Array): boolean {
  return bytes[0] !== JSON_START && bytes.includes(ENTRY_TYPE_TAG);
}

/** Returns the JSON of a NewEntry. A missing author stays missing, because a token can replace it. Throws a `WireError`. */
export function newEntryAsJson(bytes: Uint8Array): Uint8Array {
  const wire = decodeNewEntry(bytes);
  if (wire.entry?.author?.principalType) return toJson(newEntryFromWire(wire));
  const author = { principal: '', principal_type: 'Human', role: '' } as const;
  return toJson({ ...newEntryFromWire(wire, { author }), author: undefined });
}

function decodeNewEntry(bytes: Uint8Array): NewEntry {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return decodeRequest({ requestDeserialize: (input) => NewEntry.decode(input) }, buffer);
  } catch (error) {
    if (error instanceof TooManyItemsError) throw new WireError('outOfRange', 'entry', error.message);
    throw new WireError('malformed', 'entry', 'must be a JSON object in UTF-8');
  }
}

/**
 * Encodes an entry for `server`, which runs the first release. Throws a {@link VersionsDifferError} if that release
 * would ignore or reject a part of it.
 */
export function encodeNewEntry(entry: NewConfigEntry, replace: boolean, server: string): Uint8Array {
  const lacking = replace ? 'replace the keys of a scope' : lackingFor(entry);
  if (lacking !== undefined) throw new VersionsDifferError(server, lacking);
  return NewEntry.encode(newEntryToWire(entry)).finish();
}

function lackingFor({ entry_type, scope, state_delta }: NewConfigEntry): string | undefined {
  if (scope !== 'Global' && 'Nodes' in scope) return 'change several nodes at once';
  const items = DELTA_KINDS.flatMap((kind) => state_delta?.[kind] ?? []);
  if (items.some(({ action }) => action === 'Unset')) return 'unset a key';
  if (items.some(({ cleared }) => cleared !== undefined)) return 'clear the attributes of a mount';
  const isChange = changesConfiguration(entry_type) || entry_type === 'PendingApproval';
  // That release replaces the whole item, so the fields that a Modify leaves out would be lost.
  const isPartial = (kind: DeltaKind, { action, value }: DeltaItem): boolean =>
    action === 'Modify' && (value === null || kind === 'mounts' || kind === 'files');
  if (isChange && DELTA_KINDS.some((kind) => state_delta?.[kind].some((item) => isPartial(kind, item))))
    return 'keep the other fields of a mount or a file in a Modify (an Add of the whole item works)';
  if (items.some(hasSiteFields))
    return 'store links, directories, absent files, or the syntax and units of a file';
  return items.some(isTemplate) ? 'store templates' : undefined;
}

const isTemplate = ({ spec }: DeltaItem): boolean => spec !== undefined && 'template' in spec;

/**
 * Converts an item of an append stream for `server`, which runs the first release. `author` replaces the one in the
 * entry. Throws like {@link encodeNewEntry} and `parseNewEntry`.
 */
export function encodeItem(item: AppendItem, server: string, author?: Author): AppendItem {
  const { command } = item;
  if (command === undefined) return item;
  if (command.$case === 'operation') {
    const { operationType, scope } = command.value;
    if (operationType !== OperationType.ENROLLMENT && scope?.scope?.$case !== 'nodes') return item;
    throw new VersionsDifferError(server, 'record enrollments, or operations on several nodes');
  }
  if (command.$case === 'entry' && isNewEntry(command.value)) return item;
  const entry = parseNewEntry({ ...fromJson(command.value, 'entry'), ...(author && { author }) }, 'entry');
  if (appendChecked(entry).check_previous === true)
    throw new VersionsDifferError(server, 'check the previous value of a key');
  const value = encodeNewEntry(entry, command.$case === 'replacement', server);
  return { ...item, command: { $case: 'entry', value } };
}
