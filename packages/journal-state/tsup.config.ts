import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig(
  libraryOptions({
    index: 'src/index.ts',
    internal: 'src/internal/index.ts',
    'internal-items': 'src/internal/items.ts',
    'internal-nesting': 'src/internal/nesting.ts',
    'internal-reasons': 'src/internal/reasons.ts',
    'internal-signs': 'src/internal/signs.ts',
    testing: 'src/node/testing.ts',
    properties: 'src/properties/index.ts',
    node: 'src/node/index.ts',
    'restore-worker': 'src/node/restore-worker.ts',
  }),
);
