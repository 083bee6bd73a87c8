/** Reads the lists of updates that apt, dnf and zypper print. Unexpected output throws, because it must not mean "no updates". Pure. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { ProgramResult } from '../../system/programs.ts';
import {
  offersIn,
  outputOf,
  withoutArchitecture,
  type AvailableUpdates,
  type PackageVersion,
  type PackageWishes,
} from './manager.ts';
import { solvablesIn } from './plans.ts';

/** The priority of an ordinary repository. apt upgrades from one with less, such as the backports, only on request. */
const APT_PRIORITY = 500;

interface AptVersion extends Readonly<
  Record<'isInstalled' | 'isAllowed' | 'isPhased' | 'isOrdinary', boolean>
> {
  readonly version: string;
  readonly sources: readonly string[];
}

/** Takes the table of one package. Each version has a line with its own priority, and then a line for each of its sources. */
const versionsOfApt = (table: string): readonly AptVersion[] =>
  Array.from(table.matchAll(/^ (\*{3}| {3}) (\S+) (-?\d+)(.*)\n((?: {6,}.*\n)*)/gmu), (match) => {
    const [, mark, version = '', priority, notes = '', lines = ''] = match;
    const sources = [...lines.matchAll(/(-?\d+) (.* Packages)$/gmu)];
    return {
      version,
      isInstalled: mark === '***',
      isAllowed: Number(priority) > 0,
      isPhased: notes.includes('(phased'),
      isOrdinary: sources.some(([, each]) => Number(each) >= APT_PRIORITY),
      sources: sources.map(([, , source = '']) => source),
    };
  });

/**
 * Takes the output of `apt-cache policy` without arguments, and for all installed packages. apt lists the versions of a package from the
 * newest to the oldest, and marks the installed one. So every version above that mark is an upgrade.
 */
export function updatesOfApt(sources: string, packages: string): AvailableUpdates {
  const repositories = [...sources.matchAll(/^ *-?\d+ (.* Packages)\n(?: +release (.*))?/gmu)];
  if (repositories.length === 0) throw new Error('apt has no repository');
  const secure = repositories.flatMap(([, source = '', release = '']) =>
    /(?:^|,)[anl]=[^,]*\bsecurity\b/iu.test(release) ? source : [],
  );
  const [newer, fixes] = [new Map<string, string>(), new Map<string, string>()];
  const [insecure, phased, offers] = [new Set<string>(), new Set<string>(), [] as [string, string][]];
  const blocks = [...packages.matchAll(/^(\S+):\n +Installed: .*\n +Candidate: (\S+)\n((?: .*\n)*)/gmu)];
  if (blocks.length === 0) throw new Error('cannot understand the versions that apt lists');
  for (const [, name = '', candidate = '', table = ''] of blocks) {
    const all = versionsOfApt(table);
    for (const each of all)
      if (each.sources.length > 0) offers.push([withoutArchitecture(name), each.version]);
    const above = all.slice(
      0,
      Math.max(
        0,
        all.findIndex(({ isInstalled }) => isInstalled),
      ),
    );
    const secured = above.filter((each) => each.sources.some((source) => secure.includes(source)));
    const at = above.findIndex(({ version }) => version === candidate);
    const update = above[at] ?? above.find(({ isOrdinary }) => isOrdinary) ?? secured[0];
    const fix = at < 0 ? undefined : above.slice(at).find((each) => each.isAllowed && secured.includes(each));
    if (update !== undefined) newer.set(name, update.version);
    if (update?.isPhased === true) phased.add(name);
    if (secured.length > 0) insecure.add(name);
    if (fix !== undefined) fixes.set(name, fix.version);
  }
  return {
    newer,
    insecure: secure.length === 0 ? undefined : insecure,
    fixes,
    phased,
    offers: offersIn(offers),
  };
}

export interface AptRecord extends PackageVersion {
  /** Without their architecture. */
  readonly replaces: readonly string[];
  /** The dependencies on one version. */
  readonly needsExactly: readonly PackageVersion[];
}

/** Takes the output of `apt-cache show`. */
export const describedByApt = (output: string): readonly AptRecord[] =>
  output.split(/^(?=Package: )/mu).map((record) => {
    const field = (name: string): string =>
      Array.from(record.matchAll(new RegExp(`^${name}: (.*)`, 'gmu')), ([, value]) => value).join();
    return {
      name: field('Package'),
      version: field('Version'),
      replaces: field('Replaces').match(/(?<=^|, ?)[^\s,:(]+/gu) ?? [],
      needsExactly: Array.from(
        field('(?:Pre-)?Depends').matchAll(/([^\s,:|]+)\S* \(= ([^)]+)\)/gu),
        ([, name = '', version = '']) => ({ name, version }),
      ),
    };
  });

const DNF_HAS_UPDATES = 100;

/** Takes the result of `check-update`. A row has the package, its version and its repository, and a long name wraps the row. */
export function updatesOfDnf(result: ProgramResult): PackageWishes {
  const [table = '', obsoleting] = outputOf(result, [0, DNF_HAS_UPDATES]).split(/^Obsoleting [Pp]ackages/mu);
  // Any other line comes from a plugin.
  if (result.status === 0) return new Map();
  const rows = [...table.matchAll(/^(\S+\.\w+)\s+(\S+-\S+)\s+\S+ *$/gmu)];
  if (rows.length === 0 && obsoleting === undefined)
    throw new Error('cannot understand the updates that dnf lists');
  // Each package that would be replaced is indented below its successor.
  const replaced = obsoleting?.match(/(?<=^ {4})\S+/gmu) ?? [];
  return new Map([
    ...replaced.map((name) => [name, NOT_INSTALLED] as const),
    ...rows
      .map(([, name = '', version = '']) => [name, version] as const)
      .filter(([name]) => !name.endsWith('.src')),
  ]);
}

/** Takes the output of `updateinfo --list --all`. A row has a mark, the ID and the type of an advisory, and a package. */
export const hasAdvisoriesOfDnf = (output: string): boolean =>
  /^[i ] \S.* (?:bugfix|enhancement|newpackage|security|unknown|\w+\/Sec\.) +\S+-\S+-\S+\.\w+(?: |$)/mu.test(
    output,
  );

/** Takes records that begin with `Name : NAME` and end with `Obsoletes :` and their list, as from `zypper info --obsoletes`. */
export const obsoletesIn = (output: string): ReadonlyMap<string, readonly string[]> =>
  new Map(
    Array.from(
      output.matchAll(/^Name +: (\S+)\n[^]*?^Obsoletes +: ?((?:.+\n)*)/gmu),
      ([, name = '', list = '']) => [name, list.match(/(?<=^ *)\w\S*/gmu) ?? []],
    ),
  );

/** Returns the attributes of each package or patch. */
export function updatesOfZypper(xml: string): ReturnType<typeof solvablesIn> {
  if (!xml.includes('<update-list')) throw new Error('cannot understand the updates that zypper lists');
  return solvablesIn(xml, 'update');
}
