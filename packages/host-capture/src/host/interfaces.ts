/** Network interfaces from /sys/class/net (sysfs-class-net in the kernel's ABI documentation). */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { problemOfInterface } from '@pact-journal/boot-files/internal/translation';
import type { DeltaItem } from '@pact-journal/journal-state';
import { listFolder, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';

/** The attributes in the value of an interface: `mtu=1500 operstate=up address=...`. */
const ATTRIBUTES = ['mtu', 'operstate', 'address'] as const;

/** Interfaces that container runtimes and hypervisors create for each container or virtual machine. */
const TEMPORARY = /^(?:veth|cali|lxc(?!br)|vnet\d|tap[0-9a-f]{8}-)/u;
export const COMES_AND_GOES = 'interfaces that come and go';

export function comesAndGoes(name: string): boolean {
  return TEMPORARY.test(name);
}

export function captureInterfaces(source: CaptureSource): readonly DeltaItem[] {
  const folder = join(source.root, 'sys/class/net');
  const items: DeltaItem[] = [];
  for (const name of listFolder(folder)) {
    const path = join(folder, name);
    // Skip files such as bonding_masters.
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) continue;
    if (comesAndGoes(name)) {
      source.leftOut.add('network', COMES_AND_GOES);
      continue;
    }
    const detail = ATTRIBUTES.flatMap((attribute) => {
      const value = readText(join(path, attribute))?.trim();
      return value === undefined || value === '' ? [] : [`${attribute}=${value}`];
    });
    items.push(declaredInterface(source, name, detail) ?? added(name, detail.join(' ')));
  }
  return sortedByKey(items);
}

/** Returns the declared item if a boot without an agent has configured the interface, and it still has this MTU and address. */
function declaredInterface(
  { delivered, identity }: CaptureSource,
  name: string,
  present: readonly string[],
): DeltaItem | undefined {
  const item = delivered.find('network', name);
  if (problemOfInterface(item?.value ?? '') !== undefined) return undefined;
  const isPresent = (attribute: string): boolean => {
    if (attribute.startsWith('mtu=')) return present.includes(attribute);
    const [, address] = /^ip6?=(?!dhcp$|none$)([^/]+)/u.exec(attribute) ?? [];
    return address === undefined || identity.mentions(address).own;
  };
  return item?.value?.split(/\s+/u).every(isPresent) === true ? item : undefined;
}
