/** Writes the profiles of NetworkManager: see nm-settings-keyfile(5). */
import { isIpv6 } from '@pact-journal/journal-state/internal/items';
import { section, type SectionValues } from '../sections.ts';
import { textFile, type SystemFile } from '../system-file.ts';
import { defaultRoute } from './interface.ts';
import { hasAddresses, hasIpv4, isOnlyParent, type Link } from './links.ts';

/** NetworkManager needs no profile for a parent, and accepts none for a VLAN without one. */
export function profileFiles(link: Link): readonly SystemFile[] {
  const { name, type, master, parent } = link;
  const isHardware = link.ports.length === 0 && parent === undefined;
  if ((isOnlyParent(link) && isHardware) || (type === 'vlan' && parent === undefined)) return [];
  // NetworkManager names a partition after the real name of its parent.
  const isUnnamed =
    (type === 'infiniband' ? (link.parentMacAddress ?? link.macAddress) : link.macAddress) !== undefined;
  const lines = [
    ...section('connection', {
      id: `pact-${name}`,
      type,
      'interface-name': isUnnamed ? undefined : name,
      autoconnect: link.activation === undefined ? undefined : 'false',
      'autoconnect-priority': 100,
      'autoconnect-slaves': link.ports.length === 0 ? undefined : 1,
      master: master?.name,
      'slave-type': master?.type,
    }),
    ...linkSections(link),
    ...(master === undefined ? [...addressSection('ipv4', link), ...addressSection('ipv6', link)] : []),
  ];
  // NetworkManager ignores files that other users can read.
  return [textFile(`/etc/NetworkManager/system-connections/pact-${name}.nmconnection`, lines, 0o600)];
}

function linkSections(link: Link): readonly string[] {
  const { type, parent, parentMacAddress } = link;
  const hardware = { 'mac-address': link.macAddress ?? parentMacAddress, mtu: link.mtu ?? link.master?.mtu };
  const parentName = parentMacAddress === undefined ? parent?.name : undefined;
  if (type === 'infiniband') {
    const mode = link.infinibandMode ?? 'datagram';
    return section(type, { 'transport-mode': mode, ...hardware, 'p-key': parent?.id, parent: parentName });
  }
  const parameters = link.parameters.map(({ name, networkManager, value }) => {
    return [networkManager, name === 'stp' ? String(value === 'yes') : value] as const;
  });
  const own = {
    id: parent?.id,
    parent: parentName,
    ...Object.fromEntries(parameters),
    primary: link.primaryPort,
  };
  return [...section('ethernet', hardware), ...section(type, own)];
}

const numbered = (key: string, values: readonly string[]): SectionValues =>
  Object.fromEntries(values.map((value, at) => [`${key}${String(at + 1)}`, value]));

const listed = (values: readonly string[]): string | undefined =>
  values.length === 0 ? undefined : `${values.join(';')};`;

function addressSection(family: 'ipv4' | 'ipv6', link: Link): readonly string[] {
  const isSix = family === 'ipv6';
  if (!(isSix ? hasAddresses(link) : hasIpv4(link))) return section(family, { method: 'disabled' });
  const isOfFamily = (text: string): boolean => isIpv6(text) === isSix;
  const addresses = link.addresses.filter(isOfFamily);
  const gateways = link.gateways.filter(isOfFamily);
  // The setting `gateway` needs a static address.
  const gateway = addresses.length === 0 ? undefined : gateways[0];
  const routes = [
    ...gateways.filter((each) => each !== gateway).map(defaultRoute),
    ...link.routes.filter(({ to }) => isOfFamily(to)),
  ].map(({ to, via = isSix ? '::' : '0.0.0.0', metric }) =>
    [to, via, ...(metric === undefined ? [] : [metric])].join(),
  );
  return section(family, {
    method: addresses.length === 0 || (isSix ? link.dhcp6 : link.dhcp4) ? 'auto' : 'manual',
    ...numbered('address', addresses),
    gateway,
    ...numbered('route', routes),
    dns: listed(link.dns.filter(isOfFamily)),
    'dns-search': isSix === hasIpv4(link) ? undefined : listed(link.search),
  });
}
