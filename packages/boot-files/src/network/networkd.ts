/** Writes systemd.network(5) and systemd.netdev(5). */
import { textFile, type SystemFile } from '../system-file.ts';
import { section } from '../sections.ts';
import type { Interface } from './interface.ts';
import { hasAddresses, isCreated, isOnlyParent, type Link } from './links.ts';

const FOLDER = '/etc/systemd/network';

/** The first file that matches an interface wins, in the order of the names. */
export function networkFile(link: Link): SystemFile {
  const { name, macAddress, dhcp4, dhcp6, master, children, activation } = link;
  const childrenOf = (type: Interface['type']): readonly string[] =>
    children.filter((child) => child.type === type).map((child) => child.name);
  const carries = master === undefined && !hasAddresses(link);
  return textFile(`${FOLDER}/${isOnlyParent(link) ? 'zz' : '05'}-pact-${name}.network`, [
    // A bond and a VLAN have the present MAC address of their hardware, too.
    ...section('Match', macAddress === undefined ? { Name: name } : { PermanentMACAddress: macAddress }),
    ...section('Link', {
      MTUBytes: link.mtu ?? master?.mtu,
      ActivationPolicy: activation === 'off' ? 'always-down' : activation,
      RequiredForOnline: link.isOptional || activation !== undefined ? 'no' : carries ? 'carrier' : undefined,
    }),
    ...section('Network', {
      DHCP: dhcp4 && dhcp6 ? 'yes' : dhcp4 ? 'ipv4' : dhcp6 ? 'ipv6' : undefined,
      LinkLocalAddressing: hasAddresses(link) ? undefined : 'no',
      Address: link.addresses,
      Gateway: link.gateways,
      DNS: link.dns,
      Domains: link.search,
      [master?.type === 'bond' ? 'Bond' : 'Bridge']: master?.name,
      PrimarySlave: master?.primaryPort === name ? 'yes' : undefined,
      VLAN: childrenOf('vlan'),
      IPoIB: childrenOf('infiniband'),
    }),
    ...link.routes.flatMap(({ to, via, metric }) =>
      section('Route', { Destination: to, Gateway: via, Metric: metric }),
    ),
    ...section('IPoIB', { Mode: link.parent === undefined ? link.infinibandMode : undefined }),
  ]);
}

/** systemd 252 documents the section IPoIB of a network file, but ignores it. So udev sets the mode too. */
export function udevFiles({ name, macAddress, parent, infinibandMode }: Link): readonly SystemFile[] {
  if (infinibandMode === undefined || parent !== undefined) return [];
  // NAME is only set if udev renames the interface.
  const matches =
    macAddress === undefined ? [`KERNEL=="${name}"`, `NAME=="${name}"`] : [`ATTR{address}=="${macAddress}"`];
  const rules = matches.map(
    (match) => `ACTION=="add", SUBSYSTEM=="net", ${match}, ATTR{mode}="${infinibandMode}"`,
  );
  return [textFile(`/etc/udev/rules.d/90-pact-${name}.rules`, rules)];
}

/** Returns no file for hardware, and for an interface that the image creates. */
export function netdevFiles(link: Link): readonly SystemFile[] {
  if (!isCreated(link)) return [];
  const { name, type } = link;
  const head = section('NetDev', { Name: name, Kind: type === 'infiniband' ? 'ipoib' : type });
  return [textFile(`${FOLDER}/05-pact-${name}.netdev`, [...head, ...settingsOf(link)])];
}

function settingsOf({ type, parent, parameters, infinibandMode }: Link): readonly string[] {
  if (type === 'vlan') return section('VLAN', { Id: parent?.id });
  if (type === 'infiniband')
    return section('IPoIB', { PartitionKey: `0x${(parent?.id ?? 0).toString(16)}`, Mode: infinibandMode });
  const settings = parameters.map(({ networkd, value, unit = '' }) => [networkd, `${value}${unit}`] as const);
  return section(type === 'bond' ? 'Bond' : 'Bridge', Object.fromEntries(settings));
}
