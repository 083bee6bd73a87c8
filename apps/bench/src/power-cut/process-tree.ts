/** Reads the CPU time and the memory of a process and all its descendants from /proc (proc(5)). */
import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

const MS_PER_TICK = 10;

interface ProcessTimes {
  readonly pid: number;
  readonly parent: number;
  /** Includes the children that have ended. */
  readonly cpuMs: number;
}

function timesOf(pid: string): readonly ProcessTimes[] {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    // The process has just ended.
    return [];
  }
  // The command may contain blanks. After it, ppid is the 2nd field, and utime, stime, cutime and cstime start at the 12th.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return [{ pid: Number(pid), parent: Number(fields[1]), cpuMs: ticks * MS_PER_TICK }];
}

function treeOf(roots: readonly number[]): readonly ProcessTimes[] {
  const all = readdirSync('/proc')
    .filter((name) => /^\d+$/u.test(name))
    .flatMap(timesOf);
  const tree = all.filter(({ pid }) => roots.includes(pid));
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid));
  return tree;
}

export function treeCpuMs(roots: readonly number[]): number {
  return treeOf(roots).reduce((sum, { cpuMs }) => sum + cpuMs, 0);
}

/** Returns the CPU time of the first thread of each process. In a member, this thread runs Raft. */
export function mainThreadCpuMs(pids: readonly number[]): number {
  const nanoseconds = (pid: number): number => parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10);
  return pids.reduce((sum, pid) => sum + nanoseconds(pid) / 1e6, 0);
}

/** Returns the proportional set size, so pages that the processes share count once. */
export async function treePssMib(root: number): Promise<number> {
  let kib = 0;
  for (const { pid } of treeOf([root])) {
    const rollup = await readFile(`/proc/${pid}/smaps_rollup`, 'utf8').catch(() => '');
    kib += Number(/^Pss:\s+(\d+) kB/mu.exec(rollup)?.[1] ?? 0);
  }
  return kib / 1024;
}
