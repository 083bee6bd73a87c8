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
    if (host.programs.has('flock')) await mustRun(host, 'flock', ['3'], { descriptor, timeoutMs: Infinity });
    return await work();
  } finally {
    closeSync(descriptor);
  }
}
