/** The program of the second thread of a restore. {@link RestoreThread} starts it. */
import { parentPort } from 'node:worker_threads';
import { findBrokenLink } from '../log/chain-stretch.ts';
import type { ChainStretch } from '../log/chain-stretch.ts';
import { nativeSha256 } from '../sha256.ts';

/** A request to the thread: new memory, or the check of a stretch. The thread returns the memory of the stretch. */
export type RestoreRequest =
  | { readonly type: 'memory'; readonly sizeBytes: number }
  | {
      readonly type: 'stretch';
      readonly stretch: Omit<ChainStretch, 'bytes'>;
      readonly memory: Uint8Array<ArrayBuffer>;
      /** The size of the stretch in the memory. */
      readonly sizeBytes: number;
    };

export type RestoreReply =
  | { readonly type: 'memory'; readonly memory: Uint8Array<ArrayBuffer> }
  | {
      readonly type: 'verdict';
      readonly first: number;
      /** The position of the first record with a wrong hash, or -1. */
      readonly broken: number;
      readonly memory: Uint8Array<ArrayBuffer>;
    };

/**
 * Writes to the memory, because the operating system provides each page only when it is first used, and that takes
 * time.
 */
function touched(sizeBytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(sizeBytes).fill(0);
}

function answer(request: RestoreRequest): RestoreReply {
  if (request.type === 'memory') return { type: 'memory', memory: touched(request.sizeBytes) };
  const { stretch, memory, sizeBytes } = request;
  const broken = findBrokenLink({ ...stretch, bytes: memory.subarray(0, sizeBytes) }, nativeSha256);
  return { type: 'verdict', first: stretch.first, broken, memory };
}

const port = parentPort;
port?.on('message', (request: RestoreRequest) => {
  const reply = answer(request);
  port.postMessage(reply, [reply.memory.buffer]);
});
