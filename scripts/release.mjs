/**
 * `npm run release`: builds the server with its own Node as a .tar.gz for every Linux with glibc, and as a Debian
 * package and an npm tarball with the same files. It also writes the npm tarballs of the libraries.
 *
 * `--libraries` writes only those. `--tree DIR` only writes the server's files, for a container image. `--prepare` writes
 * them to dist/, which is what npm installs from a git URL.
 *
 * `--publish` publishes the npm packages instead. `--dry-run` publishes them to a registry on this machine and tests them.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { writeTree } from './lib/release-tree.mjs';
import {
  command,
  ensureBuilt,
  ensureInstalled,
  fail,
  pinnedNode,
  root,
  scriptArgs,
  sourceArgs,
  workspaceEnv,
} from './lib/workspace.mjs';

const DEBIAN_ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' };
const MAINTAINER_SCRIPTS = {
  postinst: '[ "$1" != configure ] || /usr/lib/pact-journal/install.sh --configure',
  prerm: '[ "$1" != remove ] || /usr/lib/pact-journal/install.sh --stop',
  postrm: `[ ! -d /run/systemd/system ] || systemctl daemon-reload
[ "$1" != purge ] || echo "The journal's data is still in /var/lib/pact/journal."`,
};

process.umask(0o022);
const output = join(root, 'release');
const { version } = JSON.parse(readFileSync(join(root, 'apps/journal-server/package.json'), 'utf8'));
const architecture = DEBIAN_ARCHITECTURES[process.arch];
const libraries = join(output, 'libraries');
const [option, directory] = scriptArgs();

if (option === undefined) await buildRelease();
else if (option === '--libraries') await buildLibraries();
else if (option === '--tree' && directory) await buildTree(resolve(directory));
else if (option === '--prepare') await prepare();
else if (option === '--dry-run' || option === '--publish') await publish();
else fail('usage: npm run release [-- --libraries | --tree DIR | --dry-run | --publish]', 2);

/** Publishes the npm packages, or only tries it. */
async function publish() {
  await ensureInstalled();
  await ensureBuilt();
  // These modules need installed packages.
  if (option === '--dry-run') {
    const { dryRun } = await import('./publish/dry-run.mjs');
    process.exitCode = (await dryRun()) ? 0 : 1;
    return;
  }
  const { publishPackages, stagePackages } = await import('./publish/stage.mjs');
  const staged = mkdtempSync(join(tmpdir(), 'pact-journal-publish-'));
  process.on('exit', () => rmSync(staged, { recursive: true, force: true }));
  stagePackages(staged, { raisesVersion: false });
  console.log(publishPackages(staged));
}

