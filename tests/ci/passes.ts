/** Remembers for each suite the fingerprint of the inputs with which its latest run has passed. */
import { hash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';

const DIRECTORY = join(root, '.turbo', 'passes');

/** Each file is read once, so a pass belongs to the files at the start of the run. */
const hashes = new Map<string, string>();

function readHash(file: string): string {
  const path = join(root, file);
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined || stats.isDirectory()) return '';
  const isExecutable = (stats.mode & 0o100) !== 0;
  const content = stats.isSymbolicLink() ? readlinkSync(path) : readFileSync(path);
  return `${file} ${String(isExecutable)} ${hash('sha256', content)}\n`;
}

function hashOf(file: string): string {
  const known = hashes.get(file) ?? readHash(file);
  hashes.set(file, known);
  return known;
}

/** `settings` stands for everything else that a pass depends on. */
export const fingerprintOfInputs = (files: Iterable<string>, settings: string): string =>
  hash('sha256', [...files].sort().map(hashOf).join('') + settings);

export function hasPassed(suite: string, fingerprint: string): boolean {
  const file = join(DIRECTORY, suite);
  return existsSync(file) && readFileSync(file, 'utf8') === fingerprint;
}

export function recordPass(suite: string, fingerprint: string): void {
  mkdirSync(DIRECTORY, { recursive: true });
  writeFileSync(join(DIRECTORY, suite), fingerprint);
}

export const forgetPass = (suite: string): void => rmSync(join(DIRECTORY, suite), { force: true });
