/** Limits the memory of boots over HTTP. What a node shares with others does not count, so most boots never wait here. */
import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY, type BootServer } from '@pact-journal/boot-stream';
import { RpcError } from '@pact-journal/rpc-server';
import type { Timers } from '../timers.ts';

type Boot = Parameters<BootServer['admit']>[0];

const MIB = 1024 * 1024;
const BYTES_MAX = { ofAll: 128 * MIB, ofCaller: 32 * MIB };
/** The limit on the number of boots is enough for smaller ones. */
const COUNTED_BYTES_MIN = 16 * 1024;
const PATIENCE_MS = 20_000;
const RETRY_AFTER_MS = 5_000;

interface Claim {
  readonly share: unknown;
  readonly sizeBytes: number;
  isGranted: boolean;
  onEnd?: () => void;
}

export class BootMemory {
  /** Oldest first. */
  readonly #waiting = new Set<Claim>();
  readonly #callers = new Map<unknown, number>();
  readonly #timers: Timers;
  #totalBytes = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /**
   * Reserves room for the node's own values until the boot ends. Returns undefined if there is room now. Otherwise drop the
   * values, and read them again after the promise. It rejects with an RpcError if the wait is too long, or the client leaves.
   */
  reserve(boot: Boot, values: unknown): Promise<void> | undefined {
    const sizeBytes = sizeOf(values);
    if (sizeBytes < COUNTED_BYTES_MIN || boot.closed) return undefined;
    const claim: Claim = { share: boot.share, sizeBytes, isGranted: false };
    boot.onceClosed(() => {
      this.#endWait(claim);
      if (claim.isGranted) this.#add(claim.share, -sizeBytes);
      this.#grant();
    });
    this.#waiting.add(claim);
    this.#grant();
    return claim.isGranted ? undefined : this.#wait(claim);
  }

  async #wait(claim: Claim): Promise<void> {
    const cancelTimer = this.#timers.setTimer(PATIENCE_MS, () => this.#endWait(claim));
    await new Promise<void>((resolve) => (claim.onEnd = resolve));
    cancelTimer();
    if (claim.isGranted) return;
    throw new RpcError(status.RESOURCE_EXHAUSTED, 'too many large boots are under way: try again', {
      [RETRY_AFTER_KEY]: String(Math.round(RETRY_AFTER_MS * (1 + Math.random()))),
    });
  }

  /** The last boot can exceed a limit. Otherwise a very large one would never begin. */
  #grant(): void {
    for (const claim of this.#waiting) {
      if (this.#totalBytes >= BYTES_MAX.ofAll) return;
      if ((this.#callers.get(claim.share) ?? 0) >= BYTES_MAX.ofCaller) continue;
      claim.isGranted = true;
      this.#add(claim.share, claim.sizeBytes);
      this.#endWait(claim);
    }
  }

  #endWait(claim: Claim): void {
    if (this.#waiting.delete(claim)) claim.onEnd?.();
  }

  #add(share: unknown, sizeBytes: number): void {
    this.#totalBytes += sizeBytes;
    const ofCaller = (this.#callers.get(share) ?? 0) + sizeBytes;
    if (ofCaller === 0) this.#callers.delete(share);
    else this.#callers.set(share, ofCaller);
  }
}

/** Returns the length of all texts and byte arrays in a value. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  let sum = 0;
  for (const member of value instanceof Map ? value : Object.values(value)) sum += sizeOf(member);
  return sum;
}
