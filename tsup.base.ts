import type { Options } from 'tsup';

/** Declarations and sources have the same comments. The line breaks stay, so the source maps stay right. */
const WITHOUT_COMMENTS: NonNullable<Options['plugins']>[number] = {
  name: 'without-comments',
  renderChunk: (code) => ({
    code: code.replaceAll(/^ *\/\*\*(?:(?!\*\/)[^])*\*\/$/gmu, (comment) =>
      comment.replaceAll(/[^\n]/gu, ''),
    ),
  }),
};

/** One process builds all packages, and esbuild would stay in the directory in which that process started. */
export function inCurrentDirectory(options: { absWorkingDir?: string }): void {
  options.absWorkingDir = process.cwd();
}

/** What every published package builds: ESM and CJS, with dependencies left external. */
export function libraryOptions(entry: Record<string, string>): Options {
  return {
    entry,
    format: ['esm', 'cjs'],
    target: 'node20.19',
    sourcemap: true,
    // scripts/build/declarations.ts writes the declarations of all packages.
    clean: ['!*.d.{ts,cts}'],
    splitting: true,
    treeshake: true,
    plugins: [WITHOUT_COMMENTS],
    esbuildOptions: (options) => {
      inCurrentDirectory(options);
      // The source maps refer to the sources, which are in the package too.
      options.sourcesContent = false;
      // `./node` of journal-state tells by `__filename` whether it is CommonJS. The other entries must run without Node.
      options.logOverride = { 'empty-import-meta': 'silent' };
    },
  };
}
