/**
 * Reads an input of the fuzzer as edits of valid files. Random bytes would rarely be JSON, and never have the right checksums.
 * An edit has 8 bytes and a text: the line (2), the place in it (2), the kind, a number (2) and the length of the text.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

export type Files = ReadonlyMap<string, string>;

const EDITS_MAX = 6;
const NUMBERS = [0, 1, -1, 0.5, 2 ** 16, 2 ** 28, 2 ** 31, 2 ** 32, 1e12, 2 ** 53 - 1, 2 ** 53, 1e308];
const TEXTS = [
  '',
  '__proto__',
  'constructor',
  '\ud800',
  '\n',
  '../x',
  '9999-12-31T23:59:59.999Z',
  'x'.repeat(70_000),
];
const DEEP = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;
const VALUES = [
  ...[null, true, [], {}, { toString: 0 }, [null], [[]], ...NUMBERS, ...TEXTS].map((value) =>
    JSON.stringify(value),
  ),
  DEEP,
];
const MARK = '<edited>';

/** Starts with no edit, and with each kind of edit on several lines. */
export const editSeeds = (): readonly Buffer[] => [
  Buffer.of(0),
  ...Array.from({ length: 64 }, (_, at) => Buffer.of(at, at * 37, 0, at * 11, at, 0, at * 5, 0)),
];

/** Returns the files in a folder and below it, by their relative paths. */
export function filesIn(folder: string): ReadonlyMap<string, Buffer> {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .flatMap((item) => (item.isFile() ? join(item.parentPath, item.name) : []))
    .sort();
  return new Map(paths.map((path) => [relative(folder, path), readFileSync(path)]));
}

export function edited(files: Files, input: Buffer): Files {
  const lines = [...files].flatMap(([name, text]) =>
    (text.match(/[^\n]+\n*/gu) ?? []).map((line) => ({ name, line })),
  );
  for (let at = 0, count = 0; at + 8 <= input.length && count < EDITS_MAX; count++) {
    const [place, kind, number] = [
      input.readUInt16BE(at + 2),
      input.readUInt8(at + 4),
      input.readUInt16BE(at + 5),
    ];
    const [chosen, other] = [lines[input.readUInt16BE(at) % lines.length], lines[number % lines.length]];
    const text = input.toString('utf8', at + 8, (at += 8 + input.readUInt8(at + 7)));
    if (chosen !== undefined)
      chosen.line = editedLine(chosen.line, other?.line ?? '', { place, kind, number, text });
  }
  const result = new Map([...files.keys()].map((name) => [name, '']));
  for (const { name, line } of lines) result.set(name, (result.get(name) ?? '') + line);
  return result;
}

interface Edit {
  readonly place: number;
  readonly kind: number;
  readonly number: number;
  readonly text: string;
}

function editedLine(line: string, other: string, { place, kind, number, text }: Edit): string {
  const spliced = (old: string): string => {
    const at = (place + (number >> 4)) % (old.length + 1);
    return old.slice(0, at) + text + old.slice(at + (number % 16));
  };
  if (kind % 32 < 3) return [other, line + other, ''][kind % 32] ?? '';
  const places = placesIn(line);
  const [holder, key] = places[place % places.length] ?? [];
  if (kind % 32 < 6 || holder === undefined || key === undefined) return spliced(line);
  const old = holder[key];
  const donors = placesIn(other);
  const [donor = {}, donated = ''] = donors[(text.codePointAt(0) ?? place) % donors.length] ?? [];
  const changes = [
    () => (Array.isArray(holder) ? holder.splice(Number(key), 1) : Reflect.deleteProperty(holder, key)),
    () => (holder[key] = donor[donated]),
    () => (Array.isArray(holder) ? holder.push(old) : (holder[text || donated] = donor[donated])),
    () => (holder[key] = text),
    () =>
      !Array.isArray(holder) &&
      Reflect.deleteProperty(holder, key) &&
      (holder[text || String(NUMBERS[number % NUMBERS.length])] = old),
    () =>
      (holder[key] =
        typeof old === 'number' ? old + (number % 16) - 8 : typeof old === 'string' ? spliced(old) : number),
    () => (holder[key] = MARK),
  ];
  changes[kind % changes.length]?.();
  const changed = (JSON.stringify(places[0]?.[0]['']) as string | undefined) ?? '';
  return (
    changed.replace(`"${MARK}"`, () => VALUES[number % VALUES.length] ?? '') +
    (line.endsWith('\n') ? '\n' : '')
  );
}

/** Returns each value of a line of JSON as its holder and its key, the whole line first. */
function placesIn(line: string): readonly (readonly [Record<string, unknown>, string])[] {
  if (line.includes(DEEP)) return [];
  const places: [Record<string, unknown>, string][] = [];
  try {
    places.push([{ '': JSON.parse(line) as unknown }, '']);
  } catch {
    return [];
  }
  for (const [holder, key] of places) {
    const value = holder[key];
    if (typeof value === 'object' && value !== null)
      for (const inner of Object.keys(value)) places.push([value as Record<string, unknown>, inner]);
  }
  return places;
}
