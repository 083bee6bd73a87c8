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

/** Returns the whole surface of each release, oldest first. */
export function readReleases(folder: string): Release[] {
  const files = readdirSync(folder).filter((file) => /^\d+-.+\.txt$/u.test(file));
  const lines = new Set<string>();
  return files.sort().map((file) => {
    for (const line of readFileSync(join(folder, file), 'utf8').split('\n')) {
      if (line.startsWith(DROPPED)) lines.delete(line.slice(DROPPED.length));
      else if (line !== '') lines.add(line);
    }
    const stem = file.replace(/\.txt$/u, '');
    return { name: stem.replace(/^\d+-/u, ''), lines: new Set(lines), image: join(folder, `${stem}.binpb`) };
  });
}

/** Returns the releases with `release` in the place of its namesake, or at the end. */
export function withRelease(releases: readonly Release[], release: Release): Release[] {
  const isKnown = releases.some(({ name }) => name === release.name);
  return isKnown
    ? releases.map((each) => (each.name === release.name ? release : each))
    : [...releases, release];
}

export function writeReleases(folder: string, releases: readonly Release[]): void {
  releases.forEach(({ name, lines, image }, at) => {
    const previous = releases[at - 1]?.lines ?? new Set<string>();
    const added = [...lines].filter((line) => !previous.has(line));
    const dropped = [...previous].filter((line) => !lines.has(line)).map((line) => DROPPED + line);
    const stem = join(folder, `${String(at + 1).padStart(2, '0')}-${name}`);
    writeFileSync(`${stem}.txt`, [...added.sort(), ...dropped.sort()].map((line) => `${line}\n`).join(''));
    if (image !== `${stem}.binpb`) copyFileSync(image, `${stem}.binpb`);
  });
}
