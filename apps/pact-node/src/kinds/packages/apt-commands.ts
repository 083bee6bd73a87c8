/** How this program calls apt, and passes its limits to it. */
import { readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import { describedByApt, type AptRecord } from './listings.ts';
import {
  askManager,
  inside,
  LOCK_SECONDS,
  outputOf,
  withoutArchitecture,
  withScratchFile,
  type InstalledPackages,
  type PlanLimits,
} from './manager.ts';

export const OPTIONS = [
  'APT::Cmd::Pattern-Only=true',
  'APT::Get::AutomaticRemove=false',
  'APT::Get::Purge=false',
  'APT::Output-Version=0',
  'quiet=1',
  `DPkg::Lock::Timeout=${String(LOCK_SECONDS)}`,
  'DPkg::Options::=--force-confold',
  'DPkg::Use-Pty=false',
  // One connection at a time.
  'Acquire::Queue-Mode=access',
].flatMap((option) => ['-o', option]);

export const nativeOf = ({ kernel: { architecture } }: Host): string =>
  new Map([
    ['x64', 'amd64'],
    ['ppc64', 'ppc64el'],
  ]).get(architecture) ?? architecture;

export const ask = (host: Host, command: readonly string[]): Promise<ProgramResult> =>
  askManager(host, inside(host, command));

/** Returns a path of the node as apt sees it in its chroot. */
export const pathInside = ({ root }: Host, path: string): string => path.slice(root.length);

export const problemsIn = (output: string): readonly string[] =>
  output.match(/^(?:E: .*|dpkg: error.*\n?.*| \S+ : .*(?:\n {3,}\w*(?:Depends|Conflicts|Breaks): .*)*)/gmu) ??
  [];

export const errorsIn = (output: string): string => problemsIn(output).join(' ') || output.slice(-300);

/** Runs `apt-get --simulate`. apt uses the first pin of a version, so the limits come before the site's own preferences. */
export function simulate(
  host: Host,
  [command, args]: readonly [command: readonly string[], args: readonly string[]],
  installed: InstalledPackages,
  { hidden = new Map(), kept = [] }: PlanLimits,
): Promise<ProgramResult> {
  const stay = kept.map((name) => `${name}=${installed.get(name)?.versions[0] ?? ''}`);
  const run = (...options: readonly string[]): Promise<ProgramResult> =>
    ask(host, [...command, ...options, '--simulate', '--', ...args, ...stay]);
  if (hidden.size === 0) return run();
  const pins = [...hidden].flatMap(([name, versions]) =>
    versions.map((version) => `Package: ${name}:any\nPin: version ${version}\nPin-Priority: -1\n\n`),
  );
  return withScratchFile(host, pins.join('') + (readText(`${host.root}/etc/apt/preferences`) ?? ''), (path) =>
    run('-o', `Dir::Etc::Preferences=${pathInside(host, path)}`),
  );
}

/** Calls `work` with options under which apt sees a hold on these packages. The real holds stay as they are. */
export function withHolds<Result>(
  host: Host,
  names: readonly string[],
  work: (options: readonly string[]) => Promise<Result>,
): Promise<Result> {
  const held = new Set(names.map(withoutArchitecture));
  const status = (readText(`${host.root}/var/lib/dpkg/status`) ?? '').replaceAll(
    /^(Package: (\S+)\n(?:.+\n)*?Status: )\S+/gmu,
    (whole, start: string, name: string) => (held.has(name) ? `${start}hold` : whole),
  );
  return withScratchFile(host, status, (path) =>
    work(['-o', `Dir::State::status=${pathInside(host, path)}`, '-o', 'Dir::Cache::pkgcache=']),
  );
}

/** Returns all versions of each name, the newest first, or one version for `NAME=VERSION`. */
export const describe = async (host: Host, names: readonly string[]): Promise<readonly AptRecord[]> =>
  names.length === 0 ? [] : describedByApt(outputOf(await ask(host, ['apt-cache', 'show', '--', ...names])));
