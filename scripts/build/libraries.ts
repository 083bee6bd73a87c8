import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Options } from 'tsup';
import { root } from '../lib/workspace.mjs';

export interface Library {
  readonly name: string;
  readonly directory: string;
  readonly options: Options & { entry: Record<string, string>; format: ('esm' | 'cjs')[] };
}

/** Returns each package in `packages`, with the options in its tsup.config.ts. */
export function readLibraries(): Promise<Library[]> {
  const packages = join(root, 'packages');
  const files = globSync('*/tsup.config.ts', { cwd: packages }).sort();
  return Promise.all(
    files.map(async (file) => {
      const config = (await import(pathToFileURL(join(packages, file)).href)) as {
        default: Library['options'];
      };
      return { name: dirname(file), directory: join(packages, dirname(file)), options: config.default };
    }),
  );
}
