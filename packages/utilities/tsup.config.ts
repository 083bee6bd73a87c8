import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    'internal-text': 'src/internal/text.ts',
    'internal-system': 'src/internal/system.ts',
    'internal-threads': 'src/internal/threads.ts',
    'internal-timing': 'src/internal/timing.ts',
  }),
);
