import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../lib/workspace.mjs';

const LINES_MAX = 20;

/** Writes the example files of raft-core's FIVE-BUGS.md into a new folder. */
export function writeMachines(folder: string): void {
  const page = readFileSync(join(root, 'packages', 'raft-core', 'FIVE-BUGS.md'), 'utf8');
  mkdirSync(folder);
  for (const [, name = '', text = ''] of page.matchAll(/^`(\S+)`:\n\n```js\n([\s\S]*?)\n```/gm)) {
    if (text.split('\n').length > LINES_MAX) throw new Error(`${name} has more than ${LINES_MAX} lines`);
    writeFileSync(join(folder, name), text);
  }
}
