/**
 * `npm run release`: builds the server with its own Node as a .tar.gz for every Linux with glibc, and as a .deb, an .rpm
 * and an npm tarball with the same files. It also writes pact-node as .deb and .rpm, and the npm tarballs of the libraries.
 *
 * `--libraries` writes only the latter. `--tree DIR` only writes the server's files, for a container image. `--prepare` writes
 * them to dist/, which is what npm installs from a git URL.
 *
 * `--node FILE` packs that Node instead of the pinned one. With `--node system`, the packages run /usr/bin/node.
 * `--fast` compresses less, for packages that are only tested.
 *
 * `--publish` publishes the npm packages instead. `--dry-run` publishes them to a registry on this machine and tests them.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { packagedNode, writeTree } from './lib/release-tree.mjs';
import {
  command,
  ensureBuilt,
  ensureInstalled,
  fail,
  pinnedNode,
  quoted,
  root,
  runOrExit,
  scriptArgs,
  sourceArgs,
} from './lib/workspace.mjs';

process.umask(0o022);
const output = join(root, 'release');
const libraries = join(output, 'libraries');
const args = scriptArgs().filter((arg) => arg !== '--fast');
if (scriptArgs().includes('--fast')) process.env.PACT_FAST_COMPRESSION = '1';
if (args.includes('--node')) {
  const [, node = ''] = args.splice(args.indexOf('--node'), 2);
  process.env.PACT_PACKAGED_NODE =
    node === 'system' || node === '' ? node : resolve(process.env.INIT_CWD ?? '', node);
  packagedNode();
}
const [option, directory] = args;

if (option === undefined) await buildRelease();
else if (option === '--libraries') await buildLibraries();
else if (option === '--tree' && directory) await buildTree(resolve(directory));
else if (option === '--prepare') await prepare();
else if (option === '--dry-run' || option === '--publish') await publish();
else
  fail(
    'usage: npm run release -- [--fast] [--node FILE|system] [--libraries | --tree DIR | --dry-run [--essential] | --publish]',
    2,
  );

/** Publishes the npm packages, or only tries it. */
async function publish() {
  await ensureInstalled();
  await ensureBuilt();
  // These modules need installed packages.
  if (option === '--dry-run') {
    const { dryRun } = await import('./publish/dry-run.mjs');
    process.exitCode = (await dryRun({ isEssential: args.includes('--essential') })) ? 0 : 1;
    return;
  }
  const { publishPackages, stagePackages } = await import('./publish/stage.mjs');
  const staged = mkdtempSync(join(tmpdir(), 'pact-journal-publish-'));
  process.on('exit', () => rmSync(staged, { recursive: true, force: true }));
  stagePackages(staged, { raisesVersion: false });
  console.log(publishPackages(staged));
}

function requireLinux() {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
    fail(
      `a release is built on Linux with an x64 or arm64 processor, and this is ${process.platform}-${process.arch}`,
    );
}

/** Builds dist/ when npm packs a clone for an installation from git. The script also runs after `pnpm install`. */
async function prepare() {
  const { env } = process;
  if (env.npm_package_resolved === undefined) return;
  // npm would report success, and leave a link to its deleted clone.
  if (env.npm_config_global === 'true' && env.npm_config_install_links !== 'true')
    fail('a global installation from git needs the option --install-links: add it, then run this again.');
  // These settings are for this package, not for the tools that build it.
  for (const name of Object.keys(env))
    if (/^npm_(package_resolved|config_(global|location|prefix|omit|production))$/.test(name))
      delete env[name];
  const tree = join(root, 'dist');
  rmSync(tree, { recursive: true, force: true });
  await buildTree(tree);
}

/** Leaves out the type declarations, which a server does not need. */
async function buildTree(tree) {
  requireLinux();
  await ensureInstalled({ nativeZstd: false });
  command('pnpm', ['run', 'build:without-types']);
  writeTree(tree);
}

async function buildLibraries() {
  await ensureInstalled({ nativeZstd: false });
  await ensureBuilt();
  command(pinnedNode(), sourceArgs('scripts/publish/pack-libraries.ts', libraries));
  console.log(`To add the libraries to a project, run there:\n  npm install ${quoted(libraries)}/*.tgz`);
}

async function buildRelease() {
  requireLinux();
  rmSync(output, { recursive: true, force: true });
  await buildLibraries();
  await runOrExit(pinnedNode(), sourceArgs('scripts/packaging/build-release.ts', output));
}
