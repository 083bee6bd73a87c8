/** The file with the adopted package updates, and the inventory that a node reports. docs/internals/node-protocol.md describes both. */
import { problemOfPackage } from '../kinds/packages.ts';

export const UPDATES_PATH = '/etc/pact/updates';

/** A node of this `system` that has an older version of the package installs exactly this one. */
export interface AdoptedVersion {
  /** As in `PackageInventory`. */
  readonly system: string;
  readonly name: string;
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

export interface PendingUpdate {
  readonly name: string;
  readonly version: string;
  /** The installed version. It is missing for a new package that another update needs. */
  readonly from?: string | undefined;
  /** `fix`: the distribution marks it as a security update. `dependency`: such an update needs it. */
  readonly security?: 'fix' | 'dependency' | undefined;
  /** Why the node would not install it, such as `the pin of slurmd`. */
  readonly heldBy?: string | undefined;
  /** It is a kernel, or a service that cannot be restarted uses it. */
  readonly needsReboot?: boolean | undefined;
  /** The services that the node would restart. An older node omits this, and ignores the site's exclusions. */
  readonly restarts?: readonly string[] | undefined;
  /** No repository has the installed version, so the update could not be reverted. */
  readonly isIrreversible?: boolean | undefined;
}

/** The body of `POST /boot/NODE/updates`, as JSON. It has no time and no node name, so equal nodes send equal text. */
export interface PackageInventory {
  /** The distribution, its release and the architecture, such as `debian-12-x64`. */
  readonly system: string;
  /** Sorted lines of `NAME VERSION`. With rpm, a name ends in its architecture, and commas separate several versions. */
  readonly installed: string;
  /** Empty if `unknown` is set. */
  readonly pending: readonly PendingUpdate[];
  /** Why the node could not find its updates. It contains no output of a program, which could quote a password. */
  readonly unknown?: string | undefined;
  /** False if no repository has security information. An update without a mark can then be a security update. */
  readonly marksSecurity: boolean;
  /** The services that still use replaced files, and can be restarted. */
  readonly awaitsRestart: readonly string[];
  /** The services that still use replaced files until a reboot, and `kernel` if the node runs an outdated one. */
  readonly awaitsReboot: readonly string[];
  /** The packages whose installation has not finished. */
  readonly broken: readonly string[];
  /** Only for a diskless node: how many updates it installs at each boot, or can get only from a new image. */
  readonly imageLacks?: number | undefined;
}

const isWord = (text: string): boolean => /^\w[\w.:+-]{0,99}$/u.test(text);

export const isExactVersion = (name: string, version: string): boolean =>
  /^[^*,]+$/u.test(version) && problemOfPackage(name, version) === undefined;

export function formatUpdates({ adoptions, versions }: AdoptedUpdates): string {
  const lines = versions.map(({ system, name, version, adoption }) =>
    [system, name, version, adoption].join(' '),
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
  return { adoptions, versions };
}
