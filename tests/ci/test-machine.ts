/** The machine of the system tests. It has the programs that they compare this project with, or test it against. */
import { mkdirSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { BUILT_RELEASES } from '../../scripts/lib/built-release.ts';
import { capture, command, fail, quoted, root } from '../../scripts/lib/workspace.mjs';
import { debianWith } from '../support/debian-root.ts';
import { PACKAGES } from '../support/programs.ts';
import { changedTests, currentTurn } from '../support/scheduled.ts';
import { asUser, CHECKOUT, home, machine, offline } from './machines.ts';
import { inRun } from './run-directory.ts';

/** A real S3 server from conda-forge, because Debian has none. Later versions no longer need Content-MD5. */
const S3_SERVER = 'minio-server=2024.12.18.13.15.44';

/** A test would have to be root to mount these. */
const SMALL_DISKS = [
  '--tmpfs=/run/systemd',
  '--tmpfs=/small:size=256k,mode=1777',
  '--setenv=PACT_TEST_SMALL_DISK=/small',
  ...[1, 2, 3].map((disk) => `--tmpfs=/disks/${disk}:size=12m,nr_inodes=1000,mode=1777`),
  '--setenv=PACT_TEST_SMALL_DISKS=/disks',
];

/** The suites test one commit, so they share this bundle, and the code that V8 compiles for it. */
const BUNDLE = `${CHECKOUT}/node_modules/.cache/bundles/ci/pact-journal.mjs`;

const image = (): string => debianWith([...new Set(Object.values(PACKAGES)), 'g++', 'git', 'make']);

const zstdPackage = (): string => realpathSync(join(root, 'packages/zstd/node_modules/zstd-napi'));

/** zstd-napi is compiled in a copy, because `npm test` uses the same clone, and must run without it. */
const withNativeZstd = (): string =>
  `--bind=${inRun('zstd-napi')}:${join(CHECKOUT, relative(root, zstdPackage()))}`;

/** Builds the image, and returns the shell command that installs MinIO. */
export function installPrograms(): string {
  if (capture('micromamba', ['--version']).code !== 0)
    fail('the system tests need MinIO: install micromamba on this host');
  image();
  return `micromamba create --quiet --yes --prefix ${quoted(inRun('minio'))} --override-channels --channel conda-forge ${S3_SERVER}`;
}

/** Returns the shell command that gives zstd-napi a binary, on the test machine and on this host. */
export function compileZstd(): string {
  const [copy, binary] = [inRun('zstd-napi'), 'build/Release/binding.node'];
  command('cp', ['-a', zstdPackage(), copy]);
  command('rm', ['-rf', join(copy, 'build')]);
  command('chown', ['-R', '1000:1000', copy]);
  const [compiled, own] = [quoted(join(copy, binary)), quoted(join(zstdPackage(), binary))];
  const loads = (file: string): string => `node --eval 'require(process.argv[1])' ${file} 2>/dev/null`;
  // No test measures its speed, and optimizing takes most of the time. A binary that this host already has stays.
  const compile = 'CFLAGS=-O1 node scripts/build-native.mjs';
  return `${asUser(machine(image(), home('user')), compile, [withNativeZstd()])} && test -e ${compiled} &&
    { ${loads(own)} || { ${loads(compiled)} && install -D ${compiled} ${own}; } || ${compile}; }`;
}

/** Returns the shell command that builds the bundle. */
export const bundleProgram = (): string =>
  asUser(machine(image(), home('user')), `node_modules/.bin/node scripts/lib/bundle-program.ts ${BUNDLE}`);

/** Returns the shell command that runs `script` on the test machine. */
export function onTestMachine(script: string): string {
  mkdirSync(BUILT_RELEASES, { recursive: true });
  return offline(
    asUser(machine(image(), home('user')), `unset NODE_EXTRA_CA_CERTS && ${script}`, [
      ...SMALL_DISKS,
      withNativeZstd(),
      `--bind-ro=${inRun('minio/bin/minio')}:/usr/bin/minio`,
      `--bind-ro=${BUILT_RELEASES}:/releases`,
      '--setenv=PACT_BUILT_RELEASES=/releases',
      `--setenv=PACT_TEST_TURN=${currentTurn() ?? ''}`,
      `--setenv=PACT_TEST_CHANGED=${changedTests().join()}`,
      `--setenv=PACT_TEST_BUNDLE=${BUNDLE}`,
      // For a directory in /tmp, pnpm would start a second store and download every package again.
      '--setenv=npm_config_store_dir=/home/user/.local/share/pnpm/store',
    ]),
  );
}
