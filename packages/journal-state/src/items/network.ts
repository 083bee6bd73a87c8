/** The attributes of an interface and their types. Site files, the command line and the boot files all use this table. */
import { isAttributes } from '../parse/interface.ts';
import { isAddress } from './addresses.ts';

export interface AttributeType {
  readonly isValid: (text: string) => boolean;
  /** Names the type, with an example. */
  readonly expected: string;
  /** The attribute can be given several times. */
  readonly repeats?: true;
}

/** The kernel allows 15 bytes without spaces and slashes. Some programs read other characters as a pattern. */
export const NAME = /^[\w.-]{1,15}$/u;

/** The key of an interface that is found by its MAC address. */
export const LABEL = /^[\w.-]{1,64}$/u;

/** In the order of their numbers in the kernel. */
export const BOND_MODES: readonly string[] = [
  'balance-rr',
  'active-backup',
  'balance-xor',
  'broadcast',
  '802.3ad',
  'balance-tlb',
  'balance-alb',
];
export const INFINIBAND_MODES: readonly string[] = ['datagram', 'connected'];
export const TYPES = ['ethernet', 'infiniband', 'bond', 'vlan', 'bridge'] as const;
const TYPES_OF_THE_IMAGE = /^(?:team|loopback|dummy|vxlan|macvlan|ipvlan|veth|tun|wifi)$/u;

export const isIpv6 = (text: string): boolean => text.includes(':');
export const listIn = (text = ''): readonly string[] => text.split(',').filter((part) => part !== '');

function isAddressWithLength(text: string): boolean {
  const [, address = '', length] = /^(.*)\/(\d{1,3})$/u.exec(text) ?? [];
  return isAddress(address) && Number(length) <= (isIpv6(address) ? 128 : 32);
}

const like = (pattern: RegExp, expected: string): AttributeType => ({
  isValid: (text) => pattern.test(text),
  expected,
});

const oneOf = (...words: readonly string[]): AttributeType => ({
  isValid: (text) => words.includes(text),
  expected: `one of ${words.join(', ')}`,
});

const between = (min: number, max: number, example: string): AttributeType => ({
  isValid: (text) => /^(?:0|[1-9]\d*)$/u.test(text) && Number(text) >= min && Number(text) <= max,
  expected: `${example}, from ${String(min)} to ${String(max)}`,
});

const listOf = (isValid: (text: string) => boolean, expected: string): AttributeType => ({
  isValid: (text) => listIn(text).every(isValid),
  expected,
});

const ownAddress = (example: string): AttributeType => ({
  isValid: (text) => text === 'dhcp' || text === 'none' || isAddressWithLength(text),
  expected: `an address such as "${example}", "dhcp" or "none"`,
  repeats: true,
});

const MILLISECONDS = between(0, 1_000_000, 'milliseconds such as 100');
const SWITCH = oneOf('yes', 'no');

export const ROUTE_FIELDS = {
  to: {
    isValid: (text) => text === 'default' || isAddress(text) || isAddressWithLength(text),
    expected: 'a network such as "10.9.0.0/16", or "default"',
  },
  via: { isValid: isAddress, expected: 'an address such as "10.0.0.254"' },
  metric: between(0, 2 ** 32 - 1, 'a number such as 100'),
} as const satisfies Record<string, AttributeType>;

function isRoute(text: string): boolean {
  const [to = '', via = '', metric, ...more] = text.split(',');
  const isReachable =
    via === '' ? to !== 'default' : isAddress(via) && (to === 'default' || isIpv6(to) === isIpv6(via));
  const hasMetric = metric === undefined || ROUTE_FIELDS.metric.isValid(metric);
  return ROUTE_FIELDS.to.isValid(to) && isReachable && hasMetric && more.length === 0;
}

export interface Parameter extends AttributeType {
  readonly of: 'bond' | 'bridge';
  /** The setting in systemd.netdev(5). */
  readonly networkd: string;
  readonly networkManager: string;
  /** Undefined unless the value is a number. */
  readonly unit?: 'ms' | 's' | '';
}

const parameterOf =
  (of: Parameter['of']) =>
  (type: AttributeType, networkd: string, networkManager: string, unit?: Parameter['unit']): Parameter => ({
    ...type,
    of,
    networkd,
    networkManager,
    ...(unit === undefined ? {} : { unit }),
  });
