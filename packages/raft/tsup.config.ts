import { defineConfig } from 'tsup';
import { libraryOptions } from '../../tsup.base.ts';

export default defineConfig({
  ...libraryOptions({ index: 'src/index.ts' }),
  // Node.js or the user's bundler resolves it: see `imports` in package.json.
  external: ['#node-cron'],
});
