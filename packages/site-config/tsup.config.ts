import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    index: 'src/index.ts',
    testing: 'src/testing.ts',
    'internal-plan': 'src/internal/plan.ts',
    'internal-files': 'src/internal/files.ts',
    'internal-host-list': 'src/internal/host-list.ts',
    'internal-import': 'src/internal/import.ts',
    'internal-readers': 'src/internal/readers.ts',
    'internal-text': 'src/internal/text.ts',
  }),
);