const [bond, bridge] = [parameterOf('bond'), parameterOf('bridge')];

/** The parameters of bonds and bridges, by their names in netplan. */
export const PARAMETERS = {
  mode: bond(
    {
      isValid: (text) =>
        BOND_MODES.includes(text) || INFINIBAND_MODES.includes(text) || /^[0-6]$/u.test(text),
      expected: `one of ${BOND_MODES.join(', ')} for a bond, or datagram or connected for InfiniBand`,
    },
    'Mode',
    'mode',
  ),
  'lacp-rate': bond(oneOf('slow', 'fast'), 'LACPTransmitRate', 'lacp_rate'),
  'mii-monitor-interval': bond(MILLISECONDS, 'MIIMonitorSec', 'miimon', 'ms'),
  'up-delay': bond(MILLISECONDS, 'UpDelaySec', 'updelay', 'ms'),
  'down-delay': bond(MILLISECONDS, 'DownDelaySec', 'downdelay', 'ms'),
  'min-links': bond(between(0, 255, 'a number such as 1'), 'MinLinks', 'min_links', ''),
  'transmit-hash-policy': bond(
    oneOf('layer2', 'layer2+3', 'layer3+4', 'encap2+3', 'encap3+4'),
    'TransmitHashPolicy',
    'xmit_hash_policy',
  ),
  'ad-select': bond(oneOf('stable', 'bandwidth', 'count'), 'AdSelect', 'ad_select'),
  'fail-over-mac-policy': bond(oneOf('none', 'active', 'follow'), 'FailOverMACPolicy', 'fail_over_mac'),
  'primary-reselect-policy': bond(
    oneOf('always', 'better', 'failure'),
    'PrimaryReselectPolicy',
    'primary_reselect',
  ),
  stp: bridge(SWITCH, 'STP', 'stp'),
  priority: bridge(between(0, 65_535, 'a number such as 32768'), 'Priority', 'priority', ''),
  'forward-delay': bridge(between(0, 30, 'seconds such as 15'), 'ForwardDelaySec', 'forward-delay', 's'),
  'hello-time': bridge(between(1, 10, 'seconds such as 2'), 'HelloTimeSec', 'hello-time', 's'),
  'max-age': bridge(between(6, 40, 'seconds such as 20'), 'MaxAgeSec', 'max-age', 's'),
  'ageing-time': bridge(between(0, 1_000_000, 'seconds such as 300'), 'AgeingTimeSec', 'ageing-time', 's'),
} as const satisfies Record<string, Parameter>;

const MAC_ADDRESS = 'a MAC address such as "02:00:00:00:00:01"';

export const ATTRIBUTES = {
  ip: ownAddress('10.0.0.1/24'),
  ip6: ownAddress('fd00::1/64'),
  gateway: ROUTE_FIELDS.via,
  gateway6: { isValid: isAddress, expected: 'an address such as "fd00::fe"' },
  route: {
    isValid: isRoute,
    expected:
      'a network, a gateway of the same family and perhaps a metric, such as "10.9.0.0/16,10.0.0.254,100"',
    repeats: true,
  },
  dns: listOf(isAddress, 'addresses such as "10.0.0.2,10.0.0.3"'),
  search: listOf((text) => /^\w[\w.-]*$/u.test(text), 'domains such as "cluster,example.org"'),
  mtu: like(/^[1-9]\d{1,5}$/u, 'a number of bytes such as 9000'),
  macaddress: like(/^[\da-f]{2}(?::[\da-f]{2}){5}(?:(?::[\da-f]{2}){14})?$/iu, MAC_ADDRESS),
  type: {
    isValid: (text) => TYPES.some((type) => type === text) || TYPES_OF_THE_IMAGE.test(text),
    expected: oneOf(...TYPES).expected,
  },
  interfaces: listOf((text) => LABEL.test(text), 'interfaces such as "eno1,eno2"'),
  'primary-port': like(LABEL, 'an interface such as "eno1"'),
  link: like(LABEL, 'an interface such as "eth0"'),
  id: between(0, 4094, 'a VLAN such as 902'),
  'infiniband-mode': oneOf(...INFINIBAND_MODES),
  'activation-mode': oneOf('off', 'manual'),
  optional: SWITCH,
  primary: SWITCH,
  inherit: SWITCH,
  // A capture reads these two from the running interface. They configure nothing.
  address: like(/^[\da-f]{2}(?::[\da-f]{2})+$/iu, MAC_ADDRESS),
  operstate: like(/^[\w-]+$/u, 'a word such as "up"'),
  ...PARAMETERS,
} as const satisfies Record<string, AttributeType>;

