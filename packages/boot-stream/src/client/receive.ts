import type { ClientReadableStream } from '@grpc/grpc-js';
import type { stream } from '@pact-journal/journal-proto';
import { BootStreamError } from '../errors.ts';

/** A received and verified overlay. */
export interface ReceivedOverlay {
  /** The name of the virtual cluster. */
  readonly vcluster_id: string;
  /** The newest entry that the overlay contains. */
  readonly version: number;
  /** The content, compressed with zstd. */
  readonly data: Uint8Array;
  /** `sha256:<hex>` of `data`. */
  readonly checksum: string;
}

export interface ReceivedBoot {
  /** Undefined if the client's overlay is current. */
  readonly overlay: ReceivedOverlay | undefined;
  readonly nodeDelta: stream.NodeDelta;
  readonly complete: stream.ConfigComplete;
  /** When the first message and the whole overlay had arrived, in milliseconds of performance.now. */
  readonly firstMessageMs: number;
  readonly overlayMs: number;
}

/** Collects the messages of a boot. Checks their order and size. */
class BootReceiver {
  readonly #dataSizeBytesMax: number;
  readonly #pieces: Uint8Array[] = [];
  #first: stream.OverlayChunk | undefined;
  #overlaySizeBytes = 0;
  #nodeDelta: stream.NodeDelta | undefined;
  #complete: stream.ConfigComplete | undefined;
  #firstMessageMs: number | undefined;
  #overlayMs = 0;

  constructor(dataSizeBytesMax: number) {
    this.#dataSizeBytesMax = dataSizeBytesMax;
  }

  /** Throws `corrupt` or `tooLarge`. */
  take({ chunk }: stream.ConfigChunk): void {
    this.#firstMessageMs ??= performance.now();
    if (this.#complete !== undefined) throw outOfOrder('a message after the end');
    switch (chunk?.$case) {
      case 'baseOverlay':
        return this.#takeOverlay(chunk.value);
      case 'nodeDelta':
        if (this.#nodeDelta !== undefined) throw outOfOrder('a second node delta');
        this.#checkSize(chunk.value.data.byteLength);
        this.#nodeDelta = chunk.value;
        this.#overlayMs = performance.now();
        return;
      case 'complete':
        this.#complete = chunk.value;
        return;
      case undefined:
        throw outOfOrder('an empty message');
    }
  }

  finish(): ReceivedBoot {
    const first = this.#first;
    if (this.#nodeDelta === undefined || this.#complete === undefined)
      throw outOfOrder('an end before everything was there');
    if (first !== undefined && this.#pieces.length !== first.totalChunks) {
      throw outOfOrder(`${this.#pieces.length} of ${first.totalChunks} pieces of the overlay`);
    }
    const [data = Buffer.alloc(0), ...more] = this.#pieces;
    return {
      overlay: first && {
        vcluster_id: first.vclusterId,
        version: first.version,
        data: more.length === 0 ? data : Buffer.concat(this.#pieces),
        checksum: first.checksum,
      },
      nodeDelta: this.#nodeDelta,
      complete: this.#complete,
      firstMessageMs: this.#firstMessageMs ?? 0,
      overlayMs: this.#overlayMs,
    };
  }

  #takeOverlay(chunk: stream.OverlayChunk): void {
    if (this.#nodeDelta !== undefined) throw outOfOrder('a piece of the overlay after the node delta');
    this.#first ??= chunk;
    const { version, vclusterId, checksum, totalChunks } = this.#first;
    const isNext =
      chunk.chunkIndex === this.#pieces.length &&
      chunk.version === version &&
      chunk.vclusterId === vclusterId &&
      chunk.checksum === checksum &&
      chunk.totalChunks === totalChunks;
    if (!isNext)
      throw outOfOrder(`piece ${chunk.chunkIndex} of the overlay, version ${chunk.version}, out of turn`);
    this.#overlaySizeBytes += chunk.data.byteLength;
    this.#checkSize(this.#overlaySizeBytes);
    this.#pieces.push(chunk.data);
  }

  #checkSize(sizeBytes: number): void {
    if (sizeBytes <= this.#dataSizeBytesMax) return;
    throw new BootStreamError(
      'tooLarge',
      `the boot sends more than ${this.#dataSizeBytesMax} bytes of one kind`,
    );
  }
}

function outOfOrder(what: string): BootStreamError {
  return new BootStreamError('corrupt', `the boot stream has ${what}`);
}

/** Reads a boot to its end. Cancels the call if the server breaks the protocol. */
export async function receiveBoot(
  call: ClientReadableStream<stream.ConfigChunk>,
  dataSizeBytesMax: number,
): Promise<ReceivedBoot> {
  const receiver = new BootReceiver(dataSizeBytesMax);
  // The loop throws the errors. This listener only prevents uncaught late ones.
  call.on('error', () => undefined);
  try {
    for await (const chunk of call as AsyncIterable<stream.ConfigChunk>) receiver.take(chunk);
    return receiver.finish();
  } finally {
    call.cancel();
  }
}
