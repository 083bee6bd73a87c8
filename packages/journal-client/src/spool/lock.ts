/** Every release must see the lock of every other one, so the spool keeps this file. wal-storage locks with a socket. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { JournalClientError } from '../errors.ts';

/** The process that uses a spool. The start time distinguishes processes with the same ID. */
interface Holder {
  readonly pid: number;
  readonly started: string;
}

/**
 * Locks the directory, and takes over the lock of a dead process. Returns a function that unlocks it. Fails with
 * `spoolLocked`.
 */
export async function lockSpool(directory: string): Promise<() => Promise<void>> {
  const path = join(directory, 'lock');
  const mine = JSON.stringify({ pid: process.pid, started: await startTime(process.pid) });
  for (let attempt = 0; attempt < 2; attempt += 1) {
    try {
      await writeFile(path, mine, { flag: 'wx' });
      return async () => {
        await rm(path, { force: true });
      };
    } catch (error) {
      if (systemCode(error) !== 'EEXIST') throw error;
    }
    const holder = await readHolder(path);
    if (holder !== undefined && (await isAlive(holder))) {
      const reason = `process ${holder.pid} uses it: stop that process first`;
      throw new JournalClientError('spoolLocked', `opening the spool ${directory}: ${reason}`);
    }
    await rm(path, { force: true });
  }
  const reason = 'another process is opening it';
  throw new JournalClientError('spoolLocked', `opening the spool ${directory}: ${reason}`);
}

async function readHolder(path: string): Promise<Holder | undefined> {
  const { pid, started } = await readFields(path);
  return typeof pid === 'number' && typeof started === 'string' ? { pid, started } : undefined;
}

/** Returns the fields of a JSON file, or none if the file is missing or a crash has damaged it. */
export async function readFields(path: string): Promise<Readonly<Record<string, unknown>>> {
  try {
    return { ...(JSON.parse(await readFile(path, 'utf8')) as object | null) };
  } catch (error) {
    if (systemCode(error) !== 'ENOENT' && !(error instanceof SyntaxError)) throw error;
    return {};
  }
}

async function isAlive({ pid, started }: Holder): Promise<boolean> {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return systemCode(error) === 'EPERM';
  }
  return (await startTime(pid)) === started;
}

/**
 * Returns the start time of a process in clock ticks since boot (proc(5), field 22 of stat), or an empty text without
 * /proc.
 */
async function startTime(pid: number): Promise<string> {
  try {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch {
    return '';
  }
}
