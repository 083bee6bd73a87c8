/** Measures a `pact-node watch` that waits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PACT_NODE, type DebianShell } from './container.ts';

export interface Usage {
  readonly atMs: number;
  /** Includes all threads and children. */
  readonly cpuS: number;
  /** Anonymous and shared memory. */
  readonly privateMib: number;
  /** The pages of the program's files, which the kernel can drop. */
  readonly filesMib: number;
}

/** V8 collects the garbage of the first apply within this time. That happens once, and not every hour. */
const SETTLE_MS = 15_000;
const TICKS_PER_S = 100;

/** Returns its process ID in the container. */
export const startWatcher = (container: DebianShell, node: string): Promise<string> =>
  container.run(`${PACT_NODE} watch --root /bench/${node} >/bench/${node}.log 2>&1 & echo $!`);

export const settle = (): Promise<void> => sleep(SETTLE_MS);

/** Rejects if the process has ended. See proc(5). */
export async function usageOf(container: DebianShell, pid: string): Promise<Usage> {
  const read = (files: string): Promise<string> => container.run(`cat /proc/${pid}/${files}`);
  const status = await read('status');
  const mib = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+)`, 'mu').exec(status)?.[1]) / 1024;
  const threads = (await read('task/*/schedstat')).split('\n').map((line) => parseInt(line, 10) / 1e9);
  const ended = (await read('stat'))
    .replace(/^.*\) /u, '')
    .split(' ')
    .slice(13, 15);
  let cpuS = [...threads, ...ended.map((ticks) => Number(ticks) / TICKS_PER_S)].reduce((a, b) => a + b);
  let privateMib = mib('RssAnon') + mib('RssShmem');
  const children = await container.run(`grep -lsxP 'PPid:\\t${pid}' /proc/[0-9]*/status; true`);
  for (const child of children.match(/\d+/gu) ?? []) {
    const usage = await usageOf(container, child);
    cpuS += usage.cpuS;
    privateMib += usage.privateMib;
  }
  return { atMs: performance.now(), cpuS, privateMib, filesMib: mib('RssFile') };
}
