/** Locks that end with their process. They use flock(2), because `pact-report` and earlier versions do. */
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import { ExitError, messageOf } from '../messages.ts';
import { makeOpenFolder } from './files.ts';
import type { Host } from './host.ts';
import { mustRun } from './programs.ts';

export function makeOwnFolders({ state, run }: Host): void {
  for (const folder of [state, run]) {
    try {
      makeOpenFolder(dirname(folder));
      mkdirSync(folder, { recursive: true, mode: 0o700 });
    } catch (error) {
      throw new ExitError(3, `cannot create ${folder}: ${messageOf(error)}`);
    }
  }
}

/** Every command takes a lock, so only a second attempt reads the error message. */
async function takeLock(host: Host, descriptor: number): Promise<void> {
  const options = { descriptor, timeoutMs: Infinity };
  const { status } = await host.programs.run('flock', ['3'], { ...options, onlyStatus: true });
  if (status !== 0) await mustRun(host, 'flock', ['3'], options);
}

/** Locks are not reentrant. */
export async function withLock<Result>(
  host: Host,
  name: 'lock' | 'identity-lock',
  work: () => Promise<Result> | Result,
): Promise<Result> {
  makeOwnFolders(host);
  const descriptor = openSync(`${host.run}/${name}`, 'a');
  try {
    // The lock belongs to the open file, so it outlives the program that takes it.
    if (host.programs.has('flock')) await takeLock(host, descriptor);
    return await work();
  } finally {
    closeSync(descriptor);
  }
}
