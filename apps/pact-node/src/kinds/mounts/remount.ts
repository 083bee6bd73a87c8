/**
 * Applies changed options to a mount that stays mounted. The kernel does not print all options, and a remount silently ignores some.
 * So the node remembers the declaration in effect, and remounts only if it can verify and revert every option that has changed.
 */
import { digestOf } from '@pact-journal/boot-files/internal/protocol';
import type { MountSpec } from '@pact-journal/journal-state';
import { failedWith } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { isWithin } from '../../system/access/mounts.ts';
import { readJson, writeDurably, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, type ProgramResult } from '../../system/programs.ts';
import { NEEDS_REBOOT, NotApplied } from '../kind.ts';
import { mountAt, mountTable, resolved, type Mounted } from './mount-table.ts';
import { isPerMount, missingOptions, remountOptions } from './options.ts';

export interface DeclaredMount {
  readonly where: string;
  /** Undefined with `noauto`: only an administrator mounts it. */
  readonly unit: string | undefined;
  readonly spec: MountSpec;
}

interface ActiveMount extends DeclaredMount {
  /** The options of unfinished remounts. Any of them can be in effect. */
  readonly attempted?: readonly string[];
}

const activePath = ({ run }: Host, where: string): string => `${run}/mount-${digestOf(where)}.json`;

export const activeMount = (host: Host, where: string): ActiveMount | undefined =>
  readJson(activePath(host, where)) as ActiveMount | undefined;

export function saveActiveMount(host: Host, mount: ActiveMount): void {
  const text = JSON.stringify(mount);
  if (text !== JSON.stringify(activeMount(host, mount.where)))
    writeDurably(activePath(host, mount.where), text);
}

/** Without `isBind`, the options also change the file system, and with it all its other mounts. */
export function remount(
  host: Host,
  where: string,
  options: readonly string[],
  isBind: boolean,
): Promise<ProgramResult> {
  // Without a line in fstab, mount starts from the options that are in effect.
  const fstab = `${host.run}/empty.fstab`;
  writeFile(fstab, '');
  const list = ['remount', ...(isBind ? ['bind'] : []), ...options].join();
  return host.programs.run('mount', ['--fstab', fstab, '-o', list, '--', where], { timeoutMs: 10_000 });
}

export const isBindMount = ({ options }: MountSpec): boolean => /(?:^|,)r?bind(?:,|$)/u.test(options);

const optionListOf = ({ options, read_only }: MountSpec): readonly string[] =>
  [...options.split(','), read_only ? 'ro' : 'rw'].filter((option) => option !== '');

/** Returns the flags that a boot would give the mount even if they were not declared. */
function inheritedFlags(scene: Scene, { unit, spec }: DeclaredMount, { type }: Mounted): readonly string[] {
  if (unit?.endsWith('.service') === true)
    return ['nosuid', 'nodev', ...(type === 'tmpfs' ? [] : ['noexec'])];
  if (!isBindMount(spec)) return [];
  const source = resolved(scene, spec.source);
  const above = [...(mountTable(scene) ?? [])].filter(([point]) => point === '/' || isWithin(source, point));
  return above.sort(([a], [b]) => b.length - a.length)[0]?.[1].options ?? [];
}

/** Returns false if a remount cannot make the change. Throws if the remount fails. */
export async function changeOptions(
  scene: Scene,
  declared: DeclaredMount,
  mounted: Mounted,
): Promise<boolean> {
  const { host, bundle } = scene;
  const { where, unit, spec } = declared;
  const active = activeMount(host, where);
  if (active === undefined || mounted.type === 'swap') return false;
  if (active.unit !== unit || active.spec.source !== spec.source || active.spec.fs_type !== spec.fs_type)
    return false;
  const [wanted, attempted] = [optionListOf(spec), active.attempted ?? []];
  const former = [...optionListOf(active.spec), ...attempted];
  // The kernel makes a damaged file system read-only.
  if (mounted.options.includes('ro') && ![...former, ...wanted].includes('ro')) return false;
  const options = remountOptions(former, wanted, mounted.type, inheritedFlags(scene, declared, mounted));
  if (options === undefined) return false;

  const missing = (): readonly string[] =>
    missingOptions(options, mountAt({ ...scene }, where) ?? mounted, true);
  const run = async (some: readonly string[], isBind: boolean): Promise<void> => {
    const result = await remount(host, where, some, isBind);
    if (result.status === 0) return;
    throw new NotApplied(
      bundle.header.reboot === undefined
        ? failedWith(`cannot remount it: ${failureOf(result)}`)
        : NEEDS_REBOOT,
    );
  };
  saveActiveMount(host, { ...active, attempted: [...new Set([...attempted, ...wanted])] });
  // NFS mounts of one export and Btrfs subvolumes share a file system, so `ro` must reach only this mount.
  const shared = missing().filter((option) => !isPerMount(option) || option === 'rw');
  if (shared.length > 0 && !isBindMount(spec)) await run(shared, false);
  if (missing().some(isPerMount)) await run(options.filter(isPerMount), true);
  return missing().length === 0;
}
