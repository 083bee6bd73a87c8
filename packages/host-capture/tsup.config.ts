import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    index: 'src/index.ts',
    'internal-fstab': 'src/internal/fstab.ts',
    'internal-readers': 'src/internal/readers.ts',
    'internal-secrets': 'src/internal/secrets.ts',
  }),
);
