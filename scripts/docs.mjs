/** `node scripts/docs.mjs`: builds the website with the documentation in docs/site/dist. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { command, ensureInstalled, pinnedNode, root, runOrExit, sourceArgs } from './lib/workspace.mjs';

await ensureInstalled();
const site = join(root, 'docs/site');

// The generator has its own lockfile, so that `npm start` does not install it.
const { devDependencies } = JSON.parse(readFileSync(join(site, 'package.json'), 'utf8'));
const installed = join(site, 'node_modules/vitepress/package.json');
const isInstalled =
  existsSync(installed) && JSON.parse(readFileSync(installed, 'utf8')).version === devDependencies.vitepress;
if (!isInstalled) command('npm', ['ci', '--ignore-scripts'], { cwd: site });

writeFileSync(join(site, 'commands.md'), command(pinnedNode(), sourceArgs('docs/site/commands.mjs')));
// Fails if a link leads nowhere.
await runOrExit(pinnedNode(), [join(site, 'node_modules/vitepress/bin/vitepress.js'), 'build', site]);
