/** Reads the pages and sources that tests compare with each other. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** Returns the texts of the matching files, by path. */
export const readAll = (...patterns: string[]): ReadonlyMap<string, string> =>
  new Map(globSync(patterns, { cwd: ROOT }).map((path) => [path, read(path)]));

export const MANUAL: ReadonlyMap<string, string> = readAll(
  '{README,SECURITY,ARCHITECTURE}.md',
  'docs/*.md',
  'docs/{getting-started,guides,internals,operations,reference}/*.md',
  '{apps,packages}/*/README.md',
);