function requireLinux() {
  if (process.platform !== 'linux' || architecture === undefined)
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

/** Leaves out the type declarations, which take most of the time of a build. */
async function buildTree(tree) {
  requireLinux();
  await ensureInstalled({ nativeZstd: false });
  command('pnpm', ['--filter=@pact-journal/console', 'run', 'build']);
  command('pnpm', ['--filter=@pact-journal/journal-server...', 'exec', 'tsup', '--no-dts']);
  writeTree(tree);
}

async function buildLibraries() {
  await ensureInstalled();
  await ensureBuilt();
  command(pinnedNode(), sourceArgs('scripts/publish/pack-libraries.ts', libraries));
  console.log(`To add the libraries to a project, run there:\n  npm install ${quoted(libraries)}/*.tgz`);
}

async function buildRelease() {
  requireLinux();
  rmSync(output, { recursive: true, force: true });
  await buildLibraries();
  for (const name of readdirSync(libraries)) addChecksum(join(libraries, name));
  const scratch = mkdtempSync(join(output, 'build-'));
  try {
    const epoch = process.env.SOURCE_DATE_EPOCH ?? command('git', ['log', '-1', '--format=%ct']).trim();
    const name = `pact-journal-${version}-linux-${process.arch}`;
    writeTree(join(scratch, name));
    buildArchive(join(output, `${name}.tar.gz`), scratch, name, epoch);
    buildDebianPackage(join(scratch, name), join(scratch, 'debian'), epoch);
    buildNpmPackage(join(scratch, name), scratch, epoch);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Moves the tree into a package like the one that npm installs from a git URL. */
function buildNpmPackage(tree, scratch, epoch) {
  const { name, license, engines, bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const manifest = { name, version, license, engines, bin, os: ['linux'], cpu: [process.arch] };
  mkdirSync(join(scratch, 'package'));
  writeFileSync(join(scratch, 'package', 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  renameSync(tree, join(scratch, 'package', 'dist'));
  const file = join(output, `${name}-${version}.tgz`);
  buildArchive(file, scratch, 'package', epoch);
  console.log(`To get the pact-journal command with npm:\n  npm install ${quoted(file)}`);
}

/** Returns a path as one word for the shell. */
function quoted(path) {
  return /^[\w/.@+-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

function buildArchive(file, folder, name, epoch) {
  const reproducible = ['--sort=name', `--mtime=@${epoch}`, '--owner=0', '--group=0', '--numeric-owner'];
  command('tar', ['-cf', file, '-C', folder, '--use-compress-program=gzip -n', ...reproducible, name]);
  report(file);
}

function buildDebianPackage(tree, staging, epoch) {
  command(join(tree, 'install.sh'), ['--files'], { env: workspaceEnv({ DESTDIR: staging }) });
  cpSync(join(root, 'LICENSE'), join(staging, 'usr/share/doc/pact-journal/copyright'));
  const control = {
    Package: 'pact-journal',
    // Debian sorts 1.0.0~rc.1 before 1.0.0.
    Version: version.replace('-', '~'),
    Architecture: architecture,
    Maintainer: 'pact-journal maintainers <root@localhost>',
    'Installed-Size': command('du', ['-sk', '--apparent-size', staging]).split('\t')[0],
    // The libraries of the bundled Node, and useradd.
    Depends: 'libc6 (>= 2.28), libstdc++6 (>= 6), libgcc-s1 | libgcc1, passwd',
    Section: 'admin',
    Priority: 'optional',
    Description: 'replicated configuration journal for HPC management nodes',
  };
  mkdirSync(join(staging, 'DEBIAN'));
  const fields = Object.entries(control).map(([key, value]) => `${key}: ${value}\n`);
  writeFileSync(join(staging, 'DEBIAN', 'control'), fields.join(''));
  writeFileSync(join(staging, 'DEBIAN', 'conffiles'), '/etc/pact/journal.toml\n');
  for (const [name, script] of Object.entries(MAINTAINER_SCRIPTS))
    writeFileSync(join(staging, 'DEBIAN', name), `#!/bin/sh\nset -e\n${script}\n`, { mode: 0o755 });

  const file = join(output, `pact-journal_${version}_${architecture}.deb`);
  try {
    // xz would save 20 MiB and take minutes. Every dpkg reads gzip.
    const env = workspaceEnv({ SOURCE_DATE_EPOCH: epoch });
    command('dpkg-deb', ['-Zgzip', '--root-owner-group', '--build', staging, file], { env });
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    console.error(
      'error: no .deb without dpkg-deb: run apt-get install dpkg or dnf install dpkg, then run this again',
    );
    process.exitCode = 1;
    return;
  }
  report(file);
}

/** Adds the checksum of a file to SHA256SUMS, and returns it. */
function addChecksum(file) {
  const hash = createHash('sha256').update(readFileSync(file)).digest('hex');
  writeFileSync(join(output, 'SHA256SUMS'), `${hash}  ${relative(output, file)}\n`, { flag: 'a' });
  return hash;
}

/** Prints one line about a finished file, with its checksum. */
function report(file) {
  const sizeMib = (statSync(file).size / 1024 ** 2).toFixed(1);
  console.log(`${relative(root, file)}  ${sizeMib} MiB  sha256:${addChecksum(file)}`);
}
