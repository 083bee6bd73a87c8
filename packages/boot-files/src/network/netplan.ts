/** Writes version 2 of cloud-init's network configuration, which is a part of netplan's format. */
import { isIpv6 } from '@pact-journal/journal-state/internal/items';
import { defaultRoute } from './interface.ts';
import { isCreated, type Link } from './links.ts';

/** Returns a value for `JSON.stringify`, which omits the undefined fields. */
export function networkConfig(links: readonly Link[]): unknown {
  const tables = ['ethernets', 'bonds', 'bridges', 'vlans'].map((table) => {
    const entries = links
      .filter((link) => tableOf(link) === table)
      .map((link) => [link.name, entryOf(link)] as const);
    return [table, entries.length === 0 ? undefined : Object.fromEntries(entries)] as const;
  });
  return { version: 2, ...Object.fromEntries(tables) };
}

/** The format cannot create an InfiniBand partition. The files in the archive do that. */
const tableOf = (link: Link): string =>
  isCreated(link) && link.type !== 'infiniband' ? `${link.type}s` : 'ethernets';

const some = <Value>(values: readonly Value[]): readonly Value[] | undefined =>
  values.length === 0 ? undefined : values;

function entryOf(link: Link): unknown {
  const { macAddress, ports, parent } = link;
  const parameters = link.parameters.map(
    ({ name, value, unit }) =>
      [name, name === 'stp' ? value === 'yes' : unit === undefined ? value : Number(value)] as const,
  );
  return {
    match: macAddress === undefined ? undefined : { macaddress: macAddress },
    interfaces: some(ports),
    parameters:
      ports.length === 0 ? undefined : { ...Object.fromEntries(parameters), primary: link.primaryPort },
    ...(link.type === 'vlan' ? { id: parent?.id, link: parent?.name } : {}),
    // Only netplan knows `activation-mode`. Other renderers would bring the addresses up.
    ...(link.activation === undefined ? addressesOf(link) : { 'activation-mode': link.activation }),
    mtu: link.mtu ?? link.master?.mtu,
    'infiniband-mode': link.infinibandMode,
    optional: link.isOptional || undefined,
  };
}

function addressesOf({ dhcp4, dhcp6, addresses, gateways, routes, dns, search }: Link): object {
  const all = [...gateways.map(defaultRoute), ...routes];
  return {
    dhcp4: dhcp4 || undefined,
    dhcp6: dhcp6 || undefined,
    addresses: some(addresses),
    // cloud-init fails on a route without `via`, and on search domains without a server.
    routes: some(
      all.map((route) =>
        route.via === undefined
          ? { ...route, via: isIpv6(route.to) ? '::' : '0.0.0.0', scope: 'link' }
          : route,
      ),
    ),
    nameservers: dns.length === 0 ? undefined : { addresses: dns, search: some(search) },
  };
}
