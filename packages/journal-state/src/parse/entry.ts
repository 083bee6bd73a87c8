import { JournalStateError } from '../errors.ts';
import { IDENTITY_SIZE_BYTES_MAX, TEXT_SIZE_BYTES_MAX, TTL_SECONDS_MAX, TTL_SECONDS_MIN } from '../limits.ts';
import type { Author, ConfigEntry, EntryType, Identity, NewConfigEntry, PrincipalType } from '../types.ts';
import { parseStateDelta } from './delta.ts';
import { entrySeqOrNull, id, oneOf, refuse, show, text, textOrNull } from './fields.ts';
import { objectOf, orNull } from './object.ts';
import type { FieldParsers } from './object.ts';
import { parseEntryScope } from './scope.ts';
import { parseIntent } from './intent.ts';

/** All entry types, in the order of their numbers in the `.proto` file. */
export const ENTRY_TYPES: readonly EntryType[] = [
  'Commit',
  'Rollback',
  'AutoConverge',
  'DriftDetected',
  'CapabilityChange',
  'PolicyUpdate',
  'BootConfig',
  'EmergencyStart',
  'EmergencyEnd',
  'ExecLog',
  'ShellSession',
  'ServiceLifecycle',
  'PendingApproval',
];

/** Returns true for entry types that change the configuration. */
export function changesConfiguration(type: EntryType): boolean {
  return type === 'Commit' || type === 'Rollback' || type === 'AutoConverge' || type === 'BootConfig';
}

export const PRINCIPAL_TYPES: readonly PrincipalType[] = ['Human', 'Agent', 'Service'];

/** J3: parses a name, which must not be empty. */
function named(value: unknown, path: string): string {
  const name = value === undefined || value === null ? '' : text(value, path, IDENTITY_SIZE_BYTES_MAX);
  if (name.trim() === '') throw anonymous(path, 'must not be empty');
  return name;
}

function anonymous(path: string, what: string): JournalStateError {
  const message = `${path}: ${what}, nothing is recorded without its author`;
  return new JournalStateError('anonymousAuthor', message, { path });
}

const IDENTITY_FIELDS: FieldParsers<Identity> = {
  principal: named,
  principal_type: (json, path) => oneOf(json, path, PRINCIPAL_TYPES),
  role: named,
};
const identity = objectOf(IDENTITY_FIELDS);
const author = objectOf<Author>({
  ...IDENTITY_FIELDS,
  reported_by: (json, path) => (json === undefined ? undefined : id(json, path)),
});

/**
 * Parses an identity. J3: principal and role must not be empty. @throws JournalStateError `anonymousAuthor`,
 * `malformed` or `tooLarge`
 */
export function parseIdentity(json: unknown, path = 'author'): Identity {
  if (json === undefined || json === null) throw anonymous(path, 'is missing');
  return identity(json, path);
}

/** Like {@link parseIdentity}, but also accepts the node that reported what the author did. */
export function parseAuthor(json: unknown, path = 'author'): Author {
  if (json === undefined || json === null) throw anonymous(path, 'is missing');
  return author(json, path);
}

/** ND1 and ND2: a TTL is 15 minutes to 10 days. */
function parseTtl(value: unknown, path: string): number {
  if (typeof value !== 'number' || !Number.isInteger(value))
    return refuse(path, 'whole seconds or null', value);
  if (value < TTL_SECONDS_MIN || value > TTL_SECONDS_MAX) {
    const range = `${String(TTL_SECONDS_MIN)} (15 minutes) to ${String(TTL_SECONDS_MAX)} (10 days)`;
    const message = `${path}: must be ${range} seconds, not ${show(value)}`;
    throw new JournalStateError('ttlOutOfRange', message, { path });
  }
  return value;
}

const textOrNothing = (json: unknown, path: string): string | null =>
  textOrNull(json, path, TEXT_SIZE_BYTES_MAX);

/** The fields of an entry that a client sets. */
const NEW_ENTRY_FIELDS: FieldParsers<NewConfigEntry> = {
  author: parseAuthor,
  emergency_reason: textOrNothing,
  entry_type: (json, path) => oneOf(json, path, ENTRY_TYPES),
  expires: (json, path) => entrySeqOrNull(json, path) ?? undefined,
  intent: parseIntent,
  message: (json, path) => textOrNothing(json, path) || undefined,
  parent: entrySeqOrNull,
  policy_ref: textOrNothing,
  scope: parseEntryScope,
  state_delta: orNull(parseStateDelta),
  ttl_seconds: orNull(parseTtl),
};

/** The fields of an entry that the journal adds. */
const ADDED_FIELDS: Readonly<Record<Exclude<keyof ConfigEntry, keyof NewConfigEntry>, true>> = {
  assignment: true,
  change: true,
  clock: true,
  decision: true,
  group: true,
  hash: true,
  keeps_origins: true,
  keeps_until_changed: true,
  policy: true,
  proposal: true,
  rollout: true,
  sequence: true,
  timestamp: true,
};

const newEntry = objectOf(NEW_ENTRY_FIELDS, Object.keys(ADDED_FIELDS));

/**
 * Parses an entry from a client and returns its normal form (see `parseStateDelta`). Removes the fields that the
 * journal adds, so that clients can send an existing entry again. An empty message counts as missing.
 *
 * @throws JournalStateError `malformed`, `anonymousAuthor`, `ttlOutOfRange` or `tooLarge`, with the field
 */
export function parseNewEntry(json: unknown, path = ''): NewConfigEntry {
  return newEntry(json, path);
}

/** The names of all fields of an entry in canonical order. */
const NAMES = [
  ...Object.keys(NEW_ENTRY_FIELDS),
  ...Object.keys(ADDED_FIELDS),
].sort() as (keyof ConfigEntry)[];
const AFTER_HASH = NAMES.slice(NAMES.indexOf('hash') + 1);

/** An entry without its hash. The field already exists, so that the entry need not be copied to add it. */
export type UnhashedEntry = Omit<ConfigEntry, 'hash'> & { hash?: string | undefined };

/** Returns the entry with its fields in canonical order. */
export function unhashedEntry(
  fields: Omit<ConfigEntry, 'hash' | 'sequence' | 'timestamp'>,
  sequence: number,
  timestamp: string,
): UnhashedEntry {
  const entry: Record<string, unknown> = {};
  for (const name of NAMES) {
    if (name === 'hash') entry[name] = undefined;
    else if (name === 'sequence') entry[name] = sequence;
    else if (name === 'timestamp') entry[name] = timestamp;
    else if (fields[name] !== undefined) entry[name] = fields[name];
  }
  return entry as unknown as UnhashedEntry;
}

/** Returns the name of the field that follows the hash in the entry's canonical JSON. */
export function fieldAfterHash(entry: UnhashedEntry): string {
  return AFTER_HASH.find((name) => entry[name] !== undefined) ?? '';
}

/** Returns only the fields that the author has set, to append the entry again. */
export function asNewEntry(entry: ConfigEntry): NewConfigEntry {
  const fields = Object.entries(entry).filter(([name]) => !Object.hasOwn(ADDED_FIELDS, name));
  return Object.fromEntries(fields) as unknown as NewConfigEntry;
}

/** The entries that record what a person did on a node. They change no configuration. */
export const RECORD_TYPES: readonly EntryType[] = ['ExecLog', 'ShellSession', 'ServiceLifecycle'];
