import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

// No `shims`: the one for `__filename` throws in a user's CommonJS bundle.
export default defineConfig(libraryOptions({ index: 'src/index.ts' }));
