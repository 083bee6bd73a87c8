/** Writes the files of a release to the folder in its argument, which already has the libraries. */
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { writeTree } from '../lib/release-tree.mjs';
import { capture, command, quoted, root, scriptArgs } from '../lib/workspace.mjs';
import { writeDeb } from './deb.ts';
import { stageNode } from './node-package.ts';
import { writeRpm } from './rpm.ts';
import { stageServer } from './server-package.ts';
import { COMPRESSION_LEVEL } from './system-package.ts';

const FORMATS = [
  { name: '.deb', write: writeDeb, program: 'dpkg-deb', install: 'apt-get install dpkg or dnf install dpkg' },
  {
    name: '.rpm',
    write: writeRpm,
    program: 'rpmbuild',
    install: 'apt-get install rpm or dnf install rpm-build',
  },
];

const [output = 'release'] = scriptArgs();
const version = String(readManifest('apps/journal-server')['version']);
// dpkg-deb and rpmbuild read the variable.
const epoch = (process.env['SOURCE_DATE_EPOCH'] ??= command('git', ['log', '-1', '--format=%ct']).trim());

for (const name of readdirSync(join(output, 'libraries')))
  if (name.endsWith('.tgz')) addChecksum(join(output, 'libraries', name));
const scratch = mkdtempSync(join(output, 'build-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));
const treeName = `pact-journal-${version}-linux-${process.arch}`;
const tree = join(scratch, treeName);
writeTree(tree);
writeArchive(join(output, `${treeName}.tar.gz`), treeName);
writeSystemPackages();
writeNpmPackage();

function writeSystemPackages(): void {
  const packages = [
    stageServer(tree, join(scratch, 'server'), version),
    stageNode(join(scratch, 'node'), version),
  ];
  for (const { name, write, program, install } of FORMATS) {
    if (capture(program, ['--version']).code === 0) for (const each of packages) report(write(each, output));
    else console.error(`warning: no ${name} files without ${program}: run ${install}, then run this again`);
  }
}

/** Moves the tree into a package like the one that npm installs from a git URL. */
function writeNpmPackage(): void {
  const { name, license, engines, bin } = readManifest('.');
  const manifest = { name, version, license, engines, bin, os: ['linux'], cpu: [process.arch] };
  mkdirSync(join(scratch, 'package'));
  writeFileSync(join(scratch, 'package', 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  renameSync(tree, join(scratch, 'package', 'dist'));
  const file = join(output, `${String(name)}-${version}.tgz`);
  writeArchive(file, 'package');
  console.log(`To get the pact-journal command with npm:\n  npm install ${quoted(file)}`);
}

function writeArchive(file: string, folder: string): void {
  const reproducible = ['--sort=name', `--mtime=@${epoch}`, '--owner=0', '--group=0', '--numeric-owner'];
  const gzip = `--use-compress-program=gzip -n -${COMPRESSION_LEVEL}`;
  command('tar', ['-cf', file, '-C', scratch, gzip, ...reproducible, folder]);
  report(file);
}

/** Adds the checksum of a file to SHA256SUMS, and returns it. */
function addChecksum(file: string): string {
  const hash = createHash('sha256').update(readFileSync(file)).digest('hex');
  writeFileSync(join(output, 'SHA256SUMS'), `${hash}  ${relative(output, file)}\n`, { flag: 'a' });
  return hash;
}

/** Prints one line about a finished file, with its checksum. */
function report(file: string): void {
  const sizeMib = (statSync(file).size / 1024 ** 2).toFixed(1);
  console.log(`${relative(root, file)}  ${sizeMib} MiB  sha256:${addChecksum(file)}`);
}

function readManifest(folder: string): Record<string, unknown> {
  return JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) as Record<string, unknown>;
}
