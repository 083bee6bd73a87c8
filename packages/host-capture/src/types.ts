/** Common types and functions of the capture. */
import type { DeliveredFiles } from '@pact-journal/boot-files';
import type { DeltaItem, DeltaKind, FileSpec, MountSpec } from '@pact-journal/journal-state';
import type { HostIdentity } from './identity/identity.ts';

/** Runs a program and returns its output. Returns undefined if it is missing, fails or takes too long. */
export type CommandRunner = (
  file: string,
  args: readonly string[],
  timeoutMs: number,
) => Promise<string | undefined>;

/** The source of a capture. */
export interface CaptureSource {
  /** Absolute path of the system's root directory. */
  readonly root: string;
  /** Larger files are skipped. In bytes. */
  readonly etcMaxBytes: number;
  readonly run: CommandRunner;
  readonly leftOut: LeftOut;
  /** Recognizes what belongs to this machine only. */
  readonly identity: HostIdentity;
  /** What the last boot without an agent has written. */
  readonly delivered: DeliveredFiles;
  /** Paths of captured files that belong to this machine only. */
  readonly hostFiles: Set<string>;
}

/** Counts skipped items by kind and reason. */
export class LeftOut {
  readonly #counts = new Map<string, { kind: DeltaKind; reason: string; count: number }>();

  add(kind: DeltaKind, reason: string, count = 1): void {
    const key = `${kind}\n${reason}`;
    const known = this.#counts.get(key);
    if (known === undefined) this.#counts.set(key, { kind, reason, count });
    else known.count += count;
  }

  /** In the order of the first occurrence. */
  list(): readonly { readonly kind: DeltaKind; readonly reason: string; readonly count: number }[] {
    return [...this.#counts.values()];
  }
}

/** Creates an item with the action Add. */
export function added(key: string, value: string | null, spec?: MountSpec | FileSpec): DeltaItem {
  const item = { action: 'Add', key, value, previous: null } as const;
  return spec === undefined ? item : { ...item, spec };
}

/** Sorts items by key. If a key occurs several times, keeps the last item. */
export function sortedByKey(items: Iterable<DeltaItem>): readonly DeltaItem[] {
  const byKey = new Map<string, DeltaItem>();
  for (const item of items) byKey.set(item.key, item);
  return [...byKey.values()].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}
