/** What apt and dnf have in common. */
import { existsSync } from 'node:fs';
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { readText } from '@pact-journal/host-capture/internal/readers';
import type { DerivedItem } from '../../bundle/derived.ts';
import type { Scene } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { unless } from '../kind.ts';

export interface InstalledPackage {
  /** The name that the manager uses in its plans. */
  readonly name: string;
  /** rpm can have several, such as kernels. */
  readonly versions: readonly string[];
  /** False if its installation has not finished. */
  readonly isWhole: boolean;
}

/** By the names with and without the architecture. */
export type InstalledPackages = ReadonlyMap<string, InstalledPackage>;

/** For each name a version, `*` for any, or `-` for none. */
export type PackageWishes = ReadonlyMap<string, string>;

export interface PackageManager {
  installed(host: Host): Promise<InstalledPackages>;
  /** Returns the files that keep these versions in a manual upgrade. */
  pins(host: Host, versions: PackageWishes): readonly DerivedItem[];
  /** Downloads the lists of the repositories if they have changed. */
  refresh(host: Host): Promise<void>;
  /** Returns all that a transaction would change, and a function that runs it and returns its errors. Throws if it is impossible. */
  plan(
    host: Host,
    wishes: PackageWishes,
    installed: InstalledPackages,
  ): Promise<{ readonly changes: PackageWishes; run(): Promise<string> }>;
  /** Returns the versions that the node can return to, as `NAME VERSION` without an architecture or the epoch 0. */
  offered(host: Host, names: readonly string[]): Promise<ReadonlySet<string>>;
  /** Deletes what removed packages have left, unless that could delete data. */
  tidy?(scene: Scene, names: readonly string[]): Promise<void>;
  /** Returns the paths in these packages, one per line. */
  files(host: Host, names: readonly string[]): Promise<string>;
}

const TRANSACTION_SECONDS = 3_600;

/** A version can leave out the epoch and the release, and can end with `*`. */
export const isVersion = (wanted: string, version: string): boolean =>
  [version, version.replace(/^\d+:/u, '')].some((each) =>
    wanted.endsWith('*')
      ? each.startsWith(wanted.slice(0, -1))
      : [each, each.replace(/-[^-]*$/u, '')].includes(wanted.replace(/^0:/u, '')),
  );

export function differenceFrom(version: string, found: InstalledPackage | undefined): string | undefined {
  if (version === NOT_INSTALLED) return unless(found === undefined, 'is installed');
  if (found === undefined) return 'is not installed';
  const isRight = version
    .split(',')
    .every((wanted) => found.versions.some((each) => isVersion(wanted, each)));
  return (
    unless(isRight, `has the version ${found.versions.join()}`) ??
    unless(found.isWhole, 'is only partly installed')
  );
}

export const withoutArchitecture = (name: string): string =>
  name.replace(/:.*|\.(?:noarch|x86_64|i686|aarch64|ppc64le|s390x|riscv64)$/u, '');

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
  await host.programs.run(
    'env',
    [...environment, ...detached, 'timeout', '--kill-after=60', String(TRANSACTION_SECONDS), ...command],
    { timeoutMs: Infinity, isForSystem: true },
  );
  return readText(log) ?? '';
}

/** Waits for the transaction of a killed run. */
export async function awaitTransaction({ run, programs }: Host): Promise<void> {
  if (existsSync(`${run}/packages.log`))
    await programs.run('flock', [`${run}/packages.log`, 'true'], { timeoutMs: Infinity });
}
