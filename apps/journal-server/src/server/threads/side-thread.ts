/** The threads in this folder do the work for compute nodes that would delay the thread of Raft. */
import { getPriority, setPriority } from 'node:os';
import { moduleBeside, SideThread, type ThreadFunctions } from '@pact-journal/utilities/internal/threads';

const IDLE_MS = 60_000;
const NICER_BY = 5;
const NICENESS_MAX = 19;

/** `name`: a module next to this one, both in the sources and in a build. */
export const sideThread = <Served extends ThreadFunctions>(name: string): SideThread<Served> =>
  new SideThread(moduleBeside(import.meta.url, name), { isBatched: true, idleMs: IDLE_MS });

export function lowerThreadPriority(): void {
  try {
    // Only Linux has a priority for each thread.
    if (process.platform === 'linux') setPriority(Math.min(NICENESS_MAX, getPriority() + NICER_BY));
  } catch {
    // A sandbox can forbid it.
  }
}
