/** Measures the CPU time of this process and its children. */
import { existsSync, readFileSync } from 'node:fs';

const STAT = '/proc/self/stat';
/** Linux reports these times in hundredths of a second on every platform. */
const TICKS_PER_SECOND = 100;

/** Returns the CPU seconds of this process so far. On Linux, they include all children that have exited. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (!existsSync(STAT)) return own;
  // The name of the program comes before these fields, and can contain spaces.
  const fields = readFileSync(STAT, 'utf8').replace(/^.*\) /su, '');
  const [childUser = 0, childSystem = 0] = fields.split(' ').slice(13, 15).map(Number);
  return own + (childUser + childSystem) / TICKS_PER_SECOND;
}
