/** Damages the snapshots and the log of a running member. */
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { pick, type Random } from './random.ts';

export type Damage = 'damage' | 'delete';

const FOLDERS = [['snapshots'], ['wal'], ['snapshots', 'wal']] as const;

/**
 * Flips a bit in each file of the snapshots, the log or both, or shortens or deletes it. It leaves the chunks of the
 * history, because only another member can replace those, and two members can be damaged at once.
 */
export function damageFiles(dataDir: string, kind: Damage, random: Random): void {
  for (const folder of pick(random, FOLDERS)) {
    const directory = join(dataDir, 'raft', folder);
    // The number of files depends on the timing, so it must not change the later random numbers.
    const [place, shortens] = [random(), random() < 0.3];
    for (const name of readdirSync(directory).filter((each) => each.endsWith('.json'))) {
      try {
        if (kind === 'delete') rmSync(join(directory, name));
        else change(join(directory, name), place, shortens);
      } catch (error) {
        // The member has just deleted it.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
  }
}

function change(path: string, place: number, shortens: boolean): void {
  const file = openSync(path, 'r+');
  try {
    const bytes = Buffer.alloc(fstatSync(file).size);
    readSync(file, bytes, 0, bytes.length, 0);
    // A log file ends with preallocated line breaks.
    const at = Math.floor(place * bytes.toString('latin1').trimEnd().length);
    if (shortens) ftruncateSync(file, at);
    else writeSync(file, Uint8Array.of((bytes[at] ?? 0) ^ 1), 0, 1, at);
  } finally {
    closeSync(file);
  }
}
