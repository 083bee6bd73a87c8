/** Network interfaces of an image that does not run, from the configuration of systemd-networkd. */
import { join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { listFolder, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';
import { parseUnitFile, type UnitFile } from './unit-file.ts';

const FOLDER = 'etc/systemd/network';

export function imageInterfaces({ root, leftOut, delivered }: CaptureSource): readonly DeltaItem[] {
  // The first file for an interface wins, and the last item.
  const names = listFolder(join(root, FOLDER)).filter((name) => name.endsWith('.network'));
  const items: DeltaItem[] = [];
  for (const name of names.toSorted().reverse()) {
    const text = readText(join(root, FOLDER, name)) ?? '';
    const declared = delivered.itemIn(`/${FOLDER}/${name}`, text);
    if (declared !== undefined) {
      items.push(declared);
      continue;
    }
    const unit = parseUnitFile(text);
    const matched = unit.last('Match', 'Name');
    if (/^[\w.-]+$/u.test(matched)) items.push(added(matched, attributesOf(unit)));
    else leftOut.add('network', 'configuration for several interfaces');
  }
  return sortedByKey(items);
}

/** Returns `mtu=9000 ip=10.0.0.1/22 gateway=10.0.3.254`, as the value of a network item. */
function attributesOf(unit: UnitFile): string {
  const first = (key: string, isIpv6: boolean): string =>
    unit.all('Network', key).find((address) => address.includes(':') === isIpv6) ?? '';
  const dhcp = unit.last('Network', 'DHCP');
  const attributes = {
    mtu: unit.last('Link', 'MTUBytes'),
    ip: first('Address', false) || (/^(?:yes|true|ipv4)$/u.test(dhcp) ? 'dhcp' : ''),
    ip6: first('Address', true) || (dhcp === 'ipv6' ? 'dhcp' : ''),
    gateway: first('Gateway', false),
    gateway6: first('Gateway', true),
    dns: unit.all('Network', 'DNS').join(','),
  };
  return Object.entries(attributes)
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}
