/** Reads the CPU time and the memory of a process and all its descendants from /proc (proc(5)). */
import { readdirSync, readFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';

const MS_PER_TICK = 10;

interface ProcessTimes {
  readonly pid: number;
  readonly parent: number;
  /** Includes the children that have ended. */
  readonly cpuMs: number;
  readonly ownMs: number;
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
  const msUpTo = (end: number): number =>
    fields.slice(11, end).reduce((sum, field) => sum + Number(field) * MS_PER_TICK, 0);
  return [{ pid: Number(pid), parent: Number(fields[1]), cpuMs: msUpTo(15), ownMs: msUpTo(13) }];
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

/** Returns the CPU time of these processes, without their children. */
export const ownCpuMs = (pids: readonly number[]): number =>
  pids.flatMap((pid) => timesOf(String(pid))).reduce((sum, { ownMs }) => sum + ownMs, 0);

/** The parent of each process that was seen. Reading all of them for each sample would delay the measured commits. */
const parents = new Map<string, number | undefined>();

/**
 * Returns the resident memory of a process and its children. They run the same program, so its file counts once. The
 * proportional set size would be more exact, but reading it locks the memory map of the process.
 */
export async function familyMemoryMib(root: number): Promise<number> {
  const pids = new Set((await readdir('/proc')).filter((name) => /^\d+$/u.test(name)));
  for (const pid of parents.keys()) if (!pids.has(pid)) parents.delete(pid);
  let [ownKib, filesKib] = [0, 0];
  for (const pid of pids) {
    if (!parents.has(pid)) parents.set(pid, timesOf(pid)[0]?.parent);
    if (Number(pid) !== root && parents.get(pid) !== root) continue;
    const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
    const kib = (name: string): number =>
      Number(new RegExp(`^${name}:\\s+(\\d+)`, 'mu').exec(status)?.[1] ?? 0);
    ownKib += kib('RssAnon') + kib('RssShmem');
    filesKib = Math.max(filesKib, kib('RssFile'));
  }
  return (ownKib + filesKib) / 1024;
}
