import { buildSync } from 'esbuild';

/** Bundles sources of the workspace. A bundle needs no checkout, and starts with a fraction of the processor time. */
export function bundle(entry: string, outfile: string): void {
  buildSync({
    entryPoints: [entry],
    outfile,
    ...({ bundle: true, platform: 'node', format: 'esm', logLevel: 'error' } as const),
    conditions: ['@pact-journal/source', 'module'],
    banner: {
      js: "import { createRequire as make } from 'node:module'; const require = make(import.meta.url);",
    },
  });
}
