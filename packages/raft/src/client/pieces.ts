/** Large requests and answers travel in pieces. Each piece has its deadline, so a transfer lasts as long as it makes progress. */
import { CALL_TIMEOUT_MS } from '../member-calls.ts';
import { packFrames, unpackFrames } from '../network/frames.ts';

export const PIECE = 'c'.charCodeAt(0);
const PIECE_BYTES_MIN = 64 * 1024;
const PIECE_BYTES_MAX = 4 * 1024 * 1024;
/** Pieces grow until one takes about this long. Other calls wait behind them. */
const PIECE_MS = 250;
const IDLE_MS = 10_000;

interface PieceHead {
  readonly id: string;
  /** The bytes that follow this piece. */
  readonly left?: number;
  /** In a request with data: the bytes before it. */
  readonly at?: number;
  /** In a request without data: how much of the answer to send. */
  readonly wanted?: number;
}

type Call = (data: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;

const encode = (head: PieceHead, data: Uint8Array = new Uint8Array()): Uint8Array =>
  Buffer.concat([Uint8Array.of(PIECE), packFrames([Buffer.from(JSON.stringify(head)), data])]);

function decode(message: Uint8Array): PieceHead & { readonly data: Uint8Array } {
  const [head, data = new Uint8Array()] = unpackFrames(message.subarray(1));
  return { ...(JSON.parse(new TextDecoder().decode(head)) as PieceHead), data };
}

/** Other answers are texts, or begin with another letter. */
const isPiece = (message: Uint8Array): boolean => message[0] === PIECE && message[1] === 0;

/** Makes a call of a client. */
export async function callInPieces(call: Call, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
  let size = PIECE_BYTES_MIN;
  const timed = async (data: Uint8Array): Promise<Uint8Array> => {
    const startedMs = performance.now();
    const answer = await call(data, CALL_TIMEOUT_MS);
    size =
      performance.now() - startedMs < PIECE_MS
        ? Math.min(2 * size, PIECE_BYTES_MAX)
        : Math.max(size / 2, PIECE_BYTES_MIN);
    return answer;
  };
  let last = request;
  if (request.length > 2 * size) {
    const id = globalThis.crypto.randomUUID();
    for (let at = 0; at < request.length;) {
      const data = request.subarray(at, at + size);
      last = encode({ id, at, left: request.length - at - data.length }, data);
      at += data.length;
      if (at < request.length) await timed(last);
    }
  }
  const answer = await call(last, timeoutMs);
  if (!isPiece(answer)) return answer;
  const pieces = [];
  for (let piece = decode(answer); ; piece = decode(await timed(encode({ id: piece.id, wanted: size })))) {
    pieces.push(piece.data);
    if (piece.left === 0) return Buffer.concat(pieces);
  }
}

/** The unfinished transfers of a member. */
export class PieceTransfers {
  readonly #open = new Map<string, { readonly data: readonly Uint8Array[]; readonly idle: NodeJS.Timeout }>();

  /** Returns a small answer itself, and the first piece of a large one. */
  begin(answer: Uint8Array): Uint8Array {
    return answer.length > 2 * PIECE_BYTES_MIN
      ? this.#cut(globalThis.crypto.randomUUID(), answer, PIECE_BYTES_MIN)
      : answer;
  }

  /** `serve` gets a request when it is whole. */
  async answer(
    message: Uint8Array,
    serve: (request: Uint8Array) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { id, at, left, wanted, data } = decode(message);
    const { data: kept = [], idle } = this.#open.get(id) ?? {};
    clearTimeout(idle);
    if (!this.#open.delete(id) && at !== 0) throw new Error('the transfer has made no progress');
    if (wanted !== undefined) return this.#cut(id, kept[0] ?? data, wanted);
    if (left === 0) return await serve(Buffer.concat([...kept, data]));
    this.#keep(id, [...kept, data]);
    return new Uint8Array();
  }

  #cut(id: string, data: Uint8Array, size: number): Uint8Array {
    const rest = data.subarray(size);
    if (rest.length > 0) this.#keep(id, [rest]);
    return encode({ id, left: rest.length }, data.subarray(0, size));
  }

  #keep(id: string, data: readonly Uint8Array[]): void {
    this.#open.set(id, { data, idle: setTimeout(() => this.#open.delete(id), IDLE_MS).unref() });
  }
}
