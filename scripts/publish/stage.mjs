/** Prepares the npm packages in a copy of the workspace, so that publishing does not change the checkout. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, posix, relative } from 'node:path';
import { copyManual, copyNodeFiles } from '../lib/release-tree.mjs';
import { command, root, workspaceEnv } from '../lib/workspace.mjs';

const COPIED = [
  '.changeset',
  'CHANGELOG.md',
  'LICENSE',
  'README.md',
  'apps',
  'package.json',
  'packages',
  'pnpm-workspace.yaml',
  'scripts',
];
/** A link that leaves the folder of the package. */
const OUTSIDE = /\]\((\.\.\/[^)\s]+)\)/g;

/** The folders of the packages that npm gets, from the root of the repository. */
export const PUBLISHED = [
  ...readdirSync(join(root, 'packages')).map((name) => `packages/${name}`),
  'apps/journal-server',
]
  // Another branch can have left a folder with installed packages.
  .filter((path) => existsSync(join(root, path, 'package.json')));

export const manifestIn = (directory) => JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));

/** Copies the built packages to `directory`. With `raisesVersion`, gives them the next version. */
export function stagePackages(directory, { raisesVersion }) {
  mkdirSync(directory, { recursive: true });
  for (const path of COPIED)
    cpSync(join(root, path), join(directory, path), {
      recursive: true,
      verbatimSymlinks: true,
      filter: isNeeded,
    });
  copyManual(join(directory, 'apps/journal-server'));
  copyNodeFiles(join(directory, 'apps/journal-server'));
  shareDeclarations(join(directory, 'packages/journal-state/dist'));
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const hasChanges = readdirSync(join(root, '.changeset')).some((file) => file.endsWith('.md'));
  if (raisesVersion && hasChanges)
    command(process.execPath, [join(directory, 'scripts', 'new-version.mjs')], {
      cwd: directory,
    });
  for (const path of PUBLISHED) {
    linkToRepository(directory, path);
    // pnpm adds the license of the workspace only to a package that has no other license file, at any depth.
    cpSync(join(root, 'LICENSE'), join(directory, path, 'LICENSE'));
  }
}

/** Both module formats have the same types, so the large chunks need only one copy. This suits only a package that imports no types. */
function shareDeclarations(dist) {
  for (const file of readdirSync(dist).filter((name) => /\.d-[\w-]+\.d\.ts$/.test(name)))
    writeFileSync(join(dist, file), `export * from './${file.replace(/d\.ts$/, 'cjs')}';\n`);
}

/** pnpm reads the versions of the other packages of the workspace through their links in `node_modules`. */
function isNeeded(path) {
  const [, installed] = relative(root, path).split(/(?:^|\/)node_modules(?:\/|$)/);
  return installed === undefined
    ? !/\/(test|\.turbo)$/.test(path)
    : /^(@pact-journal(\/|$)|$)/.test(installed);
}

/** npm shows the README without the rest of the repository. */
function linkToRepository(directory, path) {
  const { repository, version } = manifestIn(join(directory, path));
  const base = `${repository.url.replace(/^git\+|\.git$/g, '')}/blob/v${version}`;
  for (const file of readdirSync(join(directory, path)).filter((name) => name.endsWith('.md'))) {
    const page = join(directory, path, file);
    const text = readFileSync(page, 'utf8');
    const linked = text.replace(OUTSIDE, (_, target) => `](${base}/${posix.join(path, target)})`);
    writeFileSync(page, linked);
  }
}

/** The README in a checkout installs from that checkout. The published one installs what its examples import. */
function installFromRegistry(directory) {
  const page = join(directory, 'README.md');
  const text = readFileSync(page, 'utf8');
  const { name, publishConfig, bin = publishConfig?.bin, engines } = manifestIn(directory);
  const names = new Set([name, ...(text.match(/(?<=from ')@pact-journal\/[\w-]+/g) ?? [])]);
  const first = name === '@pact-journal/journal-server' ? 'dev' : '--help';
  const commands = bin
    ? `npm install --global ${name}   # needs Node ${engines.node}\npact-journal ${first}`
    : `npm install ${[...names].join(' ')}`;
  writeFileSync(page, text.replace(/^# The packages are not on npm yet\.[^`]*/m, `${commands}\n`));
}

/** Publishes the packages whose version the registry does not have yet. */
export function publishPackages(directory, options = []) {
  for (const path of PUBLISHED) installFromRegistry(join(directory, path));
  const filters = PUBLISHED.flatMap((path) => ['--filter', `./${path}`]);
  // Their only script for publishing is the refusal in refuse.ts.
  const args = [
    ...filters,
    '--recursive',
    'publish',
    '--ignore-scripts',
    '--access',
    'public',
    '--no-git-checks',
    ...options,
  ];
  return command('pnpm', args, { cwd: directory, env: workspaceEnv({ npm_config_pack_gzip_level: '9' }) });
}
