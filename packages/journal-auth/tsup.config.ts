import { copyFile } from 'node:fs/promises';
import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

const library = libraryOptions({
  index: 'src/index.ts',
  'internal-access': 'src/internal/access.ts',
  'internal-roles': 'src/internal/roles.ts',
  'internal-tls': 'src/internal/tls.ts',
  'internal-tokens': 'src/internal/tokens.ts',
  'internal-wire': 'src/internal/wire.ts',
  'internal-certs': 'src/internal/certs.ts',
  'internal-node-certificates': 'src/internal/node-certificates.ts',
  'internal-der': 'src/internal/der.ts',
  'internal-helpers': 'src/internal/helpers.ts',
});

export default defineConfig({
  ...library,
  // jose has no CommonJS, so only that build contains a copy of it.
  noExternal: ['jose'],
  esbuildOptions: (options, context) => {
    library.esbuildOptions?.(options, context);
    if (context.format === 'esm') options.external = ['jose'];
  },
  onSuccess: () => copyFile('node_modules/jose/LICENSE.md', 'dist/LICENSE-jose.md'),
});
