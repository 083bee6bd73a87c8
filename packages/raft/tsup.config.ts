import { build, defineConfig } from 'tsup';
import { inCurrentDirectory, libraryOptions } from '../../tsup.base.ts';

/** Node.js or the user's bundler resolves these: see `imports` in package.json. */
const external = ['#node-cron', './node-cron-module.js'];

export default defineConfig({
  ...libraryOptions({ index: 'src/index.ts' }),
  external,
  // Separate builds, because the user's bundler must see plain calls of `require`.
  onSuccess: async () => {
    const plain = {
      config: false,
      external,
      splitting: false,
      silent: true,
      esbuildOptions: inCurrentDirectory,
    };
    await build({ ...plain, entry: ['src/bundlers/node-cron.ts'], format: 'cjs' });
    await build({
      ...plain,
      entry: ['src/bundlers/entry.ts', 'src/bundlers/node-cron-module.ts'],
      format: 'esm',
      esbuildPlugins: [
        {
          name: 'built choice',
          setup: (building) =>
            building.onResolve({ filter: /\/node-cron\.ts$/ }, () => ({
              path: './node-cron.cjs',
              external: true,
            })),
        },
      ],
    });
  },
});
