/** What apt, dnf and zypper have in common. */
import { randomUUID } from 'node:crypto';
import { withoutArchitecture } from '@pact-journal/boot-files/internal/protocol';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import type { DerivedItem } from '../../bundle/derived.ts';
import { groupedBy, type Scene } from '../../scene.ts';
import { exists, readText, removeFile, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, type ProgramResult } from '../../system/programs.ts';
import { unless } from '../kind.ts';

export { withoutArchitecture };

export interface InstalledPackage {
  /** The name that the manager uses in its plans. */
  readonly name: string;
  /** rpm can have several, such as kernels. */
  readonly versions: readonly string[];
  /** False if its installation has not finished. */
  readonly isWhole: boolean;
  /** Only with rpm: identifies the transactions that have installed it. */
  readonly installation?: string;
  /** A script has failed in its transaction, although the manager counts the package as installed. */
  readonly failure?: string;
  /** The manager removes it when nothing needs it. This is only read for a new declaration. */
  readonly isAutomatic?: boolean;
  /** An administrator has run `apt-mark hold`. */
  readonly isHeld?: boolean;
  readonly sizeBytes?: number;
}

export interface InstalledKernel {
  /** Without the architecture. */
  readonly name: string;
  readonly version: string;
  /** As in `uname -r`. */
  readonly release: string;
}

/** By the names with and without the architecture. `NAME.*` stands for all of them, if rpm has a foreign one. */
export type InstalledPackages = ReadonlyMap<string, InstalledPackage>;

/** For each name a version, `*` for any, or `-` for none. */
export type PackageWishes = ReadonlyMap<string, string>;

export interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

/** Versions without the epoch 0, by the names without an architecture. */
export type PackageOffers = ReadonlyMap<string, readonly string[]>;

export type VersionPair = readonly [string, string];

export interface PackagePlan {
  readonly changes: PackageWishes;
  /** Returns the errors of the manager. */
  run(): Promise<string>;
}

/** The constraints that the manager gets, besides its own settings. */
export interface PlanLimits {
  /** The versions that it must not install. `*` stands for all versions of a package that is not installed. */
  readonly hidden?: PackageOffers;
  /** The installed packages that must stay as they are. */
  readonly kept?: readonly string[];
}

export interface TransactionOptions extends PlanLimits {
  /** No version is abbreviated, and the transaction names each package of the plan. */
  readonly isExact?: boolean;
  /** The wishes that come from a file instead of a repository, with its path. */
  readonly files?: ReadonlyMap<string, string>;
}

/** The manager has found no transaction. */
export class PlanError extends Error {
  /** One text per conflict, which names its packages. */
  readonly problems: readonly string[];
  /** The installed packages that would have to go, without their architecture. */
  readonly displaced: readonly string[] | undefined;

  constructor(message: string, problems: readonly string[], displaced?: readonly string[]) {
    super(message);
    this.problems = problems;
    this.displaced = displaced;
  }
}

export interface AvailableUpdates {
  /** The newest version of each installed package that has a newer one, whether or not the manager would install it. */
  readonly newer: PackageWishes;
  /** The packages that lack a security fix, including pinned ones. Undefined if no repository has this information. */
  readonly insecure: ReadonlySet<string> | undefined;
  /** Only with apt: the newest version in a security pocket, and the packages whose newer version is still being phased in. */
  readonly fixes?: PackageWishes;
  readonly phased?: ReadonlySet<string>;
  /** The result of `offered` for all installed packages, if the listing has it anyway. */
  readonly offers?: PackageOffers;
}

/** The part of a manager that only updates need. */
export interface UpdateManager {
  /** Downloads the lists first. Throws if a repository cannot be read, or if there is none. */
  updates(host: Host, installed: InstalledPackages, bundle: Pick<Bundle, 'items'>): Promise<AvailableUpdates>;
  /** Returns what the manager's own upgrade would change. It removes only the packages that another one replaces. */
  upgrade(host: Host, installed: InstalledPackages, limits: PlanLimits): Promise<PackageWishes>;
  /** Returns for each of these offered versions the packages that it declares to replace. All names lack the architecture. */
  replacedBy(host: Host, arriving: PackageWishes): Promise<ReadonlyMap<string, readonly string[]>>;
  /** Returns the installed packages that stay next to their successors, such as kernels. */
  sideBySide?(host: Host, installed: InstalledPackages): Promise<readonly string[]>;
  /** The folder in which the manager keeps its downloads. */
  readonly cache: string;
  /** Returns the names under which the node can have saved a package. */
  fileNames(host: Host, each: PackageVersion): readonly string[];
  /** Returns a command that prints one of those names for the file after it, from its header. The name can have an epoch. */
  fileHeader(host: Host): readonly string[];
  /** Returns a command that fails if the file after it is no complete package. */
  fileCheck(host: Host): readonly string[];
  /** Puts the files of installed versions below a folder. The caller checks which have arrived. */
  readonly download: (
    host: Host,
    packages: readonly PackageVersion[],
    folder: string,
  ) => Promise<ProgramResult>;
  /** The distribution's tool that builds such files from the installed ones. It needs a whole package. */
  readonly repacker?: {
    isInstalled(host: Host): boolean;
    /** Returns true if the tool has built this file, and it contains configuration that can have changed since. */
    hasLocalConffiles(host: Host, file: string): Promise<boolean>;
    repack: UpdateManager['download'];
  };
  /** The commands behind the next two methods, for messages. */
  readonly tools: Readonly<Record<'restarts' | 'reboot', string>>;
  /** Returns the services that the distribution would restart. Throws if its tool is missing or fails. */
  outdatedServices(host: Host): Promise<readonly string[]>;
  /** Returns for what the distribution asks for a reboot, usually packages. Throws if its tool is missing or fails. */
  rebootReasons(host: Host): Promise<readonly string[]>;
  /** Returns the packages after whose update the distribution will ask for a reboot, without their architecture. */
  rebootPackages?(host: Host): Promise<readonly string[]> | readonly string[];
}

