import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    index: 'src/index.ts',
    core: 'src/core/index.ts',
    testing: 'src/testing/index.ts',
    'internal-health': 'src/internal/health.ts',
    'internal-members': 'src/internal/members.ts',
  }),
);
