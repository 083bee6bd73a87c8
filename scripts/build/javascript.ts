/**
 * Builds the JavaScript of all libraries in one process, because starting tsup takes longer than building most of them.
 * The order does not matter: a library either leaves another one external, or bundles its sources.
 *
 * esbuild does not notice `chdir`, so each call of it in a tsup.config.ts must set `absWorkingDir`.
 */
import { build } from 'tsup';
import { readLibraries } from './libraries.ts';

for (const { name, directory, options } of await readLibraries()) {
  console.log(`building ${name}`);
  process.chdir(directory);
  await build({ ...options, config: false, silent: true });
}