export interface PackageManager extends UpdateManager {
  installed(host: Host): Promise<InstalledPackages>;
  /** Returns the files that keep these versions in a manual upgrade. */
  pins(host: Host, versions: PackageWishes, locksKernelParts: boolean): readonly DerivedItem[];
  /** Downloads the lists of the repositories if they have changed. */
  refresh(host: Host, bundle: Pick<Bundle, 'items'>): Promise<ProgramResult>;
  /** Finishes an interrupted transaction. */
  repair?(host: Host): Promise<void>;
  /** Returns for each pair whether its first version is older than its second. */
  areOlder(host: Host, pairs: readonly VersionPair[]): Promise<readonly boolean[]>;
  /** Returns all that a transaction would change, or throws if it is impossible. */
  plan(
    host: Host,
    wishes: PackageWishes,
    installed: InstalledPackages,
    options?: TransactionOptions,
  ): Promise<PackagePlan>;
  /** Returns the versions of these packages that the repositories have. */
  offered(host: Host, names: readonly string[]): Promise<PackageOffers>;
  /** Returns true if the downloaded lists have no native package with this name. */
  lacksNative?(host: Host, name: string): Promise<boolean>;
  /** Returns the kernels that these packages contain, or depend on. */
  kernels(host: Host, packages: readonly InstalledPackage[]): Promise<readonly InstalledKernel[]>;
  /** Returns the names of the packages that are only installed as dependencies. */
  automatic(host: Host): Promise<readonly string[]>;
  mark(host: Host, names: readonly string[], isAutomatic: boolean): Promise<ProgramResult | void>;
  /** Deletes what removed packages have left, unless that could delete data. */
  tidy?(scene: Scene, names: readonly string[]): Promise<void>;
  /** Returns the paths in each of these packages that is installed. */
  files(host: Host, names: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>>;
}

const TRANSACTION_SECONDS = 3_600;
export const LOCK_SECONDS = 300;
/** The locks for which apt, dpkg and rpm cannot wait. Their exit status is the same for all errors. */
const IS_LOCKED =
  /^E: Could not get lock |^dpkg: error: .*lock.* another process|\.rpm\.lock \(Resource temp/mu;

/** A version can leave out the epoch and the release, and can end with `*`. */
export const isVersion = (wanted: string, version: string): boolean =>
  [version, version.replace(/^\d+:/u, '')].some((each) =>
    wanted.endsWith('*')
      ? each.startsWith(wanted.slice(0, -1))
      : [each, each.replace(/-[^-]*$/u, '')].includes(wanted.replace(/^0:/u, '')),
  );

export const isAmong = (wanted: string, version: string): boolean =>
  wanted.split(',').some((each) => isVersion(each, version));

export const byVersion = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

export const isKernel = (name: string): boolean =>
  /^(?:kernel(?:-(?:default|azure|debug|rt|64kb?|uek|ml|lt))?(?:-core)?|linux-image-(?!.*-dbg).+)$/u.test(
    withoutArchitecture(name),
  );

/** The newest comes first. */
export async function kernelsOn(
  host: Host,
  manager: PackageManager,
  installed: InstalledPackages,
): Promise<readonly InstalledKernel[]> {
  const packages = packagesIn(installed).filter(({ name }) => isKernel(name));
  return (packages.length === 0 ? [] : await manager.kernels(host, packages)).toSorted((a, b) =>
    byVersion(b.release, a.release),
  );
}

export function differenceFrom(version: string, found: InstalledPackage | undefined): string | undefined {
  if (version === NOT_INSTALLED) return unless(found === undefined, 'is installed');
  if (found === undefined) return 'is not installed';
  const isRight = version
    .split(',')
    .every((wanted) => found.versions.some((each) => isVersion(wanted, each)));
  return unless(isRight, `has the version ${found.versions.join()}`) ?? damageOf(found);
}

export const damageOf = ({ failure, isWhole }: InstalledPackage): string | undefined =>
  failure ?? unless(isWhole, 'is only partly installed');

/** Returns each package once. */
export const packagesIn = (installed: InstalledPackages): readonly InstalledPackage[] =>
  [...installed].flatMap(([key, each]) => (key === each.name ? each : []));

/** Compares exact versions. rpm prints the epoch 0 if a package states it, and its managers do not. */
export const hasVersion = (found: Pick<InstalledPackage, 'versions'> | undefined, version: string): boolean =>
  found?.versions.some((each) => each.replace(/^0:/u, '') === version.replace(/^0:/u, '')) === true;

/** Groups pairs of a name and a version. */
export function offersIn(rows: Iterable<readonly [name: string, version: string]>): PackageOffers {
  const offers = new Map<string, Set<string>>();
  for (const [name, version] of rows)
    offers.set(name, (offers.get(name) ?? new Set<string>()).add(version.replace(/^0:/u, '')));
  return new Map(Array.from(offers, ([name, versions]) => [name, [...versions]]));
}

export const versionsIn = (offers: PackageOffers, name: string): readonly string[] =>
  offers.get(withoutArchitecture(name)) ?? [];

export const isOffered = (offers: PackageOffers, { name, version }: PackageVersion): boolean =>
  hasVersion({ versions: versionsIn(offers, name) }, version);

/** Takes a line with the name of each package, followed by a line for each of its paths. */
export const pathsIn = (output: string): ReadonlyMap<string, readonly string[]> =>
  new Map(
    Array.from(
      groupedBy([...output.matchAll(/^(\S+)\n((?: \/.*\n)*)/gmu)], ([, name = '']) => name),
      ([name, blocks]) => [name, blocks.flatMap(([, , lines = '']) => lines.match(/\/.*/gu) ?? [])],
    ),
  );

/** Gives `work` a file with this text. Its name is unique, because a search for updates can run at the same time. */
export async function withScratchFile<Result>(
  { run }: Host,
  text: string,
  work: (path: string) => Promise<Result>,
): Promise<Result> {
  const path = `${run}/plan-${randomUUID()}`;
  writeFile(path, text);
  try {
    return await work(path);
  } finally {
    removeFile(path);
  }
}

/** Returns the output, or throws if the status is not one of these. */
export function outputOf(result: ProgramResult, statuses: readonly number[] = [0]): string {
  if (!statuses.includes(result.status)) throw new Error(failureOf(result));
  return result.stdout;
}

export const inside = ({ root }: Host, command: readonly string[]): readonly string[] =>
  root === '' ? command : ['chroot', root, ...command];

/** Repeats the attempt while another program has a lock. */
async function untilUnlocked({ clock }: Host, attempt: () => Promise<ProgramResult>): Promise<ProgramResult> {
  for (const end = clock.uptime() + LOCK_SECONDS; ; await clock.sleep(2)) {
    const result = await attempt();
    if (!IS_LOCKED.test(result.output) || clock.uptime() > end) return result;
  }
}

/** Runs a command that can be interrupted. */
export const askManager = (host: Host, command: readonly string[]): Promise<ProgramResult> =>
  untilUnlocked(host, () =>
    host.programs.run('env', command, { timeoutMs: 2 * LOCK_SECONDS * 1000, isForSystem: true }),
  );

/**
 * Returns the output. The command outlives this process and its unit, because half of a transaction can break the system,
 * and a package can restart this program.
 */
export async function runToTheEnd(host: Host, command: readonly string[]): Promise<string> {
  const log = `${host.run}/packages.log`;
  // During a boot, a script that starts a unit would wait for this process.
  const environment = [
    'DEBIAN_FRONTEND=noninteractive',
    'NEEDRESTART_SUSPEND=1',
    ...(host.isBooting || !host.isLive ? ['SYSTEMD_OFFLINE=1'] : []),
  ];
  const scope =
    host.hasSystemd && host.programs.has('systemd-run') ? ['systemd-run', '--scope', '--quiet'] : [];
  // systemd-run would expand variables in its arguments.
  const detached = [
    'sh',
    '-c',
    'exec "$@" >"$0" 2>&1',
    log,
    'setsid',
    '--fork',
    '--wait',
    'flock',
    '--close',
    log,
    ...scope,
  ];
  const args = [
    ...environment,
    ...detached,
    'timeout',
    '--kill-after=60',
    String(TRANSACTION_SECONDS),
    ...command,
  ];
  const { output } = await untilUnlocked(host, async () => ({
    ...(await host.programs.run('env', args, { timeoutMs: Infinity, isForSystem: true })),
    output: readText(log) ?? '',
  }));
  return output;
}

/** Waits for the transaction of a killed run. */
export async function awaitTransaction({ run, programs }: Host): Promise<void> {
  if (exists(`${run}/packages.log`))
    await programs.run('flock', [`${run}/packages.log`, 'true'], { timeoutMs: Infinity });
}
