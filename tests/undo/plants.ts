/** Bugs that `--plant` builds into the package. The judge must fail with each one. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { command, pinnedNode, root } from '../../scripts/lib/workspace.mjs';

const APP = join(root, 'apps/pact-node');

export interface PlantedBug {
  readonly file: string;
  readonly text: string;
  readonly replacement: string;
}

export const PLANTS: Readonly<Record<string, PlantedBug>> = {
  /** The files of a unit go before it stops. */
  'late-stop': { file: 'src/units/stopping.ts', text: 'of await stopUnits(', replacement: 'of (() => [])(' },
  /** Units that systemd has stopped with another one stay off. */
  'no-dependents': { file: 'src/units/stopping.ts', text: 'unitsIn(unit, DEPENDENTS)', replacement: '[]' },
  /** The way back is stored only after the change, so a kill loses it. */
  'no-intent': {
    file: 'src/apply/executor.ts',
    text: 'if (this.#isUnsaved) saveRecords(',
    replacement: 'if (false) saveRecords(',
  },
};

/** Returns the source with the bug. Throws unless its text occurs exactly once. */
export function plantedSource({ file, text, replacement }: PlantedBug): string {
  const pieces = readFileSync(join(APP, file), 'utf8').split(text);
  if (pieces.length === 2) return pieces.join(replacement);
  throw new Error(
    `cannot plant the bug: ${file} has "${text}" ${pieces.length - 1} times: update tests/undo/plants.ts`,
  );
}

/** Builds the program into `output`, from a copy of its sources in the new folder `scratch`. */
export function buildPlanted(bug: PlantedBug, scratch: string, output: string): void {
  const copy = join(scratch, 'apps/pact-node');
  for (const name of ['src', 'bundle.ts', 'compile.ts', 'package.json'])
    cpSync(join(APP, name), join(copy, name), { recursive: true });
  symlinkSync(join(APP, 'node_modules'), join(copy, 'node_modules'));
  for (const name of ['node_modules', 'scripts']) symlinkSync(join(root, name), join(scratch, name));
  writeFileSync(join(copy, bug.file), plantedSource(bug));
  command(pinnedNode(), [join(copy, 'bundle.ts'), output]);
}
