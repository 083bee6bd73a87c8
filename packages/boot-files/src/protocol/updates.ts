/** The file with the adopted package updates, and the inventory that a node reports. docs/internals/node-protocol.md describes both. */
export {
  formatUpdates,
  isExactVersion,
  NO_UPDATES,
  parseUpdates,
  UPDATES_PATH,
  type AdoptedUpdates,
  type AdoptedVersion,
} from '@pact-journal/journal-state/internal/items';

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
