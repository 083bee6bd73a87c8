/**
 * Saves the packages that an update replaces, so that its revert needs no mirror. A file comes from the manager's cache, from the mirror,
 * or from the installed files. The oldest files go when the space runs out.
 */
import { basename } from 'node:path';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { messageOf, say } from '../../messages.ts';
import {
  bestEffort,
  freeBytesIn,
  listFolder,
  makePrivateFolder,
  removeFile,
  rename,
  setTimes,
  statOf,
  syncPath,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import { copy, listTree, removeTree } from '../../system/trees.ts';
import {
  isOffered,
  outputOf,
  withoutArchitecture,
  type PackageOffers,
  type PackageVersion,
  type PackageWishes,
  type UpdateManager,
} from './manager.ts';
import { managerOf } from './managers.ts';

const SAVED_BYTES_MAX = 2 * 1024 ** 3;
const CHECK_MS = 600_000;
const FAILED_DOWNLOADS_MAX = 3;
const USUAL_NAME = /(?:_[^_]+_\w+\.deb|-[^-]+-[^-]+\.\w+\.rpm)$/u;

export interface ReplacedPackage extends PackageVersion {
  /** Its installed size, which is more than the size of its file. */
  readonly sizeBytes: number;
  /** False if its installation has not finished. */
  readonly isWhole: boolean;
}

const folderOf = ({ root }: Host): string => `${root}/var/lib/pact-node/packages`;
const stagingOf = ({ root }: Host): string => `${root}/var/lib/pact-node/staging`;

/** Paths, by the names that `fileNames` returns. */
type PackageFiles = ReadonlyMap<string, string>;

const savedOn = (host: Host): PackageFiles =>
  new Map(listFolder(folderOf(host)).map((name) => [name, `${folderOf(host)}/${name}`]));

/** Runs a script for each path, with a command in `"$@"`. Returns the lines that it prints. */
async function forEachFile(
  host: Host,
  paths: Iterable<string>,
  script: string,
  command: readonly string[],
): Promise<readonly string[]> {
  const input = Array.from(paths, (path) => `${path}\n`).join('');
  if (input === '') return [];
  const args = ['-c', `while read -r path; do ${script}; done`, 'sh', ...command];
  return outputOf(await host.programs.run('sh', args, { input, timeoutMs: CHECK_MS })).match(/.+/gu) ?? [];
}

const findDamaged = (host: Host, paths: Iterable<string>): Promise<readonly string[]> =>
  forEachFile(
    host,
    paths,
    '"$@" "$path" </dev/null >/dev/null 2>&1 || echo "$path"',
    managerOf(host).fileCheck(host),
  );

/** Returns the complete files of these packages below a folder. A repository can give a file any name, so its header decides. */
async function wholeFilesIn(
  host: Host,
  folder: string,
  packages: readonly PackageVersion[],
  isWorthReading: (name: string) => boolean = () => true,
): Promise<PackageFiles> {
  const manager = managerOf(host);
  const wanted = new Set(packages.flatMap((each) => manager.fileNames(host, each)));
  const paths = (
    wanted.size === 0 || statOf(folder) === undefined ? [] : (bestEffort(() => listTree(folder)) ?? [])
  ).filter(
    (path) =>
      !/\/(?:partial|repodata)\//u.test(path) &&
      isWorthReading(basename(path)) &&
      statOf(path)?.isFile() === true,
  );
  const script = 'printf "%s %s\\n" "$("$@" "$path" </dev/null 2>/dev/null)" "$path"';
  const rows = await forEachFile(host, paths, script, manager.fileHeader(host));
  const headers = new Map(
    rows.map((row) => [row.slice(row.indexOf(' ') + 1), row.slice(0, row.indexOf(' '))]),
  );
  // A file without a header fails the check, which then names it.
  const nameOf = (path: string): string =>
    (headers.get(path) || basename(path)).replace(/_\d+(?::|%3a)/iu, '_');
  const found = paths.filter((path) => wanted.has(nameOf(path)));
  const damaged = await findDamaged(host, found);
  for (const path of damaged) sayDamaged(path);
  return new Map(found.filter((path) => !damaged.includes(path)).map((path) => [nameOf(path), path]));
}

const sayDamaged = (path: string): void =>
  say(`the package file ${basename(path)} is damaged, and is not used`);

const findIn = (host: Host, files: PackageFiles, each: PackageVersion): string | undefined =>
  managerOf(host)
    .fileNames(host, each)
    .flatMap((name) => files.get(name) ?? [])[0];

/** Returns the paths of the saved packages among these wishes. */
export function savedFiles(host: Host, wishes: PackageWishes): ReadonlyMap<string, string> {
  const files = savedOn(host);
  return new Map(
    [...wishes].flatMap(([name, version]) => {
      const path = version === NOT_INSTALLED ? undefined : findIn(host, files, { name, version });
      return path === undefined ? [] : [[name, path] as const];
    }),
  );
}

/** Deletes the damaged files among these, because one of them would fail a whole transaction. */
export async function dropDamaged(host: Host, paths: Iterable<string>): Promise<void> {
  for (const path of await findDamaged(host, paths)) {
    sayDamaged(path);
    removeFile(path);
  }
}

/** Leaves half of the free space to the update itself. */
const roomOn = ({ root }: Host): number => Math.min(SAVED_BYTES_MAX, freeBytesIn(`${root}/var/lib`) / 2);

/** What the node has besides its repositories. The prediction and the saving both use it, so that they agree. */
interface LocalSources {
  readonly saved: PackageFiles;
  readonly cached: PackageFiles;
  readonly canRepack: (each: ReplacedPackage) => boolean;
}

async function sourcesOf(host: Host, packages: readonly ReplacedPackage[]): Promise<LocalSources> {
  const manager = managerOf(host);
  const present = savedOn(host);
  const damaged = await findDamaged(
    host,
    packages.flatMap((each) => findIn(host, present, each) ?? []),
  );
  const saved = new Map([...present].filter(([, path]) => !damaged.includes(path)));
  const unsaved = packages.filter((each) => findIn(host, saved, each) === undefined);
  // A cache can have thousands of files, so the usual name of another package saves reading its header.
  const isWorthReading = (file: string): boolean =>
    !USUAL_NAME.test(file) || unsaved.some(({ name }) => file.includes(withoutArchitecture(name)));
  const hasRepacker = manager.repacker?.isInstalled(host) === true;
  return {
    saved,
    cached: await wholeFilesIn(host, host.root + manager.cache, unsaved, isWorthReading),
    canRepack: ({ isWhole }) => hasRepacker && isWhole,
  };
}

/** Returns the packages that have a source, and fit. Those that no repository has get the room first. */
function savable(
  host: Host,
  packages: readonly ReplacedPackage[],
  offers: PackageOffers,
  { saved, cached, canRepack }: LocalSources,
): readonly ReplacedPackage[] {
  let room = roomOn(host);
  return packages
    .toSorted((a, b) => Number(isOffered(offers, a)) - Number(isOffered(offers, b)))
    .filter((each) => {
      const hasSource =
        canRepack(each) || isOffered(offers, each) || findIn(host, cached, each) !== undefined;
      const fits = findIn(host, saved, each) !== undefined || (hasSource && each.sizeBytes <= room);
      if (fits) room -= each.sizeBytes;
      return fits;
    });
}

/** Returns the packages that neither `savePackages` nor a repository could bring back. It changes nothing. */
export async function findUnsavable(
  host: Host,
  packages: readonly ReplacedPackage[],
  offers: PackageOffers,
): Promise<readonly ReplacedPackage[]> {
  const lacking = packages.filter((each) => !isOffered(offers, each));
  const possible = lacking.length === 0 ? [] : savable(host, lacking, offers, await sourcesOf(host, lacking));
  return lacking.filter((each) => !possible.includes(each));
}

/** Deletes the oldest files, except the `needed` ones, until the rest fits. */
function trim(host: Host, needed: ReadonlySet<string>): void {
  const files = listFolder(folderOf(host))
    .map((name) => `${folderOf(host)}/${name}`)
    .map((path) => ({ path, size: statOf(path)?.size ?? 0, timeMs: statOf(path)?.mtimeMs ?? 0 }))
    .sort((a, b) => a.timeMs - b.timeMs);
  let excess = files.reduce((sum, { size }) => sum + size, 0) - roomOn(host);
  for (const { path, size } of files) {
    if (excess <= 0 || needed.has(path)) continue;
    removeFile(path);
    excess -= size;
  }
}

/** Saves these packages. If a source gives no complete file, the next one is tried. Returns those whose own download has failed. */
async function gather(
  host: Host,
  packages: readonly ReplacedPackage[],
  offers: PackageOffers,
  { cached, canRepack }: LocalSources,
): Promise<readonly ReplacedPackage[]> {
  const manager = managerOf(host);
  const staging = stagingOf(host);
  let lacking = packages;
  const take = async (
    isWanted: (each: ReplacedPackage) => boolean,
    fetch: (...args: Parameters<UpdateManager['download']>) => Promise<ProgramResult | void>,
  ): Promise<void> => {
    const wanted = lacking.filter(isWanted);
    if (wanted.length === 0) return;
    removeTree(staging);
    makePrivateFolder(staging);
    const result = await fetch(host, wanted, staging);
    const fetched = await wholeFilesIn(host, staging, wanted);
    for (const [name, path] of fetched) {
      syncPath(path);
      rename(path, `${folderOf(host)}/${name}`);
    }
    syncPath(folderOf(host));
    lacking = lacking.filter((each) => findIn(host, fetched, each) === undefined);
    const failed = wanted.flatMap((each) => (lacking.includes(each) ? each.name : []));
    if (result && failed.length > 0)
      say(`cannot get ${failed.join(', ')}: ${result.output.trim().slice(-300)}`);
  };
  await take(
    (each) => findIn(host, cached, each) !== undefined,
    async () => {
      for (const [name, path] of cached)
        if (lacking.some((each) => findIn(host, cached, each) === path))
          await copy(host, path, `${staging}/${name}`);
    },
  );
  const offered = lacking.filter((each) => isOffered(offers, each));
  await take((each) => offered.includes(each), manager.download);
  // One missing file can fail a whole download. Several failures in a row mean that the mirror is down.
  const undelivered: ReplacedPackage[] = [];
  let failures = 0;
  for (const each of offered) {
    if (!lacking.includes(each) || failures === FAILED_DOWNLOADS_MAX) continue;
    if (offered.length > 1) await take((other) => other === each, manager.download);
    if (lacking.includes(each)) undelivered.push(each);
    failures = lacking.includes(each) ? failures + 1 : 0;
  }
  if (manager.repacker !== undefined) await take(canRepack, manager.repacker.repack);
  return undelivered;
}

/** A repacked file is built again, so that a revert brings back no older configuration. */
async function isDue(
  host: Host,
  each: ReplacedPackage,
  { saved, canRepack }: LocalSources,
): Promise<boolean> {
  const file = findIn(host, saved, each);
  if (file === undefined) return true;
  return canRepack(each) && (await managerOf(host).repacker?.hasLocalConffiles(host, file)) === true;
}

export interface UnsavedPackage extends ReplacedPackage {
  /** A repository lists it, and no download has disproved that. */
  readonly isInMirror: boolean;
}

/** Returns the packages that it could not save. A saved file is durable and complete. */
export async function savePackages(
  host: Host,
  packages: readonly ReplacedPackage[],
  offers: PackageOffers,
): Promise<readonly UnsavedPackage[]> {
  if (packages.length === 0) return [];
  let undelivered: readonly ReplacedPackage[] = [];
  try {
    makePrivateFolder(folderOf(host));
    const sources = await sourcesOf(host, packages);
    for (const [name, path] of savedOn(host)) if (!sources.saved.has(name)) removeFile(path);
    const due: ReplacedPackage[] = [];
    for (const each of savable(host, packages, offers, sources))
      if (await isDue(host, each, sources)) due.push(each);
    undelivered = await gather(host, due, offers, sources);
  } catch (error) {
    say(`cannot save the installed packages: ${messageOf(error)}`);
  }
  removeTree(stagingOf(host));
  const saved = savedOn(host);
  const needed = new Set(packages.flatMap((each) => findIn(host, saved, each) ?? []));
  for (const path of needed) setTimes(path, host.clock.nowMs());
  trim(host, needed);
  return packages
    .filter((each) => findIn(host, saved, each) === undefined)
    .map((each) => ({ ...each, isInMirror: isOffered(offers, each) && !undelivered.includes(each) }));
}
