import { canonicalJson } from '@pact-journal/journal-state';
import type { DeltaItem, DeltaKind, EntrySeq, Identity, Timestamp } from '@pact-journal/journal-state';
import { TOO_DEEP, tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { WireError } from './errors.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes a value as canonical JSON. The journal's own services send these bytes, so no field can get lost. */
export function toJson(value: object): Uint8Array {
  return encoder.encode(canonicalJson(value));
}

/**
 * Decodes the bytes of {@link toJson}. Checks only that they are a JSON object. A server must also parse what a client
 * sends. Throws a `WireError`.
 */
export function fromJson<Value extends object>(bytes: Uint8Array, field: string): Value {
  try {
    const text = decoder.decode(bytes);
    const value: unknown = tooDeepAt(text) === undefined ? JSON.parse(text) : undefined;
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Value;
  } catch {
    // The code below throws the error.
  }
  const reason = tooDeepAt(bytes) === undefined ? 'must be a JSON object in UTF-8' : TOO_DEEP;
  throw new WireError('malformed', field, reason);
}

/** A key of the present configuration, with the entry that set it. */
export interface BlamedItem {
  readonly kind: DeltaKind;
  readonly key: string;
  readonly value: string | null;
  readonly spec?: NonNullable<DeltaItem['spec']>;
  readonly set_by: EntrySeq;
  readonly set_at: Timestamp;
  readonly set_author: Identity;
  /** The Git commit of the site that set it. The suffix `-dirty` means that the site had uncommitted edits. */
  readonly git?: string;
}
