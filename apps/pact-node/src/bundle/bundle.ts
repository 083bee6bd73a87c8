/** The configuration of this node. docs/internals/node-protocol.md describes the format. */

/** The newest feature level whose items this program carries out. */
export const NODE_LEVEL = 10;

export interface BundleHeader {
  /** Encoded as in a URL. */
  readonly node: string;
  readonly sequence: number;
  readonly tag: string;
  readonly stamp: string;
  /** `observe`, `warn`, `enforce` or `emergency`. */
  readonly mode: string;
  /** The bundle lacks the secrets. */
  readonly isPartial: boolean;
  /** The policy lets the node install and remove packages. */
  readonly managesPackages: boolean;
  /** How many nodes can get a change at the same time. */
  readonly peers?: number;
  /** The Unix groups whose sessions are recorded, besides root and sudo. Undefined if recording is off. */
  readonly recordedGroups: readonly string[] | undefined;
  /** The newest entry that has declared a package. Missing if the policy manages packages. */
  readonly compared?: number;
  readonly gpus?: readonly (readonly [index: string, entry: number, value: string])[];
  /** `id`: the entry of the rollout or of its undo. `boot`: the boot that must end, or for `wait` the one before the change. */
  readonly reboot?: { readonly id: number; readonly phase: string; readonly boot: string };
  readonly rollout?: {
    readonly id: number;
    readonly healthySeconds: number;
    /** The names of the items that the rollout changes, unless the member has not listed them. */
    readonly names?: ReadonlySet<string>;
  };
}

export interface BundleItem {
  readonly line: string;
  readonly id: string;
  readonly type: string;
  /** For reports. An item without a name is only bookkeeping. */
  readonly name: string;
  readonly jobs: readonly string[];
  readonly args: readonly string[];
}

export interface Bundle {
  readonly header: BundleHeader;
  /** In the order of their lists. */
  readonly items: readonly BundleItem[];
  /** By SHA-256, with the joined contents. */
  readonly contents: ReadonlyMap<string, Buffer>;
}

export const SEPARATOR = '\u001F';

export function parseItem(line: string): BundleItem {
  const fields = line.split(SEPARATOR);
  const [id = '', type = '', name = '', jobs = ''] = fields;
  return { line, id, type, name, jobs: jobs === '' ? [] : jobs.split(' '), args: fields.slice(4) };
}
