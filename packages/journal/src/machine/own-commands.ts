/**
 * The bytes of a proposal carry their parsed command until it is applied, so the leader does not decode its own entries.
 * Bytes without one, such as a copy from the disk, are decoded as on a follower, with the same result.
 *
 * A map from bytes to commands would need a limit for lost proposals, and makes the garbage collector keep each command.
 */
import type { CommandEnvelope } from '@pact-journal/journal-state';
import { ParsedAppend, writeCommand } from '@pact-journal/journal-state/internal/commands';

/** In characters. The limit for pending proposals counts only their bytes, so long commands do not carry a copy. */
const TEXT_LENGTH_MAX = 2_048;
/** Short commands share memory. Node's own pool has other users, and each command in the log's cache would keep their part alive. */
const POOL_BYTES = 4 * TEXT_LENGTH_MAX;

const PARSED = Symbol('parsed');

type OwnBytes = Uint8Array & { [PARSED]?: CommandEnvelope | undefined };

const encoder = new TextEncoder();
let pool = Buffer.alloc(0);
let used = 0;

/** Returns the bytes of `encodeCommand`. They must never change. */
export function encodeOwn(envelope: CommandEnvelope): Uint8Array {
  const text = writeCommand(envelope);
  if (!(envelope.command instanceof ParsedAppend) || text.length > TEXT_LENGTH_MAX)
    return encoder.encode(text);
  if (used + 3 * text.length > pool.length) [pool, used] = [Buffer.alloc(POOL_BYTES), 0];
  const bytes: OwnBytes = new Uint8Array(pool.buffer, used, pool.write(text, used));
  used += bytes.length;
  bytes[PARSED] = envelope;
  return bytes;
}

/** Returns the envelope that the bytes carry, or undefined. Releases it, because the cache of the log keeps the bytes. */
export function takeParsed(bytes: OwnBytes): CommandEnvelope | undefined {
  const parsed = bytes[PARSED];
  if (parsed !== undefined) bytes[PARSED] = undefined;
  return parsed;
}
