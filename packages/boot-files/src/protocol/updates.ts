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

/** Ends the ID of an adoption of pending updates. If the mirror has replaced one of its versions, its rollout installs the newer one. */
export const OR_NEWER = '+or-newer';

/** The `heldBy` of an update that the distribution offers only to some machines so far. */
export const HELD_BY_PHASING = 'its phasing';

export interface PendingUpdate {
  readonly name: string;
  /** `-` if another package replaces this one. */
  readonly version: string;
  /** The installed version. It is missing for a new package that another update needs. */
  readonly from?: string | undefined;
  /** `fix`: the distribution marks it as a security update. `dependency`: such an update needs it. */
  readonly security?: 'fix' | 'dependency' | undefined;
  /** The version for an adoption of only the security updates, if that differs, or is not held back. */
  readonly securityVersion?: string | undefined;
  /** Why the node would not install it, such as `the pin of slurmd`. */
  readonly heldBy?: string | undefined;
  /** It is a kernel, the distribution demands a reboot for it, or a service that cannot be restarted uses it. */
  readonly needsReboot?: boolean | undefined;
  /** The services that the node would restart. */
  readonly restarts?: readonly string[] | undefined;
  /** The node cannot save the installed version of this package, or of one that needs its update, and no repository has it. */
  readonly isIrreversible?: boolean | undefined;
  /** That is only because of updates that an adoption of the security updates leaves out. */
  readonly isFixReversible?: boolean | undefined;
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
  /** The services that still use replaced files until a reboot, `kernel` if the node runs an outdated one, and the distribution's reasons. */
  readonly awaitsReboot: readonly string[];
  /** The distribution's command for each of the two lists above, if it is missing or fails. */
  readonly failedRestartCheck?: string | undefined;
  readonly failedRebootCheck?: string | undefined;
  /** The packages whose installation has not finished. */
  readonly broken: readonly string[];
  /** Only for a diskless node: how many updates it installs at each boot, or can get only from a new image. */
  readonly imageLacks?: number | undefined;
}

/** Returns a sentence for each question that the distribution has not answered. */
export const uncheckedNotes = ({
  failedRebootCheck: reboot,
  failedRestartCheck: restarts,
}: Pick<PackageInventory, 'failedRebootCheck' | 'failedRestartCheck'>): readonly string[] => [
  ...(reboot === undefined ? [] : [`not checked whether a reboot is needed: ${reboot} is missing or fails`]),
  ...(restarts === undefined
    ? []
    : [`not checked whether scripts need a restart: ${restarts} is missing or fails`]),
];
