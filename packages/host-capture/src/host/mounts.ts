/** Captures mounts from /proc/self/mountinfo. */
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { deviceOf } from '@pact-journal/boot-files/internal/translation';
import type { DeltaItem, MountSpec } from '@pact-journal/journal-state';
import { hasSecret } from '../secrets/secrets.ts';
import { ifReadable, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';
import { declaredMount, type Mount } from './bind-mounts.ts';
import { unescapeOctal } from '../fstab.ts';

/** Returns the mounts by mount point. If several are stacked on one mount point, only the topmost is visible. */
export function captureMounts(source: CaptureSource): readonly DeltaItem[] {
  const text = ifReadable(() => readFileSync(join(source.root, 'proc/self/mountinfo'), 'utf8'));
  if (text === undefined) {
    source.leftOut.add('mounts', 'no readable /proc/self/mountinfo');
    return [];
  }
  const visible = new Map<string, Mount>();
  for (const line of text.split('\n')) {
    if (line === '') continue;
    const mount = parseMountInfoLine(line);
    if (mount === undefined) {
      source.leftOut.add('mounts', 'line not understood');
      continue;
    }
    visible.delete(mount.path);
    visible.set(mount.path, mount);
  }
  const mounts = [...visible.values()];
  const items: DeltaItem[] = [];
  for (const mount of mounts) {
    const spec = declaredMount(mount, mounts);
    if (typeof spec === 'string') source.leftOut.add('mounts', spec);
    else if (hasSecret(`${spec.source} ${spec.options}`)) source.leftOut.add('mounts', 'secret in options');
    else items.push(declaredItem(source, mount.path, spec) ?? added(mount.path, spec.source, spec));
  }
  return sortedByKey([...items, ...activeSwaps(source)]);
}

/** Returns the declared swap areas that are in use. /proc/swaps has the devices behind links such as /dev/disk/by-label/swap. */
function activeSwaps({ delivered, root }: CaptureSource): readonly DeltaItem[] {
  const resolved = (path: string): string =>
    ifReadable(() => realpathSync(join(root, path))) ?? join(root, path);
  const lines = readText(join(root, 'proc/swaps'))?.split('\n').slice(1) ?? [];
  const active = new Set(lines.map((line) => resolved(unescapeOctal(line.split(/\s/u)[0] ?? ''))));
  return delivered.swaps.filter(({ value }) => active.has(resolved(deviceOf(value ?? ''))));
}

/**
 * Returns the declared item if a boot without an agent has mounted this. The kernel writes the same options in another
 * way, such as `size=10240k` for `size=10m`.
 */
function declaredItem({ delivered }: CaptureSource, path: string, present: MountSpec): DeltaItem | undefined {
  const item = delivered.find('mounts', path);
  if (item?.spec === undefined || !('fs_type' in item.spec)) return undefined;
  const { fs_type, options, read_only } = item.spec;
  // The kernel shows nfs4 for nfs, and the device for a label.
  const isSame =
    present.fs_type.startsWith(fs_type) &&
    present.read_only === (read_only || options.split(',').includes('ro')) &&
    (present.source === item.value || /^[A-Z]+=/u.test(item.value ?? ''));
  return isSame && !hasSecret(`${item.value ?? ''} ${options}`) ? item : undefined;
}

/**
 * Parses one line: `id parent major:minor root mount-point options [tags...] - type source super-options`.
 * The result has the mount's own options first, then the file system's other options. The mount is read-only
 * if either list has `ro`.
 */
export function parseMountInfoLine(line: string): Mount | undefined {
  const separator = line.indexOf(' - ');
  if (separator < 0) return undefined;
  const [, , device, directory, path, mountOptions] = line.slice(0, separator).split(' ');
  const [fsType, mountSource, superOptions = ''] = line.slice(separator + 3).split(' ');
  if (device === undefined || directory === undefined || path === undefined) return undefined;
  if (mountOptions === undefined || fsType === undefined || mountSource === undefined) return undefined;
  const own = mountOptions.split(',');
  const all = [...own, ...superOptions.split(',')];
  const readOnly = all.includes('ro');
  const optionText = (options: readonly string[]): string => {
    const others = options.filter((option) => option !== '' && option !== 'ro' && option !== 'rw');
    return [readOnly ? 'ro' : 'rw', ...new Set(others)].map(unescapeOctal).join(',');
  };
  return {
    device,
    directory: unescapeOctal(directory),
    path: unescapeOctal(path),
    ownOptions: optionText(own),
    spec: {
      fs_type: unescapeOctal(fsType),
      source: unescapeOctal(mountSource),
      options: optionText(all),
      read_only: readOnly,
    },
  };
}
