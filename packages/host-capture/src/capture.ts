/** Reads the configuration of a machine into state deltas. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DeliveredFiles } from '@pact-journal/boot-files';
import { DELTA_KINDS, type DeltaItem, type DeltaKind, type StateDelta } from '@pact-journal/journal-state';
import { captureFiles } from './host/files.ts';
import { captureGpus } from './host/gpus.ts';
import { captureInterfaces } from './host/interfaces.ts';
import { captureMounts } from './host/mounts.ts';
import { capturePackages } from './host/packages.ts';
import { captureServices } from './host/services.ts';
import { captureSysctls } from './host/sysctls.ts';
import { HostIdentity } from './identity/identity.ts';
import { isOfRunningHost } from './identity/running-host.ts';
import { sharedPart } from './identity/shared-part.ts';
import { imageInterfaces } from './image/interfaces.ts';
import { imageMounts } from './image/mounts.ts';
import { imageSysctls } from './image/sysctls.ts';
import { readText } from './read.ts';
import { runHostCommand } from './run.ts';
import { LeftOut, sortedByKey, type CaptureSource, type CommandRunner } from './types.ts';

/** Default maximum size of files in /etc, in bytes. */
const DEFAULT_ETC_MAX_BYTES = 1024 * 1024;

export interface CaptureOptions {
  /** Directory of the system. The default is `/`. */
  readonly root?: string;
  /** Kinds to capture. The default is all seven. */
  readonly include?: readonly DeltaKind[];
  /** Larger files are skipped. In bytes. */
  readonly etcMaxBytes?: number;
  /** @internal */
  readonly run?: CommandRunner;
  /** Called before each kind. */
  readonly onKind?: (kind: DeltaKind) => void;
}

export interface Capture {
  /**
   * The items that other machines can have too. Contains all seven kinds, sorted by key. Every action is Add. The same
   * machine always produces the same bytes.
   */
  readonly delta: StateDelta;
  /** The items that belong to this machine, or have a part that does. They are complete, and replace those in `delta`. */
  readonly hostDelta: StateDelta;
  /** The skipped items. */
  readonly leftOut: readonly { readonly kind: DeltaKind; readonly reason: string; readonly count: number }[];
}

const READERS: {
  readonly [Kind in DeltaKind]: (
    source: CaptureSource,
  ) => readonly DeltaItem[] | Promise<readonly DeltaItem[]>;
} = {
  mounts: captureMounts,
  files: captureFiles,
  network: captureInterfaces,
  services: captureServices,
  kernel: captureSysctls,
  packages: capturePackages,
  gpu: captureGpus,
};

/** These kinds are read from the kernel. An image that does not run has only its configuration files. */
const FROM_KERNEL: {
  readonly [Kind in DeltaKind]?: {
    readonly folder: 'proc' | 'sys';
    readonly state: string;
    readonly ofImage: (source: CaptureSource) => readonly DeltaItem[];
  };
} = {
  mounts: { folder: 'proc', state: 'proc/self/mountinfo', ofImage: imageMounts },
  kernel: { folder: 'proc', state: 'proc/sys', ofImage: imageSysctls },
  network: { folder: 'sys', state: 'sys/class/net', ofImage: imageInterfaces },
};

/**
 * Captures the configuration without changing anything. Skips unreadable, volatile and secret items, and counts them in
 * `leftOut`.
 */
export async function captureHost(options: CaptureOptions = {}): Promise<Capture> {
  const root = resolve(options.root ?? '/');
  const source: CaptureSource = {
    root,
    etcMaxBytes: options.etcMaxBytes ?? DEFAULT_ETC_MAX_BYTES,
    run: options.run ?? runHostCommand,
    leftOut: new LeftOut(),
    identity: HostIdentity.read(root),
    delivered: new DeliveredFiles((path) => readText(join(root, path))),
    hostFiles: new Set(),
  };
  const include = new Set(options.include ?? DELTA_KINDS);
  const delta = emptyDelta();
  const hostDelta = emptyDelta();
  for (const kind of DELTA_KINDS) {
    if (!include.has(kind)) continue;
    options.onKind?.(kind);
    for (const item of await read(kind, source)) {
      const shared = sharedPart(kind, item, source);
      if (shared !== undefined) delta[kind].push(shared);
      if (shared !== item) hostDelta[kind].push(item);
    }
  }
  return { delta, hostDelta, leftOut: source.leftOut.list() };
}

async function read(kind: DeltaKind, source: CaptureSource): Promise<readonly DeltaItem[]> {
  const kernel = FROM_KERNEL[kind];
  if (kernel === undefined || source.root === '/') return READERS[kind](source);
  if (!existsSync(join(source.root, kernel.state))) return kernel.ofImage(source);
  if (!isOfRunningHost(source.root, kernel.folder)) return READERS[kind](source);
  const items = await READERS[kind]({ ...source, leftOut: new LeftOut() });
  source.leftOut.add(kind, 'of the running host', items.length);
  return kernel.ofImage(source);
}

/** Returns everything that was captured, as one delta for one machine. */
export function completeDelta({ delta, hostDelta }: Capture): StateDelta {
  const complete = emptyDelta();
  for (const kind of DELTA_KINDS) complete[kind].push(...sortedByKey([...delta[kind], ...hostDelta[kind]]));
  return complete;
}

function emptyDelta(): Record<DeltaKind, DeltaItem[]> {
  return { mounts: [], files: [], network: [], services: [], kernel: [], packages: [], gpu: [] };
}
