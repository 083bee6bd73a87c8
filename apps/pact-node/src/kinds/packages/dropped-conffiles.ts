/**
 * Lets a revert restore the edited and deleted conffiles that an update has dropped or renamed. dpkg forgets such a file, and would
 * install the shipped text again. So the node notes these files before an update, and follows each edited one to the place where
 * dpkg or dpkg-maintscript-helper moves it. A revert moves it back before dpkg runs, so that a restarted service already reads it.
 */
import { dirname } from 'node:path';
import {
  bestEffort,
  makeOpenFolder,
  makePrivateFolder,
  readText,
  removeFile,
  writeDurably,
  writeFile,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { ask } from './apt-commands.ts';
import { md5Of, PLACEHOLDER } from './conffiles.ts';
import { identityOf, isMissing } from './edited-files.ts';
import { noteLostEdit } from './lost-edits.ts';
import { outputOf, withoutArchitecture, type PackageWishes } from './manager.ts';
import { readRecord } from './records.ts';

const NOTES_MAX = 5_000;
/** `rm_conffile` and `mv_conffile` leave the first three, two of them only while they work. dpkg leaves the last for `remove-on-upgrade`. */
const SUFFIXES = ['.dpkg-bak', '.dpkg-backup', '.dpkg-remove', '.dpkg-old'] as const;

/** A conffile that was edited or deleted when an update replaced this version of its package. */
interface ConffileNote {
  readonly name: string;
  readonly version: string;
  readonly path: string;
  /** Where the edited file is now. A deleted file has none. */
  readonly place?: string;
  /** Recognizes the edited file after a move. */
  readonly identity?: string | undefined;
  /** A revert has begun to restore the file. */
  readonly isReturning?: boolean;
  /** Why that revert cannot restore it. */
  readonly obstacle?: string | undefined;
}

interface DpkgEntry {
  readonly name: string;
  readonly version: string;
  readonly state: string;
  /** The shipped MD5 of each conffile that is not obsolete. */
  readonly conffiles: ReadonlyMap<string, string>;
}

function readEntries({ root }: Host): readonly DpkgEntry[] {
  return (readText(`${root}/var/lib/dpkg/status`) ?? '').split('\n\n').map((stanza) => ({
    name: /^Package: (.*)/mu.exec(stanza)?.[1] ?? '',
    version: /^Version: (.*)/mu.exec(stanza)?.[1] ?? '',
    state: /^Status: .* (.*)/mu.exec(stanza)?.[1] ?? '',
    conffiles: new Map(
      Array.from(stanza.matchAll(/^ (\/.*) ([\da-f]{32}|newconffile)$/gmu), ([, path = '', md5 = '']) => [
        path,
        md5,
      ]),
    ),
  }));
}

const notesPath = ({ root }: Host): string => `${root}/var/lib/pact-node/dropped-conffiles.json`;
const readNotes = (host: Host): readonly ConffileNote[] =>
  readRecord<readonly ConffileNote[]>(notesPath(host), Array.isArray) ?? [];

function saveNotes(host: Host, notes: readonly ConffileNote[]): void {
  const text = JSON.stringify(notes.slice(-NOTES_MAX));
  if (text === (readText(notesPath(host)) ?? '[]')) return;
  makePrivateFolder(dirname(notesPath(host)));
  writeDurably(notesPath(host), text);
}

async function move(host: Host, from: string, to: string): Promise<void> {
  if (isMissing(host, from) || !isMissing(host, to)) return;
  makeOpenFolder(dirname(host.root + to));
  outputOf(await ask(host, ['mv', '--no-target-directory', '--', from, to]));
}

function notesFor(host: Host, { name, version, conffiles }: DpkgEntry): readonly ConffileNote[] {
  return [...conffiles].flatMap(([path, md5]) => {
    if (isMissing(host, path)) return { name, version, path };
    return bestEffort(() => md5Of(host.root + path)) === md5 ? [] : { name, version, path, place: path };
  });
}

/** Call this before a transaction, and `settleConffiles` after it. It overwrites no file. */
export async function prepareConffiles(host: Host, changes: PackageWishes): Promise<void> {
  const targets = new Map(Array.from(changes, ([name, version]) => [withoutArchitecture(name), version]));
  const entries = readEntries(host);
  const ownerOf = (path: string): string | undefined =>
    entries.find(({ conffiles }) => conffiles.has(path))?.name;
  const isDue = ({ name, version, path }: ConffileNote): boolean =>
    targets.get(name) === version && ownerOf(path) === undefined && isMissing(host, path);
  const obstacleOf = ({ name, place }: ConffileNote): string | undefined => {
    if (place === undefined) return undefined;
    const owner = ownerOf(place) ?? name;
    if (!targets.has(owner)) return `${place} now belongs to ${owner}`;
    return isMissing(host, place) ? `${place} is missing` : undefined;
  };
  const earlier = readNotes(host);
  const due = earlier.filter(isDue);
  const returning = due.filter((note) => obstacleOf(note) === undefined);
  const leaving = entries.filter(
    ({ name, version, state }) =>
      (targets.get(name) ?? version) !== version && /^(?:installed|triggers)/u.test(state),
  );
  const notes = [
    ...earlier
      .filter((note) => !leaving.some(({ name, version }) => name === note.name && version === note.version))
      .map((note) =>
        due.includes(note) ? { ...note, isReturning: true, obstacle: obstacleOf(note) } : note,
      ),
    ...leaving
      .flatMap((entry) => notesFor(host, entry))
      .filter(({ path }) => !returning.some(({ place }) => place === path)),
  ];
  saveNotes(
    host,
    notes.map((note) => ({
      ...note,
      identity: (note.place && identityOf(host, note.place)) ?? note.identity,
    })),
  );
  for (const { path, place } of returning)
    if (place === undefined) {
      makeOpenFolder(dirname(host.root + path));
      writeFile(host.root + path, PLACEHOLDER, { syncs: true });
      outputOf(await ask(host, ['chmod', '644', '--', path]));
    } else await move(host, place, path);
}

/** Ends the return of a file. After a failed revert, the file goes back to where the installed version expects it. */
async function endReturn(host: Host, note: ConffileNote, isReverted: boolean): Promise<void> {
  const { name, path, place, obstacle } = note;
  if (obstacle !== undefined) {
    if (isReverted) noteLostEdit(host, name, path, obstacle);
    return;
  }
  if (place === undefined && readText(host.root + path) === PLACEHOLDER) removeFile(host.root + path);
  if (place !== undefined && !isReverted) await move(host, path, place);
}

/** Finds the files that a transaction has moved, and ends the returns. It is idempotent, so a later run finishes it after a power cut. */
export async function settleConffiles(host: Host): Promise<void> {
  const notes = readNotes(host);
  if (notes.length === 0) return;
  const entries = readEntries(host);
  let places: ReadonlyMap<string | undefined, string> | undefined;
  const follow = (note: ConffileNote): ConffileNote => {
    const { place, identity } = note;
    if (place === undefined || identity === undefined || !isMissing(host, place)) return note;
    places ??= new Map(
      entries.flatMap(({ conffiles }) =>
        Array.from(conffiles.keys(), (path) => [identityOf(host, path), path]),
      ),
    );
    // An interrupted transaction has left the file under one name, and its repair moves it to another.
    const base = place.replace(/\.dpkg-(?:backup|remove)$/u, '');
    const aside = [base, ...SUFFIXES.map((suffix) => base + suffix)].find(
      (each) => identityOf(host, each) === identity,
    );
    return { ...note, place: aside ?? places.get(identity) ?? place };
  };
  const left: ConffileNote[] = [];
  for (const note of notes) {
    const state = entries.find(({ name, version }) => name === note.name && version === note.version)?.state;
    // dpkg looks at the file only when it configures the package.
    if (note.isReturning !== true || state === 'unpacked') left.push(note);
    else {
      const isReverted = /^(?:installed|triggers|half-configured)/u.test(state ?? '');
      await endReturn(host, note, isReverted);
      if (!isReverted) left.push({ ...note, isReturning: false });
    }
  }
  saveNotes(
    host,
    left.map((note) => (note.isReturning === true ? note : follow(note))),
  );
}
