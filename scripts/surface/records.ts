/**
 * Reads and writes the records in a folder. `02-NAME.txt` is the second release. It lists the lines that this release
 * adds, and, after `- `, the lines of the previous release that it does not repeat. `02-NAME.binpb` holds its proto files.
 */
import { copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Surface {
  readonly lines: ReadonlySet<string>;
  /** Path of the image that `buf build` has written. */
  readonly image: string;
}

export interface Release extends Surface {
  readonly name: string;
}

const DROPPED = '- ';

export type LineRecord = Omit<Release, 'image'>;

const stemOf = (folder: string, name: string, at: number): string =>
  join(folder, `${String(at + 1).padStart(2, '0')}-${name}`);

/** Returns the whole surface of each release, oldest first. */
export const readReleases = (folder: string): Release[] =>
  readLineRecords(folder).map((record, at) => ({
    ...record,
    image: `${stemOf(folder, record.name, at)}.binpb`,
  }));

export function readLineRecords(folder: string): LineRecord[] {
  const files = readdirSync(folder).filter((file) => /^\d+-.+\.txt$/u.test(file));
  const lines = new Set<string>();
  return files.sort().map((file) => {
    for (const line of readFileSync(join(folder, file), 'utf8').split('\n')) {
      if (line.startsWith(DROPPED)) lines.delete(line.slice(DROPPED.length));
      else if (line !== '') lines.add(line);
    }
    const stem = file.replace(/\.txt$/u, '');
    return { name: stem.replace(/^\d+-/u, ''), lines: new Set(lines) };
  });
}

/** Returns the releases with `release` in the place of its namesake, or at the end. */
export function withRelease<Each extends LineRecord>(releases: readonly Each[], release: Each): Each[] {
  const isKnown = releases.some(({ name }) => name === release.name);
  return isKnown
    ? releases.map((each) => (each.name === release.name ? release : each))
    : [...releases, release];
}

export function writeReleases(folder: string, releases: readonly Release[]): void {
  writeLineRecords(folder, releases);
  releases.forEach(({ name, image }, at) => {
    const target = `${stemOf(folder, name, at)}.binpb`;
    if (image !== target) copyFileSync(image, target);
  });
}

export function writeLineRecords(folder: string, releases: readonly LineRecord[]): void {
  releases.forEach(({ name, lines }, at) => {
    const previous = releases[at - 1]?.lines ?? new Set<string>();
    const added = [...lines].filter((line) => !previous.has(line));
    const dropped = [...previous].filter((line) => !lines.has(line)).map((line) => DROPPED + line);
    const stem = stemOf(folder, name, at);
    writeFileSync(`${stem}.txt`, [...added.sort(), ...dropped.sort()].map((line) => `${line}\n`).join(''));
  });
}
