/** Compares each field of a declared interface with the running system. */
import { BlockList, isIPv6 } from 'node:net';
import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import type { networkOf, PARAMETERS } from '@pact-journal/boot-files/internal/translation';
import { asReason, differenceOf, unless, type Comparisons } from '../kind.ts';
import { normalAddress, type Device, type NetworkFacts } from './devices.ts';

export type DeclaredLink = ReturnType<typeof networkOf>['links'][number];

/** These fields only choose the device and the comparisons, or repeat what another interface declares. */
type Selectors =
  'name' | 'macAddress' | 'isOptional' | 'isConfigured' | 'ignored' | 'children' | 'parentMacAddress';

interface LinkFacts extends NetworkFacts {
  readonly device: Device;
  /** The declared name of an interface can be a label. */
  readonly deviceNamed: (name: string) => Device | undefined;
}

/** The names that `ip` prints, and its units per declared unit. */
const PRINTED: Readonly<Record<keyof typeof PARAMETERS, readonly [name: string, factor?: number]>> = {
  mode: ['mode'],
  'lacp-rate': ['ad_lacp_rate'],
  'mii-monitor-interval': ['miimon'],
  'up-delay': ['updelay'],
  'down-delay': ['downdelay'],
  'min-links': ['min_links'],
  'transmit-hash-policy': ['xmit_hash_policy'],
  'ad-select': ['ad_select'],
  'fail-over-mac-policy': ['fail_over_mac'],
  'primary-reselect-policy': ['primary_reselect'],
  stp: ['stp_state'],
  priority: ['priority'],
  'forward-delay': ['forward_delay', 100],
  'hello-time': ['hello_time', 100],
  'max-age': ['max_age', 100],
  'ageing-time': ['ageing_time', 100],
};

const detail = ({ linkinfo }: Device, name: string): string | number | undefined =>
  linkinfo?.info_data?.[name];

function hasParameter(device: Device, name: string, value: string): boolean {
  const [printed, factor] = PRINTED[name as keyof typeof PRINTED];
  const present = detail(device, printed);
  if (name === 'stp') return (present !== 0) === (value === 'yes');
  // In a spanning tree, the root bridge sets the timers.
  if (factor !== undefined)
    return Math.round(Number(present) / factor) === Number(value) || Number(detail(device, 'root_port')) > 0;
  // The kernel rounds a delay down to whole intervals of the monitor.
  if (name.endsWith('-delay'))
    return Math.abs(Number(value) - Number(present)) < Math.max(1, Number(detail(device, 'miimon')));
  return String(present) === value;
}

function isSameNetwork(declared: string, present: string): boolean {
  const [[a = '', length], [b = '', otherLength]] = [declared.split('/'), present.split('/')];
  if (length !== otherLength || isIPv6(a) !== isIPv6(b)) return false;
  const [network, family] = [new BlockList(), isIPv6(a) ? 'ipv6' : 'ipv4'] as const;
  network.addSubnet(a, Number(length), family);
  return network.check(b, family);
}

const hasRoute = (
  { to, via, metric }: DeclaredLink['routes'][number],
  { routes, device }: LinkFacts,
): boolean =>
  routes.some(
    (route) =>
      route.dev === device.ifname &&
      route.gateway === (via && normalAddress(via)) &&
      // For IPv6, the metric 0 selects the default.
      (metric === undefined || (metric === 0 && to.includes(':')) || metric === (route.metric ?? 0)) &&
      isSameNetwork(to, route.dst),
  );

/** Returns a comparison that names the first element that the interface lacks. */
const hasEach =
  <Element>(
    what: string,
    has: (element: Element, facts: LinkFacts) => boolean,
    text: (element: Element) => string = String,
  ) =>
  (elements: readonly Element[], facts: LinkFacts): string | undefined => {
    const missing = elements.find((element) => !has(element, facts));
    return missing === undefined ? undefined : `lacks the ${what} ${text(missing)}`;
  };

const hasLease =
  (isSix: boolean) =>
  (isOn: boolean, { device }: LinkFacts): string | undefined =>
    unless(
      !isOn ||
        device.addr_info?.some(({ local, scope }) => scope === 'global' && isIPv6(local) === isSix) === true,
      `has no IPv${isSix ? '6' : '4'} address from DHCP`,
    );

const domainOf = (text: string): string => text.toLowerCase().replace(/\.$/u, '');

