import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig({
  ...libraryOptions({
    index: 'src/index.ts',
    'internal-ansible': 'src/internal/ansible.ts',
    'internal-diff': 'src/internal/diff.ts',
    'internal-plans': 'src/internal/plans.ts',
    'internal-protocol': 'src/internal/protocol.ts',
    'internal-translation': 'src/internal/translation.ts',
  }),
  // The CommonJS build finds zstd-napi through `import.meta.url` too.
  shims: true,
});
