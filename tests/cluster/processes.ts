/** Starts programs, and waits for conditions. */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** After this time, the test takes a condition as failed. It is no measurement, so it suits a very busy machine. */
export const PATIENCE_MS = 180_000;
const PAUSE_MS_MAX = 10_000;

/**
 * Runs a command in a separate session. Linux can share the CPU equally between sessions (autogroups), and each service
 * of a container has one. In the test's session, all members together would get the share of one service, and lose their leader.
 */
export const OWN_CPU_SHARE = 'setsid';

/** Starts a program whose output replaces the file `log`. */
export function startLogged(
  log: string,
  name: string,
  args: readonly string[],
  options: SpawnOptions = {},
): ChildProcess {
  const file = openSync(log, 'w');
  const child = spawn(OWN_CPU_SHARE, [name, ...args], { ...options, stdio: ['ignore', file, file] });
  closeSync(file);
  return child;
}

export function isRunning(child: ChildProcess | undefined): child is ChildProcess & { readonly pid: number } {
  return child?.pid !== undefined && child.exitCode === null && child.signalCode === null;
}

/** Ends a program without warning, as a power cut does. */
export async function kill(child: ChildProcess | undefined): Promise<void> {
  if (!isRunning(child)) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

/** Calls `attempt` until it does not throw. When the time is over, throws its last error. */
export async function eventually<T>(attempt: () => T | Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
  const deadline = performance.now() + patienceMs;
  for (let factor = 3; ; factor += 1) {
    const started = performance.now();
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    // Most attempts start a process. The pauses grow with their cost and number, which leaves the CPU to the awaited work.
    await sleep(Math.min(Math.max(500, factor * (performance.now() - started)), PAUSE_MS_MAX));
  }
}
