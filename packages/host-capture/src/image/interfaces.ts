/** Network interfaces of an image that does not run, from the configuration of systemd-networkd. */
import { join } from 'node:path';
import { GENERATED_MARK } from '@pact-journal/boot-files';
import { problemOfInterface } from '@pact-journal/boot-files/internal/translation';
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
      items.push(added(declared.key, wellFormed(declared.value?.split(/\s+/u) ?? [], leftOut)));
      continue;
    }
    // The bond, bridge or VLAN that needs this interface declares it.
    if (text.startsWith(GENERATED_MARK) && !/^(?:Address|DHCP)=/mu.test(text)) continue;
    const unit = parseUnitFile(text);
    const matched = unit.last('Match', 'Name');
    if (/^[\w.-]+$/u.test(matched)) items.push(added(matched, wellFormed(attributesOf(unit), leftOut)));
    else leftOut.add('network', 'configuration for several interfaces');
  }
  return sortedByKey(items);
}

/** Joins the attributes that a commit accepts. */
function wellFormed(attributes: readonly string[], leftOut: CaptureSource['leftOut']): string {
  const kept: string[] = [];
  for (const attribute of attributes)
    if (problemOfInterface([...kept, attribute].join(' ')) === undefined) kept.push(attribute);
    else leftOut.add('network', 'settings that no attribute can hold');
  return kept.join(' ');
}

/** Returns `mtu=9000`, `ip=10.0.0.1/22` and so on. */
function attributesOf(unit: UnitFile): readonly string[] {
  const all = (key: string, isIpv6: boolean): readonly string[] =>
    unit.all('Network', key).filter((address) => address.includes(':') === isIpv6);
  const dhcp = unit.last('Network', 'DHCP');
  const addresses = (isIpv6: boolean, asks: RegExp): readonly string[] =>
    all('Address', isIpv6).length === 0 && asks.test(dhcp) ? ['dhcp'] : all('Address', isIpv6);
  const words = (key: string): readonly string[] =>
    unit.all('Network', key).flatMap((line) => line.split(/\s+/u));
  const attributes = {
    mtu: [
      unit.last('Link', 'MTUBytes').replace(/^(\d+)K$/u, (_, size: string) => String(Number(size) * 1024)),
    ],
    ip: addresses(false, /^(?:yes|true|ipv4)$/u),
    ip6: addresses(true, /^ipv6$/u),
    gateway: all('Gateway', false).slice(0, 1),
    gateway6: all('Gateway', true).slice(0, 1),
    dns: [words('DNS').join()],
    search: [
      words('Domains')
        .filter((domain) => !domain.startsWith('~'))
        .join(),
    ],
  };
  return Object.entries(attributes).flatMap(([name, values]) =>
    values.filter((value) => value !== '').map((value) => `${name}=${value}`),
  );
}
