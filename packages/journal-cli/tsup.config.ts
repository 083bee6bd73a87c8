import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig({
  ...libraryOptions({
    index: 'src/index.ts',
    'internal-commands': 'src/internal/commands.ts',
    'internal-program': 'src/internal/program.ts',
  }),
  format: ['esm'],
  target: 'node22.15',
});
