/** The items of a manifest that are state of the running system: sysctls, interfaces, mounts and units. */
import { hash } from 'node:crypto';
import { basename } from 'node:path/posix';
import {
  ANY_VERSION,
  FstabLine,
  isIpv6,
  NOT_INSTALLED,
  pathOfSysctl,
  stateOf,
  unitOf,
} from '@pact-journal/journal-state/internal/items';
import { cachedSha256 } from '../delivered.ts';
import { REMOVED } from '../kinds/files.ts';
import { kernelFiles } from '../kinds/kernel.ts';
import { mountFiles } from '../kinds/mounts.ts';
import { linkFiles } from '../kinds/network.ts';
import { serviceFiles } from '../kinds/services.ts';
import type { Network } from '../network/links.ts';
import type { ItemsByKey, SystemFile } from '../system-file.ts';
import { generatedItem } from './file-items.ts';
import type { ManifestItem } from './item.ts';

export function sysctlItems(items: ItemsByKey): readonly ManifestItem[] {
  const omitted = new Set(kernelFiles(items).leftOut.map(({ key }) => key));
  return [...items].flatMap(([key, item]) => {
    const path = pathOfSysctl(key);
    if (omitted.has(key) || path.split('/').includes('..')) return [];
    const value = printedForm(path, (item.value ?? '').trim().split(/\s+/u).join(' '));
    return [{ type: 'sysctl', key: path, name: `kernel ${key}`, pattern: path, value }];
  });
}

/** Returns a value as the kernel prints it. It accepts this form too. */
function printedForm(path: string, value: string): string {
  if (/^0x[\da-f]{1,12}$/iu.test(value) && !path.startsWith('net/core/')) return String(Number(value));
  if (!path.endsWith('_reserved_ports') || !/^\d{1,5}(?:[-,]\d{1,5})*$/u.test(value)) return value;
  const ranges: [number, number][] = [];
  const given = value.split(',').map((range) => range.split('-').map(Number));
  for (const [first = 0, last = first] of given.sort(([a = 0], [b = 0]) => a - b)) {
    const before = ranges.at(-1);
    if (before !== undefined && first <= before[1] + 1) before[1] = Math.max(before[1], last);
    else ranges.push([first, last]);
  }
  return ranges.map((range) => [...new Set(range)].join('-')).join();
}

export function unitItems(items: ItemsByKey): readonly ManifestItem[] {
  return [...items].flatMap(([key, item]) => {
    if (serviceFiles(new Map([[key, item]])).files.length === 0) return [];
    const unit = unitOf(key);
    return [{ type: 'unit', key: unit, name: `services ${unit}`, unit, state: stateOf(item.value) }];
  });
}

export function packageItems(items: ItemsByKey): readonly ManifestItem[] {
  return Array.from(items, ([name, item]) => {
    // A value must not be taken for a removal.
    const version =
      item === REMOVED ? NOT_INSTALLED : item.value?.replaceAll(/^-|\p{Cc}/gu, '?') || ANY_VERSION;
    const key = name.replaceAll(/\p{Cc}/gu, '?');
    return { type: 'package', key, name: `packages ${key}`, packageName: key, version, role: undefined };
  });
}

export function interfaceItems({ links }: Network, items: ItemsByKey): readonly ManifestItem[] {
  return links.flatMap((link) => {
    const { name: key, macAddress, activation } = link;
    const name = `network ${key}`;
    const files = linkFiles(link, items);
    // `ip` prints IPv6 addresses in their shortest form, which the declaration need not have.
    const addresses = activation === undefined ? link.addresses.filter((each) => !isIpv6(each)) : [];
    const fields = {
      device: key,
      macAddress,
      mtu: activation === undefined ? link.mtu?.toString() : undefined,
      addresses,
      isOptional: link.isOptional || activation !== undefined,
      files: digestOf(files),
    };
    return [...files.map((file) => generatedItem(file, name)), { type: 'interface', key, name, ...fields }];
  });
}

export function mountItems(items: ItemsByKey): readonly ManifestItem[] {
  return [...items].flatMap(([key, item]) => {
    const { files } = mountFiles(new Map([[key, item]]));
    const [unit] = files;
    if (unit === undefined) return [];
    const mount = new FstabLine(key, item);
    const name = `mounts ${key}`;
    const where = mount.type === 'swap' ? mount.what : key;
    const units = files.filter(({ content }) => 'link' in content).map(({ path }) => basename(path));
    const fields = {
      where,
      printedWhere: where.replaceAll(
        /[ \t\\]/gu,
        (each) => `\\${each.charCodeAt(0).toString(8).padStart(3, '0')}`,
      ),
      unit: units.find((each) => each.endsWith('.automount') || each === basename(unit.path)),
      typePattern: printedType(mount.type),
      source:
        /^(?:nfs4?|tmpfs)$/u.test(mount.type) && /^[\w.:/-]+$/u.test(mount.what) ? mount.what : undefined,
      isReadOnly: mount.has('ro', 'rw') || ALWAYS_READ_ONLY.test(mount.type),
      files: digestOf(files),
    };
    return [
      ...files.map((file) => generatedItem(file, name)),
      { type: 'mount', key: where, name, ...fields },
    ];
  });
}

const ALWAYS_READ_ONLY = /^(?:squashfs|iso9660|erofs)$/u;

/** Returns a shell pattern for the type that the kernel shows. Many helpers mount another type than their own. */
function printedType(type: string): string {
  if (/^(?:nfs|ext)\d?$/u.test(type)) return `${type.slice(0, 3)}*`;
  return /^(?:tmpfs|hugetlbfs|xfs|btrfs|lustre|beegfs)$/u.test(type) ? type : '*';
}

function digestOf(files: readonly SystemFile[]): string {
  const described = files.map(
    ({ path, content }) => `${path}\0${content instanceof Uint8Array ? cachedSha256(content) : ''}`,
  );
  return hash('sha256', described.join('')).slice(0, 16);
}
