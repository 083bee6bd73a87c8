/** Reads the attributes of one interface. */
import {
  attributesIn,
  BOND_MODES,
  INFINIBAND_MODES,
  isAttributeName,
  isIpv6,
  LABEL,
  listIn,
  NAME,
  PARAMETERS,
  problemOfAttribute,
  TYPES,
  type AttributeName,
  type Parameter,
} from '@pact-journal/journal-state/internal/items';
import type { Item } from '../system-file.ts';

export type InterfaceType = (typeof TYPES)[number];

export interface IpRoute {
  /** `address/length` */
  readonly to: string;
  readonly via: string | undefined;
  readonly metric: number | undefined;
}

export interface Interface {
  /** Only a label if there is a `macAddress`. */
  readonly name: string;
  readonly macAddress: string | undefined;
  readonly type: InterfaceType;
  /** False if the attributes only describe an interface that the image configures. */
  readonly isConfigured: boolean;
  /** Asks for IPv4 addresses. */
  readonly dhcp4: boolean;
  readonly dhcp6: boolean;
  /** `address/length` */
  readonly addresses: readonly string[];
  readonly gateways: readonly string[];
  readonly routes: readonly IpRoute[];
  /** Addresses of name servers. */
  readonly dns: readonly string[];
  readonly search: readonly string[];
  readonly mtu: number | undefined;
  /** The ports of a bond or a bridge. */
  readonly ports: readonly string[];
  readonly primaryPort: string | undefined;
  /** Of a bond or a bridge, with the defaults on which the programs disagree. */
  readonly parameters: readonly (Parameter & { readonly name: string; readonly value: string })[];
  /** The interface that carries a VLAN or an InfiniBand partition, and the VLAN's ID or the partition key. */
  readonly parent: { readonly name: string; readonly id: number } | undefined;
  readonly infinibandMode: string | undefined;
  /** `off` or `manual`. Undefined if the interface comes up at boot. */
  readonly activation: string | undefined;
  /** The boot does not wait for the interface. */
  readonly isOptional: boolean;
  /** Attributes that have no effect on this interface. */
  readonly ignored: readonly string[];
}

/** Without one of these, the interface would get a wrong address or route. */
const ESSENTIAL = new Set(['ip', 'ip6', 'gateway', 'gateway6', 'dns', 'mtu']);

/** These are not meant for the boot files. */
const DESCRIPTIVE = new Set(['operstate', 'address', 'primary', 'inherit', '']);

const DATAGRAM_MTU_MAX = 4092;
const PARTITION = /^(.+)\.((?![08]000)[\da-f]{4})$/u;

/** Remembers which attributes were used. */
class Attributes {
  readonly #texts = new Map<string, string[]>();
  readonly #unused = new Set<string>();

  add(name: string, text: string | undefined): void {
    if (text !== undefined) this.#texts.set(name, [...(this.#texts.get(name) ?? []), text]);
    if (!DESCRIPTIVE.has(name)) this.#unused.add(name);
  }

  peek(name: AttributeName): string | undefined {
    return this.#texts.get(name)?.at(-1);
  }

  all(name: AttributeName): readonly string[] {
    const texts = this.#texts.get(name) ?? [];
    if (texts.length > 0) this.#unused.delete(name);
    return [...new Set(texts)];
  }

  one(name: AttributeName): string | undefined {
    return this.all(name).at(-1);
  }

