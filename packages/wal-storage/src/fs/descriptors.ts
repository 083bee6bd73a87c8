/**
 * Reserves file descriptors for the log. Even if connections use all others, the log can open its next file.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { systemCode } from '@pact-journal/utilities/internal/system';

/** More than the log and the snapshots need at the same time. */
const RESERVED = 16;

const reserve: number[] = [];

/** Returns true if the process or the system had no file descriptor left. */
export function isOutOfDescriptors(error: unknown): boolean {
  const code = systemCode(error);
  return code === 'EMFILE' || code === 'ENFILE';
}

/** Opens descriptors until the reserve is full or the system has no more. */
export function reserveDescriptors(): void {
  try {
    while (reserve.length < RESERVED) reserve.push(openSync(devNull, 'r'));
  } catch (error) {
    if (!isOutOfDescriptors(error)) throw error;
  }
}

/** Closes a reserved descriptor, so that another file can be opened. Returns false if none is left. */
function releaseReserved(): boolean {
  const descriptor = reserve.pop();
  if (descriptor === undefined) return false;
  closeSync(descriptor);
  return true;
}

/** Opens a file, with a reserved descriptor if no other is left. Close it with {@link closeDescriptor}. */
export function openDescriptor(path: string, flags: string, mode?: number): number {
  for (;;) {
    try {
      return openSync(path, flags, mode);
    } catch (error) {
      if (!isOutOfDescriptors(error) || !releaseReserved()) throw error;
    }
  }
}

export function closeDescriptor(descriptor: number): void {
  closeSync(descriptor);
  if (reserve.length < RESERVED) reserveDescriptors();
}

/** Runs work that opens a descriptor itself. If none is left, it releases a reserved one and retries. */
export async function withDescriptor<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    for (;;) {
      try {
        return await work();
      } catch (error) {
        if (!isOutOfDescriptors(error) || !releaseReserved()) throw error;
      }
    }
  } finally {
    if (reserve.length < RESERVED) reserveDescriptors();
  }
}
