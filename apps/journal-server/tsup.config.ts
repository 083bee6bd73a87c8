import { copyFile, cp } from 'node:fs/promises';
import { defineConfig } from 'tsup';

/** The application: ESM only, dependencies left external, one chunk a command so that `--help` loads almost nothing. */
export default defineConfig({
  entry: {
    cli: 'src/cli/main.ts',
    'boot-worker': 'src/server/boots/boot-worker.ts',
    'rendering-worker': 'src/server/threads/rendering-worker.ts',
    'signing-worker': 'src/server/threads/signing-worker.ts',
    'index-worker': 'src/server/index/index-worker.ts',
  },
  format: ['esm'],
  target: 'node22.15',
  platform: 'node',
  sourcemap: true,
  clean: true,
  splitting: true,
  treeshake: true,
  onSuccess: async () => {
    await copyFile('../console/dist/console.html', 'dist/console.html');
    // Bytecode fits only the Node that has compiled it, and npm brings no Node.
    const filter = (path: string): boolean => !/\/(?:start\.cjs|pact-node\.bytecode)$/u.test(path);
    await cp('../pact-node/dist', 'dist/pact-node', { recursive: true, filter });
  },
});
