/**
 * Lists of lines that begin with the name of a package. The name selects one of 64 parts, and equal parts and lists are stored once.
 * So a node that differs from the others in one package costs one part, and the search for a package reads one part.
 */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { withoutArchitecture } from '@pact-journal/boot-files/internal/protocol';
import { LRUCache } from 'lru-cache';

export interface PackageLines {
  /** Equal for equal lists. */
  readonly id: string;
  readonly parts: readonly string[];
}

/** This number and `partOf` belong to the format of `updates.jsonl`. */
export const PARTS = 64;

// An eviction loses no data: the next equal value is only stored a second time.
const texts = new LRUCache<string, string>({
  maxSize: 4 * 2 ** 20,
  sizeCalculation: ({ length }) => length + 100,
});
const lists = new LRUCache<string, PackageLines>({
  maxSize: 32 * 2 ** 20,
  sizeCalculation: ({ parts }) => parts.reduce((sum, { length }) => sum + length, 2_000),
});

export function sharedText(text: string): string {
  const known = texts.get(text);
  if (known !== undefined) return known;
  // A substring would keep the whole request in memory.
  const copy = Buffer.from(text).toString();
  texts.set(copy, copy);
  return copy;
}

export function fromParts(parts: readonly string[]): PackageLines {
  const id = parts
    .reduce((sum, part) => sum.update(part).update('\0'), createHash('sha256'))
    .digest('base64');
  const list = lists.get(id) ?? { id, parts: parts.map(sharedText) };
  lists.set(id, list);
  return list;
}

export const nameIn = (line: string): string => line.slice(0, line.indexOf(' '));
export const valueIn = (line: string): string => line.slice(line.indexOf(' ') + 1);
export const linesIn = (part = ''): string[] => (part === '' ? [] : part.split('\n'));

const partOf = (name: string): number => crc32(withoutArchitecture(name)) % PARTS;

export function fromLines(lines: readonly string[]): PackageLines {
  const parts = Array.from({ length: PARTS }, (): string[] => []);
  for (const line of lines) parts[partOf(nameIn(line))]?.push(line);
  return fromParts(parts.map((part) => part.join('\n')));
}

/** Returns the lines of a package. A name without an architecture matches each architecture. */
export function linesAbout({ parts }: PackageLines, name: string): readonly string[] {
  const bare = withoutArchitecture(name);
  return linesIn(parts[partOf(name)]).filter(
    (line) =>
      line.startsWith(bare) &&
      ([name, bare].includes(nameIn(line)) || withoutArchitecture(nameIn(line)) === name),
  );
}
