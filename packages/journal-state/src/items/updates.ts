/** The file with the adopted package updates. docs/internals/node-protocol.md describes it. */
import { NOT_INSTALLED, problemOfPackage } from './packages.ts';

export const UPDATES_PATH = '/etc/pact/updates';

/** A node of this `system` that has an older version of the package installs exactly this one. */
export interface AdoptedVersion {
  /** As in `PackageInventory`. */
  readonly system: string;
  readonly name: string;
  /** `-` if a package with another name replaces it. */
  readonly version: string;
  /** The adoption that has set this version. */
  readonly adoption: string;
}

export interface AdoptedUpdates {
  /** The IDs of all adoptions, oldest first. If one is removed, the nodes revert what they have installed for it. */
  readonly adoptions: readonly string[];
  readonly versions: readonly AdoptedVersion[];
}

export const NO_UPDATES: AdoptedUpdates = { adoptions: [], versions: [] };

/** Begins the line that lets a successor replace a package. */
const REPLACED = '#replaced';

const isWord = (text: string): boolean => /^\w[\w.:+-]{0,99}$/u.test(text);

export const isExactVersion = (name: string, version: string): boolean =>
  /^[^*,]+$/u.test(version) && problemOfPackage(name, version) === undefined;

export function formatUpdates({ adoptions, versions }: AdoptedUpdates): string {
  const lines = versions.map(({ system, name, version, adoption }) =>
    (version === NOT_INSTALLED ? [REPLACED, system, name, adoption] : [system, name, version, adoption]).join(
      ' ',
    ),
  );
  return `${[['adoptions', ...adoptions].join(' '), ...lines.toSorted()].join('\n')}\n`;
}

/** Throws for a malformed file. An empty file is malformed too, because it would revert all updates. */
export function parseUpdates(text: string): AdoptedUpdates {
  const [first, ...rows] = text
    .split('\n')
    .map((line, at) => ({ words: line.trim().split(/\s+/u), place: `line ${String(at + 1)}` }))
    .filter(({ words: [word = ''] }) => word !== '' && !word.startsWith('#'));
  const [keyword, ...adoptions] = first?.words ?? [];
  if (keyword !== 'adoptions' || !adoptions.every(isWord))
    throw new Error(`${first?.place ?? 'line 1'}: expected "adoptions" and their IDs`);
  const [listed, seen] = [new Set(adoptions), new Set<string>()];
  const versions = rows.map(({ words, place }) => {
    const [system = '', name = '', version = '', adoption = ''] = words;
    if (words.length !== 4 || !isWord(system) || !isExactVersion(name, version) || !listed.has(adoption))
      throw new Error(`${place}: expected a system, a package, an exact version and a listed adoption`);
    if (seen.has(`${system} ${name}`)) throw new Error(`${place}: the package ${name} is listed twice`);
    seen.add(`${system} ${name}`);
    return { system, name, version, adoption };
  });
  for (const line of text.split('\n')) {
    const [mark, system = '', name = '', adoption = ''] = line.split(' ');
    if (mark === REPLACED && listed.has(adoption) && !seen.has(`${system} ${name}`))
      versions.push({ system, name, version: NOT_INSTALLED, adoption });
  }
  return { adoptions, versions };
}