const FIELDS: Comparisons<Omit<DeclaredLink, Selectors>, LinkFacts> = {
  addresses: hasEach('address', (declared, { device: { addr_info = [] } }) => {
    const [address = '', length] = declared.split('/');
    return addr_info.some(
      ({ local, prefixlen }) => local === normalAddress(address) && prefixlen === Number(length),
    );
  }),
  mtu: (mtu, { device }) => unless(mtu === undefined || mtu === device.mtu, 'has another MTU'),
  activation: (mode, { device }) =>
    unless(
      mode === 'manual' || device.flags.includes('UP') !== (mode === 'off'),
      mode === 'off' ? 'is up' : 'is down',
    ),
  // Every type that the image creates is declared as Ethernet.
  type: (type, { device }) =>
    unless(
      ['ethernet', device.link_type, device.linkinfo?.info_kind].includes(type),
      `is no ${type} interface`,
    ),
  dhcp4: hasLease(false),
  dhcp6: hasLease(true),
  master: (master, { device }) =>
    master && unless(device.master === master.name, `is no port of ${master.name}`),
  // A missing port is a difference of its own.
  ports: hasEach(
    'port',
    (port, { device, deviceNamed }) =>
      deviceNamed(port) === undefined || deviceNamed(port)?.master === device.ifname,
  ),
  primaryPort: (port, { device, deviceNamed }) =>
    port && unless(detail(device, 'primary') === deviceNamed(port)?.ifname, 'has another primary port'),
  parameters: hasEach(
    'parameter',
    ({ name, value }, { device }) => hasParameter(device, name, value),
    ({ name, value }) => `${name}=${value}`,
  ),
  parent(parent, { device, deviceNamed }) {
    if (parent === undefined) return undefined;
    // The kernel sets the highest bit of a partition key.
    const id =
      Number(detail(device, 'id') ?? detail(device, 'pkey') ?? detail(device, 'key') ?? parent.id) & 0x7fff;
    return unless(
      device.link === deviceNamed(parent.name)?.ifname && id === (parent.id & 0x7fff),
      'has another parent or ID',
    );
  },
  infinibandMode: (mode, { device }) =>
    mode && unless((detail(device, 'mode') ?? mode) === mode, `is not in the mode ${mode}`),
  gateways: hasEach('gateway', (via, facts) =>
    hasRoute({ to: isIPv6(via) ? '::/0' : '0.0.0.0/0', via, metric: undefined }, facts),
  ),
  routes: hasEach('route to', hasRoute, ({ to }) => to),
  dns: hasEach('name server', (server, { nameServers }) => nameServers.includes(normalAddress(server))),
  search: hasEach('search domain', (domain, { searchDomains }) =>
    searchDomains.map(domainOf).includes(domainOf(domain)),
  ),
};

function deviceOf(
  name: string,
  links: readonly DeclaredLink[],
  devices: readonly Device[],
): Device | undefined {
  const { macAddress, parent, parentMacAddress } = links.find((link) => link.name === name) ?? {};
  // A bond and a VLAN have the address of their hardware, too.
  if (macAddress !== undefined)
    return devices.find(
      ({ linkinfo, permaddr, address }) =>
        !/^(?:bond|bridge|vlan)$/u.test(linkinfo?.info_kind ?? '') &&
        (permaddr ?? linkinfo?.info_slave_data?.perm_hwaddr ?? address) === macAddress,
    );
  // NetworkManager names a partition after the real name of its parent.
  const real =
    parent &&
    parentMacAddress &&
    name.replace(parent.name, deviceOf(parent.name, links, devices)?.ifname ?? '');
  return devices.find(({ ifname }) => ifname === name || ifname === real);
}

/** `links`: all that the node declares. */
export function linkDifference(
  link: DeclaredLink,
  links: readonly DeclaredLink[],
  network: NetworkFacts,
): Reason | undefined {
  const deviceNamed = (name: string): Device | undefined => deviceOf(name, [link, ...links], network.devices);
  const device = deviceNamed(link.name);
  if (device === undefined)
    return asReason(
      unless(link.isOptional || link.activation !== undefined, 'the node has no such interface'),
    );
  const facts = { ...network, device, deviceNamed };
  return link.activation === undefined
    ? differenceOf(FIELDS, link, facts)
    : asReason(FIELDS.activation(link.activation, facts));
}
