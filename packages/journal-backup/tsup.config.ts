import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig({
  ...libraryOptions({
    index: 'src/index.ts',
    'internal-backup': 'src/internal/backup.ts',
    'internal-rust-journal': 'src/internal/rust-journal.ts',
    'file-helper-main': 'src/store/file-helper-main.ts',
  }),
  // The CommonJS build finds the helper beside itself through `import.meta.url` too.
  shims: true,
});
