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

/** What every published package builds: ESM and CJS with declarations, dependencies left external. */
export function libraryOptions(entry: Record<string, string>): Options {
  return {
    entry,
    format: ['esm', 'cjs'],
    dts: { compilerOptions: { customConditions: [] } },
    target: 'node20.19',
    sourcemap: true,
    clean: true,
    splitting: true,
    treeshake: true,
    plugins: [WITHOUT_COMMENTS],
    esbuildOptions: (options) => {
      // The source maps refer to the sources, which are in the package too.
      options.sourcesContent = false;
      // `./node` of journal-state tells by `__filename` whether it is CommonJS. The other entries must run without Node.
      options.logOverride = { 'empty-import-meta': 'silent' };
    },
  };
}
