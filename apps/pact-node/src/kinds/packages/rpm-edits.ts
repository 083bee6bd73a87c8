/**
 * Lets a revert restore the edited files that rpm has moved aside. rpm renames one to FILE.rpmsave if the next version drops it, or
 * replaces it without `noreplace`. It renames one to FILE.rpmorig if no package has owned it. The node notes each such move, and
 * moves the file back when its package returns to the previous version. An edit that was made since then wins.
 */
import { dirname } from 'node:path';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { say } from '../../messages.ts';
import { loadRecords } from '../../state/records.ts';
import {
  bestEffort,
  makeOpenFolder,
  makePrivateFolder,
  removeFile,
  rename,
  statOf,
  writeDurably,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { isMissing } from './edited-files.ts';
import { versionIn } from './history.ts';
import { noteLostEdit } from './lost-edits.ts';
import type { InstalledPackages, PackageWishes } from './manager.ts';
import { readRecord } from './records.ts';
import { rpm } from './rpm.ts';

const MOVES_MAX = 5_000;
const SUFFIXES = ['.rpmsave', '.rpmorig'] as const;

/** A package as it was before a transaction. The version is `-` if it was not installed. */
interface FormerPackage {
  readonly name: string;
  readonly version: string;
}

interface MovedFile extends FormerPackage {
  readonly path: string;
  readonly place: string;
}

/** A transaction that has begun. It is stored, so a later run finishes the work after a power cut. */
interface OpenTransaction {
  readonly startedMs: number;
  /** With their configuration files. */
  readonly packages: readonly (FormerPackage & { readonly paths: readonly string[] })[];
  /** The files that the node moves back before rpm runs. */
  readonly returned: readonly string[];
}

interface MoveRecord {
  readonly moves: readonly MovedFile[];
  readonly open?: OpenTransaction;
}

const recordPath = ({ root }: Host): string => `${root}/var/lib/pact-node/moved-configs.json`;

const readMoves = (host: Host): MoveRecord =>
  readRecord<MoveRecord>(recordPath(host), ({ moves }) => Array.isArray(moves)) ?? { moves: [] };

function saveMoves(host: Host, { moves, ...rest }: MoveRecord): void {
  if (moves.length === 0 && rest.open === undefined) return removeFile(recordPath(host));
  makePrivateFolder(dirname(recordPath(host)));
  writeDurably(recordPath(host), JSON.stringify({ moves: moves.slice(-MOVES_MAX), ...rest }));
}

/** rpm fails for a package that is not installed, and for a file that differs, so only its output counts. */
async function askRpm(host: Host, ...args: readonly string[]): Promise<readonly string[]> {
  return (await host.programs.run('rpm', [`--root=${host.root}/`, ...args])).stdout.split('\n');
}

async function configFilesOf(
  host: Host,
  names: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, string[]>(names.map((name) => [name, []]));
  if (names.length === 0) return found;
  const format = String.raw`%{NAME}.%{ARCH}\n`;
  let paths: string[] | undefined;
  for (const line of await askRpm(
    host,
    '--query',
    '--configfiles',
    '--queryformat',
    format,
    '--',
    ...names,
  )) {
    if (line.startsWith('/')) paths?.push(line);
    else paths = found.get(line);
  }
  return found;
}

/** Returns true if replacing the file loses nothing: it is missing, or has the text of its package. */
async function isReplaceable(host: Host, path: string): Promise<boolean> {
  if (isMissing(host, path)) return true;
  const owners = await askRpm(host, '--query', '--queryformat', String.raw`owned\n`, '--file', '--', path);
  if (!owners.includes('owned')) return false;
  const differences = await askRpm(host, '--verify', '--nodeps', '--noscripts', '--file', '--', path);
  return !differences.some((line) => line.endsWith(` ${path}`) && /^\S*[S5L?]/u.test(line));
}

function move({ root }: Host, from: string, to: string): void {
  makeOpenFolder(dirname(root + to));
  rename(root + from, root + to);
}

/** Returns the files that this transaction has moved aside. A rename changes the ctime. */
async function findMoves(
  host: Host,
  { startedMs, packages }: OpenTransaction,
): Promise<readonly MovedFile[]> {
  const present = await configFilesOf(
    host,
    packages.map(({ name }) => name),
  );
  const isFresh = (place: string): boolean =>
    (bestEffort(() => statOf(host.root + place))?.ctimeMs ?? 0) >= startedMs;
  const moves = packages.flatMap(({ name, version, paths }) =>
    [...new Set([...paths, ...(present.get(name) ?? [])])].flatMap((path) =>
      SUFFIXES.map((suffix) => ({ name, version, path, place: path + suffix })).filter(({ place }) =>
        isFresh(place),
      ),
    ),
  );
  if (moves.length === 0) return [];
  // A declared file is written again anyway, and its original must become the package's text.
  const { originals } = loadRecords(host, false);
  return moves.filter(({ path }) => !originals.has(path));
}

async function isDowngraded(
  host: Host,
  { name, version }: FormerPackage,
  installed: InstalledPackages,
): Promise<boolean> {
  const now = versionIn(installed, name);
  if (version === NOT_INSTALLED || now === NOT_INSTALLED) return false;
  return (await rpm.areOlder(host, [[now, version]]))[0] === true;
}

/** Ends the open transaction, if there is one. It is idempotent. */
export async function settleEdits(host: Host): Promise<void> {
  const { moves, open } = readMoves(host);
  if (open === undefined) return;
  const fresh = await findMoves(host, open);
  if (moves.length + fresh.length === 0) return saveMoves(host, { moves });
  const installed = await rpm.installed(host);
  const isReverted = ({ name, version }: FormerPackage): boolean =>
    versionIn(installed, name) === version &&
    open.packages.some((former) => former.name === name && former.version !== version);
  const returning = moves.filter(isReverted);
  const left = moves.filter((each) => !isReverted(each));
  for (const each of fresh) {
    const isDue =
      returning.some(({ path }) => path === each.path) ||
      (!isMissing(host, each.path) && (await isDowngraded(host, each, installed)));
    if (isDue) move(host, each.place, each.path);
    else left.push(each);
  }
  for (const { name, path, place } of returning) {
    if (!(await isReplaceable(host, path))) continue;
    if (isMissing(host, place)) noteLostEdit(host, name, path, `${place} is missing`);
    else move(host, place, path);
  }
  // After a failed revert, the installed version must not find the file.
  for (const { path, place } of left)
    if (open.returned.includes(path) && isMissing(host, place) && !isMissing(host, path))
      move(host, path, place);
  const byOrigin = new Map(left.map((each) => [`${each.name} ${each.version} ${each.path}`, each]));
  saveMoves(host, { moves: [...byOrigin.values()] });
}

/** Runs a transaction that makes these changes. */
export async function keepingEdits<Result>(
  host: Host,
  changes: PackageWishes,
  installed: InstalledPackages,
  work: () => Promise<Result>,
): Promise<Result> {
  await settleEdits(host);
  const { moves } = readMoves(host);
  const returning = moves.filter(
    ({ name, version, place }) => changes.get(name) === version && !isMissing(host, place),
  );
  const early = returning.filter(({ path }) => isMissing(host, path));
  for (const { path, place } of returning) {
    // rpm would overwrite the earlier edit with the later one.
    if (!place.endsWith('.rpmsave') || (await isReplaceable(host, path))) continue;
    move(host, place, `${place}-earlier`);
    say(`${path} was edited after the update, so it stays. The earlier version is ${place}-earlier`);
  }
  const configFiles = await configFilesOf(host, [...changes.keys()]);
  const packages = Array.from(configFiles, ([name, paths]) => ({
    name,
    version: versionIn(installed, name),
    paths,
  }));
  const returned = early.map(({ path }) => path);
  saveMoves(host, { moves, open: { startedMs: host.clock.nowMs(), packages, returned } });
  try {
    // A service that the package restarts must already read the edited file.
    for (const { path, place } of early) move(host, place, path);
    return await work();
  } finally {
    await settleEdits(host);
  }
}
