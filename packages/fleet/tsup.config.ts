import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    'internal-server': 'src/internal/server.ts',
    'internal-responses': 'src/internal/responses.ts',
    'internal-testing': 'src/internal/testing.ts',
  }),
);
