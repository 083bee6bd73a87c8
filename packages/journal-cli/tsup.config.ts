import { cp } from 'node:fs/promises';
import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';
import { buildBundle } from './bundle.ts';

export default defineConfig({
  ...libraryOptions({
    'internal-quick': 'src/quick.ts',
    bin: 'src/bin.ts',
    index: 'src/index.ts',
    'internal-commands': 'src/internal/commands.ts',
    'internal-login': 'src/internal/login.ts',
    'internal-program': 'src/internal/program.ts',
  }),
  format: ['esm'],
  target: 'node22.15',
  onSuccess: async () => {
    await buildBundle('dist');
    await cp('../../apps/examples/slurm-site', 'dist/slurm-site', { recursive: true });
  },
});
