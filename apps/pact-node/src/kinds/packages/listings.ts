/** Reads the lists of updates that apt, dnf and zypper print. Unexpected output throws, because it must not mean "no updates". Pure. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { ProgramResult } from '../../system/programs.ts';
import { outputOf, type AvailableUpdates, type PackageWishes } from './manager.ts';
import { solvablesIn } from './plans.ts';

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
  const [candidates, insecure] = [new Map<string, string>(), new Set<string>()];
  const blocks = [
    ...packages.matchAll(/^(\S+):\n +Installed: .*\n +Candidate: (\S+)\n((?: .*\n)*?) \*\*\* /gmu),
  ];
  if (blocks.length === 0) throw new Error('cannot understand the versions that apt lists');
  for (const [, name = '', candidate = '', newer = ''] of blocks) {
    if (newer.includes(`\n     ${candidate} `)) candidates.set(name, candidate);
    if (secure.some((source) => newer.includes(` ${source}\n`))) insecure.add(name);
  }
  return { candidates, insecure: secure.length === 0 ? undefined : insecure };
}

const DNF_HAS_UPDATES = 100;

/** Takes the result of `check-update`. A row has the package, its version and its repository, and a long name wraps the row. */
export function updatesOfDnf(result: ProgramResult): PackageWishes {
  const [table = '', obsoleting] = outputOf(result, [0, DNF_HAS_UPDATES]).split(/^Obsoleting [Pp]ackages/mu);
  const rows = [...table.matchAll(/^(\S+\.\w+)\s+(\S+-\S+)\s+\S+ *$/gmu)];
  if (result.status === DNF_HAS_UPDATES && rows.length === 0 && obsoleting === undefined)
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

/** Returns the attributes of each package or patch. */
export function updatesOfZypper(xml: string): ReturnType<typeof solvablesIn> {
  if (!xml.includes('<update-list')) throw new Error('cannot understand the updates that zypper lists');
  return solvablesIn(xml, 'update');
}
