/** Checks that each entry point in `entries.json` can be loaded as ESM and as CommonJS, with the same exports. */
import { createRequire } from 'node:module';
import { readFileSync } from 'node:fs';

const require = createRequire(import.meta.url);
const namesIn = (exported) =>
  Object.keys(exported)
    .filter((name) => !['__esModule', 'default', 'module.exports'].includes(name))
    .sort()
    .join();

/** Returns false if the package of an entry point declares that it needs a newer Node. */
function isSupported(path) {
  const { engines } = require(`${path.split('/', 2).join('/')}/package.json`);
  return Number.parseInt(process.versions.node) >= Number.parseInt(engines.node.replace('>=', ''));
}

for (const path of JSON.parse(readFileSync('entries.json', 'utf8')).filter(isSupported)) {
  const esm = namesIn(await import(path));
  const cjs = namesIn(require(path));
  if (esm === '') throw new Error(`${path} exports nothing`);
  if (esm !== cjs) throw new Error(`${path}: ESM exports ${esm}, CommonJS ${cjs}`);
}
