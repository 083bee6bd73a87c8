/** Checks of single values. An error names the field and what it expects. */
import { closest, distance } from 'fastest-levenshtein';
import { utf8Exceeds } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { ID_SIZE_BYTES_MAX } from '../limits.ts';
import type { EntrySeq, Timestamp } from '../types.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';

export type JsonRecord = Readonly<Record<string, unknown>>;

const SHOWN_LENGTH_MAX = 40;

/** Returns a wrong value for an error message: short, and on one line. */
export function show(value: unknown): string {
  if (typeof value === 'string') {
    const text = value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}...` : value;
    return JSON.stringify(text);
  }
  if (value === undefined) return 'missing';
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return String(value);
  return Array.isArray(value) ? 'an array' : `of type ${typeof value}`;
}

/** Refuses a field: `mounts[3].action: must be Add, Remove or Modify, not "add"`. */
export function refuse(path: string, expected: string, actual: unknown): never {
  const verdict =
    actual === undefined ? `is missing, must be ${expected}` : `must be ${expected}, not ${show(actual)}`;
  throw new JournalStateError('malformed', `${path}: ${verdict}`, { path });
}

/** Refuses a value that is too large. */
export function refuseSize(path: string, limit: string): never {
  throw new JournalStateError('tooLarge', `${path}: is larger than ${limit}`, { path });
}

export function refuseField(path: string, field: string, known: readonly string[]): never {
  const full = path === '' ? field : `${path}.${field}`;
  const short = field.slice(0, 64);
  const nearest = known.find((candidate) => candidate.startsWith(field)) ?? closest(short, [...known]);
  const isSimilar = nearest.startsWith(field) || distance(short, nearest) <= short.length / 2;
  const hint = isSimilar ? `did you mean ${show(nearest)}?` : `the fields are ${known.join(', ')}`;
  throw new JournalStateError('malformed', `${full}: is not a known field; ${hint}`, { path: full });
}

export function isRecord(value: unknown): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function record(value: unknown, path: string, known: readonly string[]): JsonRecord {
  if (!isRecord(value)) refuse(path === '' ? 'input' : path, 'an object', value);
  // A list of the names would cost time in a million entries. Parsed JSON has no inherited fields, so this loop finds
  // only its own.
  for (const field in value) if (!known.includes(field)) refuseField(path, field, known);
  return value;
}

export function oneOf<T extends string>(value: unknown, path: string, allowed: readonly T[]): T {
  for (const candidate of allowed) if (value === candidate) return candidate;
  const list = `${allowed.slice(0, -1).join(', ')} or ${allowed.at(-1) ?? ''}`;
  return refuse(path, list, value);
}

/** Parses a string of at most `limit` bytes in UTF-8. It can be empty. */
export function text(value: unknown, path: string, limit: number): string {
  if (typeof value !== 'string') refuse(path, 'a string', value);
  if (utf8Exceeds(value, limit)) refuseSize(path, `${String(limit)} bytes`);
  return value;
}

export function textOrNull(value: unknown, path: string, limit: number): string | null {
  if (value === undefined || value === null) return null;
  if (typeof value !== 'string') refuse(path, 'a string or null', value);
  return text(value, path, limit);
}

// This avoids a regular expression with control characters, which the linter forbids.
const hasControlCharacter = (value: string): boolean => {
  for (let i = 0; i < value.length; i += 1) {
    const code = value.charCodeAt(i);
    if (code < 32 || code === 127) return true;
  }
  return false;
};

/**
 * Parses the ID of a node or virtual cluster: 1 to 256 bytes, without control characters, and without white space at
 * either end.
 */
export function id(value: unknown, path: string): string {
  if (typeof value !== 'string' || value.length === 0) refuse(path, 'a non-empty string', value);
  if (utf8Exceeds(value, ID_SIZE_BYTES_MAX)) refuseSize(path, `${String(ID_SIZE_BYTES_MAX)} bytes`);
  if (hasControlCharacter(value) || value.trim() !== value) {
    refuse(path, 'free of control characters and of white space at its ends', value);
  }
  return value;
}

export function boolean(value: unknown, path: string): boolean {
  return typeof value === 'boolean' ? value : refuse(path, 'true or false', value);
}

/** Parses an integer from `min` to `max`. */
export function integer(value: unknown, path: string, min: number, max: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max)
    return value === 0 ? 0 : value;
  return refuse(path, `an integer from ${String(min)} to ${String(max)}`, value);
}

/** Returns true for a safe integer that is not negative. The entry need not exist. */
export function isEntrySeq(value: number): value is EntrySeq {
  return Number.isSafeInteger(value) && value >= 0;
}

/** Marks a number as a sequence. Any other number is a bug. */
export function entrySeq(value: number): EntrySeq {
  if (!isEntrySeq(value)) throw new Error(`assertion failed: ${String(value)} is a sequence`);
  return value;
}

export function entrySeqOrNull(value: unknown, path: string): EntrySeq | null {
  if (value === undefined || value === null) return null;
  if (typeof value !== 'number' || !isEntrySeq(value))
    return refuse(path, 'a sequence (an integer from 0) or null', value);
  return value === 0 ? entrySeq(0) : value;
}

const CANONICAL_TIMESTAMP_LENGTH = 24;

/** Parses a time in RFC 3339, and returns it in UTC with milliseconds. */
export function timestamp(value: unknown, path: string): Timestamp {
  if (value === lastTimestamp) return lastTimestamp;
  const text = typeof value === 'string' ? value : '';
  const ms = timestampToMs(text);
  if (ms === undefined) refuse(path, 'a time such as 2026-11-24T08:00:00.000Z', value);
  const isCanonical = text.length === CANONICAL_TIMESTAMP_LENGTH && text[10] === 'T' && text.endsWith('Z');
  return (lastTimestamp = isCanonical ? text : msToTimestamp(ms));
}

/** The commands of a batch mostly have the same time. */
let lastTimestamp: Timestamp = '1970-01-01T00:00:00.000Z';
