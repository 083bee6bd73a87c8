/** Connects the interfaces of a node: ports to their bonds and bridges, VLANs and partitions to their parents. */
import { isIpv6 } from '@pact-journal/journal-state/internal/items';
import type { ItemsByKey, OmittedItem } from '../system-file.ts';
import { needsConnectedMode, parseInterface, type Interface } from './interface.ts';

/** An interface that gets files. It need not be declared itself. */
export interface Link extends Interface {
  /** The bond or bridge that has it as a port. */
  readonly master: Interface | undefined;
  /** Its VLANs and partitions. */
  readonly children: readonly Interface[];
  /** The MAC address of its parent, if the parent's name is only a label. */
  readonly parentMacAddress: string | undefined;
}

export interface Network {
  readonly links: readonly Link[];
  readonly leftOut: readonly OmittedItem[];
}

export const hasAddresses = ({ dhcp4, dhcp6, addresses }: Interface): boolean =>
  dhcp4 || dhcp6 || addresses.length > 0;

export const hasIpv4 = ({ dhcp4, addresses }: Interface): boolean => dhcp4 || !addresses.every(isIpv6);

/** Returns true if the files create the interface. */
export const isCreated = ({ ports, parent }: Interface): boolean => ports.length > 0 || parent !== undefined;

/** Returns true if the interface has files only to carry its children. The image's own configuration of it must win. */
export const isOnlyParent = ({ isConfigured, master }: Link): boolean =>
  !isConfigured && master === undefined;

type Omit = (key: string, reason: string) => void;

export function networkOf(items: ItemsByKey): Network {
  const leftOut: OmittedItem[] = [];
  const omit: Omit = (key, reason) => leftOut.push({ kind: 'network', key, reason });
  const read = (name: string): Interface | string =>
    parseInterface(name, items.get(name) ?? { value: '' }, (parent) => {
      const other = read(parent);
      return typeof other !== 'string' && other.type === 'infiniband';
    });
  // The loop also visits the ports and parents that it adds.
  const wanted = new Map<string, Interface>();
  const declared = new Map(Array.from(items.keys(), (name) => [name, read(name)]));
  for (const [name, each] of declared)
    if (typeof each !== 'string' && each.isConfigured) wanted.set(name, each);
  const masters = new Map<string, Interface>();
  for (const each of wanted.values())
    for (const name of [...each.ports, ...(each.parent === undefined ? [] : [each.parent.name])]) {
      const other = declared.get(name) ?? read(name);
      const isPort = each.ports.includes(name);
      const master = name === each.name ? each : masters.get(name);
      if (typeof other === 'string') omit(each.name, `it needs ${name}: ${other}`);
      else if (isPort && master !== undefined)
        omit(each.name, `${name} cannot be its port: it belongs to ${master.name}`);
      else {
        wanted.set(name, other);
        if (isPort) masters.set(name, each);
      }
    }
  const all = [...wanted.values()];
  const links = all.map((each): Link => {
    const master = masters.get(each.name);
    return {
      ...withReachable(each, master, omit),
      ports: each.ports.filter((port) => masters.get(port) === each),
      master,
      children: all.filter(({ parent }) => parent?.name === each.name),
      parentMacAddress: wanted.get(each.parent?.name ?? '')?.macAddress,
    };
  });
  for (const link of links) explain(link, omit);
  for (const [name, each] of declared)
    if (typeof each === 'string') omit(name, each);
    else if (!wanted.has(name)) omit(name, 'no ip: the image configures the interface');
  return { links, leftOut };
}

/** Removes the routes and name servers that the interface cannot reach. NetworkManager would reject the whole profile. */
function withReachable(of: Interface, master: Interface | undefined, omit: Omit): Interface {
  if (master !== undefined && hasAddresses(of))
    omit(of.name, `a port has no addresses: declare them on ${master.name}`);
  const own = master === undefined ? of : { ...of, dhcp4: false, dhcp6: false, addresses: [] };
  if (!hasAddresses(own)) {
    if (
      master === undefined &&
      of.activation === undefined &&
      of.gateways.length + of.routes.length + of.dns.length > 0
    )
      omit(of.name, 'no ip: it gets no gateway, routes and name servers');
    return { ...own, gateways: [], routes: [], dns: [], search: [] };
  }
  if (hasIpv4(own)) return own;
  const lost = [...of.gateways, ...of.routes.map(({ to }) => to), ...of.dns].filter((each) => !isIpv6(each));
  if (lost.length > 0) omit(of.name, `no IPv4 address: it cannot reach ${lost.join(', ')}`);
  return {
    ...own,
    gateways: of.gateways.filter(isIpv6),
    routes: of.routes.filter(({ to }) => isIpv6(to)),
    dns: of.dns.filter(isIpv6),
  };
}

function explain(link: Link, omit: Omit): void {
  const { name, type, ignored } = link;
  if (isOnlyParent(link)) {
    for (const child of link.children)
      omit(
        child.name,
        `systemd-networkd does not create it if the image configures ${name}: declare the ip of ${name}, or ip=none`,
      );
    return;
  }
  if (type === 'vlan' && !isCreated(link))
    omit(name, 'the image must create it: or declare link=eth0 id=902');
  if ((type === 'bond' || type === 'bridge') && !isCreated(link))
    omit(name, 'the image must give it ports: or declare interfaces=eno1,eno2');
  if (type === 'ethernet' && /^team\d/u.test(name))
    omit(name, 'the image must create it, and NetworkManager does not configure it');
  if (link.infinibandMode === 'datagram' && needsConnectedMode(link.mtu))
    omit(name, 'its mtu needs infiniband-mode=connected');
  if (ignored.length > 0) omit(name, `no effect on this interface: ${ignored.join(', ')}`);
}
