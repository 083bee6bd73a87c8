import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { CoordinationMutant } from './mutants.ts';
import type { simulate } from './run.ts';

const SOURCES = join(import.meta.dirname, '..', '..', 'src', 'coordination');

/** Loads the simulator with a deliberate bug. The files on disk stay unchanged. */
export async function loadWithBug(
  { file, find, replace, bug }: CoordinationMutant,
  simulator = 'run.ts',
): Promise<typeof simulate> {
  const path = join(SOURCES, file);
  const [before, after, ...more] = readFileSync(path, 'utf8').split(find);
  if (before === undefined || after === undefined || more.length > 0)
    throw new Error(`${bug}: its text must occur once in ${file}`);
  const folder = mkdtempSync(join(import.meta.dirname, '..', '..', 'node_modules', '.sim-'));
  try {
    const outfile = join(folder, 'run.mjs');
    await build({
      entryPoints: [join(import.meta.dirname, simulator)],
      bundle: true,
      packages: 'external',
      conditions: ['@pact-journal/source'],
      format: 'esm',
      platform: 'node',
      outfile,
      logLevel: 'silent',
      plugins: [
        {
          name: 'bug',
          setup: (building) => {
            building.onLoad({ filter: /\.ts$/ }, (loaded) =>
              loaded.path === path ? { contents: before + replace + after, loader: 'ts' } : undefined,
            );
          },
        },
      ],
    });
    const module = (await import(pathToFileURL(outfile).href)) as { readonly simulate: typeof simulate };
    return module.simulate;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
