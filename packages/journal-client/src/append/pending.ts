import { journal } from '@pact-journal/journal-proto';
import type { AttemptFailure } from '../failures.ts';

/** The result of an append. `sequence` is undefined for operations. */
export interface Receipt {
  readonly sequence: number | undefined;
  readonly index: number;
  readonly term: number;
  readonly pendingApproval: boolean;
}

/** An append without a final outcome. */
export interface PendingAppend {
  /** The deadline, as a time of performance.now. */
  readonly expiresMs: number;
  readonly correlationId: number;
  readonly doing: string;
  /** The encoded AppendItem, which is the same in each attempt. */
  readonly item: Uint8Array;
  readonly resolve: (receipt: Receipt) => void;
  readonly reject: (error: unknown) => void;
  readonly timer: NodeJS.Timeout;
  /** Removes the listener from the caller's signal. */
  readonly unlisten: () => void;
  /** True while a server has it and has not answered. */
  inFlight: boolean;
  /** True if an earlier attempt may have succeeded. */
  uncertain: boolean;
  lastFailure: AttemptFailure | undefined;
}

/** An entry as JSON, or a record for the audit log. */
export type AppendCommand =
  | { readonly $case: 'entry' | 'replacement'; readonly value: string }
  | Extract<journal.AppendItem['command'], { $case: 'operation' }>;

/** The number and the wire type of each field. */
const TAGS = { items: 0x0a, correlationId: 0x08, requestId: 0x12, entry: 0x1a, replacement: 0x2a };
/** The size of a tag and the longest possible number. */
const HEAD_BYTES_MAX = 9;

/** Writes a tag and a number, which can be the length of what follows. Returns the offset after them. */
function writeHead(buffer: Buffer, offset: number, tag: number, number: number): number {
  let [at, rest] = [offset, number];
  buffer[at++] = tag;
  for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) buffer[at++] = (rest % 0x80) | 0x80;
  buffer[at++] = rest;
  return at;
}

/** The generated encoder allocates several buffers outside the heap, which doubles the cost of an entry. */
export function encodeItem(correlationId: number, requestId: string, command: AppendCommand): Uint8Array {
  if (command.$case === 'operation')
    return journal.AppendItem.encode({ correlationId, requestId, command }).finish();
  const [idBytes, jsonBytes] = [Buffer.byteLength(requestId), Buffer.byteLength(command.value)];
  const buffer = Buffer.allocUnsafe(3 * HEAD_BYTES_MAX + idBytes + jsonBytes);
  let at = writeHead(buffer, 0, TAGS.correlationId, correlationId);
  at = writeHead(buffer, at, TAGS.requestId, idBytes);
  at += buffer.write(requestId, at);
  at = writeHead(buffer, at, TAGS[command.$case], jsonBytes);
  return buffer.subarray(0, at + buffer.write(command.value, at));
}

/** Encodes an AppendStreamRequest from encoded items. */
export function encodeRequest(items: readonly Uint8Array[]): Buffer {
  const buffer = Buffer.allocUnsafe(items.reduce((sum, item) => sum + item.length + HEAD_BYTES_MAX, 0));
  let at = 0;
  for (const item of items) {
    at = writeHead(buffer, at, TAGS.items, item.length);
    buffer.set(item, at);
    at += item.length;
  }
  return buffer.subarray(0, at);
}
