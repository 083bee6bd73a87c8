/**
 * `pnpm api`: writes docs/api, with one page per package. A page contains every exported name, from the declarations
 * that are published, so a review shows each change of an interface. With `--check`, only reports outdated pages.
 */
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { apiPage, indexPage } from './lib/api-page.mjs';
import { ensureBuilt, ensureInstalled, root, scriptArgs } from './lib/workspace.mjs';

await ensureInstalled();
await ensureBuilt('//#build:declarations');

const packages = readdirSync(join(root, 'packages'))
  .map((name) => join(root, 'packages', name))
  // Another branch can have left a folder with installed packages.
  .filter((directory) => existsSync(join(directory, 'package.json')));
const pages = { 'README.md': indexPage(packages) };
for (const directory of packages) pages[`${directory.split('/').at(-1)}.md`] = apiPage(directory);

const outdated = [];
for (const [name, text] of Object.entries(pages)) {
  const file = join(root, 'docs', 'api', name);
  if (existsSync(file) && readFileSync(file, 'utf8') === text) continue;
  outdated.push(`docs/api/${name}`);
  if (scriptArgs().includes('--check')) continue;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
if (scriptArgs().includes('--check') && outdated.length > 0) {
  console.error(
    `${outdated.join(', ')}: the interface has changed. Run \`pnpm api\`, and commit the result.`,
  );
  process.exitCode = 1;
}