export type AttributeName = keyof typeof ATTRIBUTES;

export const isAttributeName = (name: string): name is AttributeName => Object.hasOwn(ATTRIBUTES, name);

/** Returns the names and values in a text such as `mtu=9000 ip=dhcp`. A word without `=` has an empty value. */
export function attributesIn(value: string): readonly (readonly [name: string, text: string])[] {
  return (value.match(/\S+/gu) ?? []).map((part) => {
    const at = part.indexOf('=');
    return at < 0 ? [part, ''] : [part.slice(0, at), part.slice(at + 1)];
  });
}

/** Returns why a text does not have the type of its attribute, or undefined. An empty text hides an inherited one. */
export function problemOfAttribute(name: AttributeName, text: string): string | undefined {
  const { isValid, expected } = ATTRIBUTES[name];
  return text === '' || isValid(text)
    ? undefined
    : `${name}: expected ${expected}, but found ${JSON.stringify(text)}`;
}

/** The names that other programs use. */
const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/^(?:gw|gateway4|router)$/iu, 'gateway=10.0.0.254'],
  [/^(?:netmask|mask|prefix|ipaddr|addr|addresses|ip4)$/iu, 'ip=10.0.0.1/24'],
  [/^(?:dhcp4?|bootproto)$/iu, 'ip=dhcp'],
  [/^(?:mac|hwaddr)$/iu, 'macaddress=02:00:00:00:00:01'],
  [/^(?:nameservers?|dns\d)$/iu, 'dns=10.0.0.2,10.0.0.3'],
  [/^routes$/iu, 'route=10.9.0.0/16,10.0.0.254'],
  [/^(?:slaves|ports|master)$/iu, 'interfaces=eno1,eno2 on the bond'],
  [/^miimon$/iu, 'mii-monitor-interval=100'],
];

function unknownAttribute(name: string): string {
  const example = SPELLINGS.find(([pattern]) => pattern.test(name))?.[1];
  const names = Object.keys(ATTRIBUTES).join(', ');
  return `unknown attribute "${name}": ${example === undefined ? `use ${names}` : `write ${example}`}`;
}

/** What a capture reads from a running interface. A tunnel can have any MTU and address. */
const CAPTURED = /^(?:mtu=\d+ )?operstate=\w+(?: address=\S+)?$/u;

/**
 * Returns the first wrong attribute with an example, or undefined. Wider scopes can add attributes, so none is required.
 * Free text such as `up` is valid.
 */
export function problemOfInterface(value: string): string | undefined {
  if (CAPTURED.test(value)) return undefined;
  const given = new Set<string>();
  for (const [name, text] of attributesIn(value)) {
    if (!isAttributeName(name)) {
      // An empty one removes what an earlier version has stored.
      if (text !== '' && isAttributes(value)) return unknownAttribute(name);
      continue;
    }
    if (given.has(name) && !('repeats' in ATTRIBUTES[name]))
      return `${name} is given twice: remove one of them`;
    given.add(name);
    const problem = problemOfAttribute(name, text);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

export const mistakeInInterface = (key: string, value: string): string | undefined =>
  /[\s/]/u.test(key) ? 'expected the name of an interface, such as eth0' : problemOfInterface(value);

/** Returns why no node gets an interface, whatever its other interfaces are. */
export function omissionOfInterface(key: string, value: string): string | undefined {
  if (!LABEL.test(key)) return 'not the name of an interface';
  return value.includes('=')
    ? undefined
    : 'it has no attributes: write for example "ip=10.0.0.1/24 mtu=9000"';
}

/** Names the words of an interface that configure nothing. The node gets its other attributes. */
export function ignoredInInterface(value: string): string | undefined {
  const words = value
    .split(/\s+/u)
    .filter(
      (word) =>
        word !== '' &&
        !word.endsWith('=') &&
        !(word.includes('=') && isAttributeName(word.split('=', 1).join())),
    );
  return words.length === 0
    ? undefined
    : `no effect: ${words.slice(0, 5).join(', ')}: write each attribute as NAME=VALUE, and lists with commas`;
}
