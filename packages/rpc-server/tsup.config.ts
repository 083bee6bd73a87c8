import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig({
  ...libraryOptions({
    index: 'src/index.ts',
    testing: 'src/testing/index.ts',
    'internal-plain': 'src/internal/plain.ts',
    'internal-network': 'src/internal/network.ts',
    'worker-main': 'src/workers/worker-main.ts',
  }),
  // The CommonJS build finds the worker through `import.meta.url` too.
  shims: true,
});