  get unused(): readonly string[] {
    return [...this.#unused];
  }
}

/**
 * Parses the value of a network item, such as `mtu=9000 ip=10.0.0.1/22 gateway=10.0.3.254`. Returns a reason if no file
 * can be written for it. `isInfiniband` tells the type of other interfaces of the node.
 */
export function parseInterface(
  name: string,
  { value }: Pick<Item, 'value'>,
  isInfiniband: (name: string) => boolean = () => false,
): Interface | string {
  const given = new Attributes();
  for (const [attribute, text] of attributesIn(value ?? '')) {
    const isKnown = isAttributeName(attribute);
    if (isKnown && text === '') continue;
    const problem = isKnown ? problemOfAttribute(attribute, text) : undefined;
    if (problem !== undefined && ESSENTIAL.has(attribute)) return problem;
    given.add(attribute, isKnown && problem === undefined ? text : undefined);
  }
  const type = typeOf(name, given, isInfiniband);
  const parent = parentOf(name, type, given);
  const isHardware = type === 'ethernet' || (type === 'infiniband' && parent === undefined);
  const macAddress = isHardware ? given.one('macaddress')?.toLowerCase() : undefined;
  if (!(macAddress === undefined ? NAME : LABEL).test(name)) return 'not the name of an interface';
  const ports = type === 'bond' || type === 'bridge' ? [...new Set(listIn(given.one('interfaces')))] : [];
  const [ip, ip6] = [given.all('ip'), given.all('ip6')];
  const mtu = numberOf(given.one('mtu'));
  const activation = given.one('activation-mode');
  const parameters = ports.length > 0 ? parametersOf(type, given) : [];
  const hasPrimary = parameters.some(({ value: mode }) => /^(?:active-backup|balance-[at]lb)$/u.test(mode));
  const isCreated =
    ports.length > 0 || (parent !== undefined && (given.peek('type') ?? given.peek('link')) !== undefined);
  return {
    name,
    macAddress,
    type,
    isConfigured: ip.length + ip6.length > 0 || isCreated || activation !== undefined,
    dhcp4: ip.includes('dhcp'),
    dhcp6: ip6.includes('dhcp'),
    addresses: [...ip, ...ip6].filter((address) => address.includes('/')),
    gateways: [given.one('gateway'), given.one('gateway6')].filter((gateway) => gateway !== undefined),
    routes: given.all('route').map(routeOf),
    dns: listIn(given.one('dns')),
    search: listIn(given.one('search')),
    mtu,
    ports,
    primaryPort:
      hasPrimary && ports.includes(given.peek('primary-port') ?? '') ? given.one('primary-port') : undefined,
    parameters,
    parent,
    infinibandMode: type === 'infiniband' ? infinibandModeOf(given, mtu) : undefined,
    activation,
    isOptional: given.one('optional') === 'yes',
    ignored: given.unused,
  };
}

const numberOf = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Number(text);

/** Without `type`, the other attributes and the usual names decide. */
function typeOf(name: string, given: Attributes, isInfiniband: (name: string) => boolean): InterfaceType {
  const declared = TYPES.find((type) => type === given.peek('type'));
  if (declared !== undefined) {
    given.one('type');
    return declared;
  }
  if (given.peek('interfaces') !== undefined)
    return name.startsWith('br') || given.peek('stp') !== undefined ? 'bridge' : 'bond';
  if (given.peek('link') !== undefined) return 'vlan';
  const macAddress = given.peek('macaddress');
  if (macAddress !== undefined) return macAddress.split(':').length > 6 ? 'infiniband' : 'ethernet';
  const mode = given.peek('infiniband-mode') ?? given.peek('mode') ?? '';
  const [, parent] = PARTITION.exec(name) ?? [];
  if (
    name.startsWith('ib') ||
    INFINIBAND_MODES.includes(mode) ||
    (parent !== undefined && isInfiniband(parent))
  )
    return 'infiniband';
  if (/^vlan\d|\.\d+$/u.test(name)) return 'vlan';
  return /^bond\d/u.test(name) ? 'bond' : /^br\d/u.test(name) ? 'bridge' : 'ethernet';
}

function parentOf(name: string, type: InterfaceType, given: Attributes): Interface['parent'] {
  if (type === 'infiniband') {
    const [, parent, key = ''] = PARTITION.exec(name) ?? [];
    return parent === undefined ? undefined : { name: parent, id: Number.parseInt(key, 16) };
  }
  if (type !== 'vlan') return undefined;
  const [, namedLink, namedId] = /^(?:(.+)\.|vlan)(\d+)$/u.exec(name) ?? [];
  const [link, id] = [given.one('link') ?? namedLink, Number(given.one('id') ?? namedId)];
  return link !== undefined && link !== name && id <= 4094 ? { name: link, id } : undefined;
}

function routeOf(text: string): IpRoute {
  const [to = '', via = '', metric] = text.split(',');
  const host = to.includes('/') ? to : `${to}/${isIpv6(to) ? '128' : '32'}`;
  return {
    to: to === 'default' ? everywhere(via) : host,
    via: via === '' ? undefined : via,
    metric: numberOf(metric),
  };
}

const everywhere = (via: string): string => (isIpv6(via) ? '::/0' : '0.0.0.0/0');

export const defaultRoute = (via: string): IpRoute => ({ to: everywhere(via), via, metric: undefined });

/** Without a monitor, a bond does not notice that a port is down. */
const DEFAULTS: Readonly<Record<string, string>> = {
  mode: 'balance-rr',
  'mii-monitor-interval': '100',
  stp: 'no',
};

/** The kernel has some parameters only in some modes, and NetworkManager rejects them in the others. */
const MODES_WITH: Readonly<Partial<Record<AttributeName, readonly string[]>>> = {
  'lacp-rate': ['802.3ad'],
  'ad-select': ['802.3ad'],
  'min-links': ['802.3ad'],
};

function parametersOf(type: InterfaceType, given: Attributes): Interface['parameters'] {
  const written = given.peek('mode') ?? '';
  const mode = BOND_MODES.find((each, number) => written === each || written === String(number));
  return Object.entries(PARAMETERS).flatMap(([name, parameter]) => {
    if (!isAttributeName(name) || parameter.of !== type || MODES_WITH[name]?.includes(mode ?? '') === false)
      return [];
    const declared = name === 'mode' && mode === undefined ? undefined : given.one(name);
    const value = (name === 'mode' ? mode : declared) ?? DEFAULTS[name];
    return value === undefined ? [] : [{ ...parameter, name, value }];
  });
}

function infinibandModeOf(given: Attributes, mtu = 0): string | undefined {
  const mode = INFINIBAND_MODES.includes(given.peek('mode') ?? '') ? given.one('mode') : undefined;
  return given.one('infiniband-mode') ?? mode ?? (needsConnectedMode(mtu) ? 'connected' : undefined);
}

export const needsConnectedMode = (mtu = 0): boolean => mtu > DATAGRAM_MTU_MAX;
