/** Reads the nodes, groups and networks of xCAT. */
import { BlockList, isIPv6 } from 'node:net';
import type { ValueParser } from '../input/fields/values.ts';
import type { InputText } from '../input/input.ts';
import {
  address,
  hardwareAddress,
  interfaceSettings,
  listIn,
  mtu,
  prefixLength,
  word,
  type Attribute,
} from './interfaces.ts';
import {
  Omissions,
  settingsOf,
  type ImportedItem,
  type Settings,
  type Source,
  type SourceNode,
} from './source.ts';
import { argumentsIn, isSecret, kernelSettings, SECRETS } from './variables.ts';
import { parseStanzas, type Stanza } from './xcat-stanzas.ts';

const OTHERS = 'attributes that only xCAT uses';
const COMPUTED = 'values that xCAT computes; "lsdef -z" prints them for each node';
const NO_NETWORK = 'addresses without a network; add the output of "lsdef -z -t network" to the file';

/** Every node is in this group. */
const ALL = 'all';

const NODE_ATTRIBUTE =
  'groups|ip|mac|installnic|primarynic|addkcmdline|nic(?:ips|types|networks|devices|extraparams)\\..+';

/** The attributes that the import reads, by the type of the object. */
const READ = new Map([
  ['node', new RegExp(`^(?:${NODE_ATTRIBUTE})$`, 'u')],
  ['group', new RegExp(`^(?:${NODE_ATTRIBUTE}|members|memberlist)$`, 'u')],
  ['network', /^(?:net|mask|gateway|nameservers|domain|mtu)$/u],
]);

type Attributes = Stanza['attributes'];

interface Network {
  readonly name: string;
  readonly length: string;
  readonly contains: (ip: string) => boolean;
  readonly attributes: Attributes;
}

const familyOf = (ip: string): 'ipv4' | 'ipv6' => (isIPv6(ip) ? 'ipv6' : 'ipv4');

export function readXcat(input: InputText, omitted: Omissions): Source {
  const stanzas = parseStanzas(input).map((stanza) => usablePart(stanza, omitted));
  const ofType = (type: string): readonly Stanza[] => stanzas.filter((stanza) => stanza.type === type);
  const networks = ofType('network').flatMap((stanza) => networkOf(stanza, omitted));
  const groups = new Map(ofType('group').map(({ name, attributes }) => [name, attributes]));
  const listedIn = new Map<string, string[]>();
  for (const [group, attributes] of groups)
    for (const node of listIn(attributes.get('members') ?? attributes.get('memberlist')))
      listedIn.set(node, [...(listedIn.get(node) ?? []), group]);
  const nodes = ofType('node').map(({ name, attributes }): SourceNode => {
    // The first group of a node wins.
    const names = [...new Set([...listIn(attributes.get('groups')), ...(listedIn.get(name) ?? [])])];
    listedIn.delete(name);
    const whole = new Map([
      ...names.toReversed().flatMap((group) => [...(groups.get(group) ?? [])]),
      ...attributes,
    ]);
    const kernel = kernelOf(whole, omitted);
    const specific = names.find((group) => group !== ALL) ?? names[0];
    return {
      name,
      groups: names,
      candidates: specific === undefined ? [] : [specific],
      shared: settingsOf(kernel),
      settings: settingsOf([...kernel, ...interfacesOf(name, whole, networks, omitted)]),
    };
  });
  for (const name of listedIn.keys()) omitted.add('members of groups that have no stanza', name);
  const used = new Set([...nodes.flatMap((node) => node.groups.toReversed()), ...groups.keys()]);
  used.delete(ALL);
  const declaredBy = (group: string): Settings =>
    settingsOf(kernelOf(groups.get(group) ?? new Map(), new Omissions()));
  return { nodes, groups: new Map(Array.from(used, (group) => [group, declaredBy(group)])) };
}

/** Lists the other attributes. A regular expression such as `|n(\d+)|10.0.0.($1)|` begins with a bar or a slash. */
function usablePart({ name, type, attributes }: Stanza, omitted: Omissions): Stanza {
  const read = READ.get(type);
  if (read === undefined) omitted.add('objects that only xCAT uses', `${type} ${name}`);
  const usable = [...attributes].filter(([attribute, value]) => {
    if (read === undefined) return false;
    if (!read.test(attribute))
      omitted.add(isSecret(attribute, value) || attribute.endsWith('username') ? SECRETS : OTHERS, attribute);
    else if (/^(?:\|.*\||\/.*\/)$|<\w+>/u.test(value)) omitted.add(COMPUTED, `${name}.${attribute}`);
    else return true;
    return false;
  });
  return { name, type, attributes: new Map(usable) };
}

const kernelOf = (attributes: Attributes, omitted: Omissions): readonly ImportedItem[] =>
  kernelSettings(
    argumentsIn(attributes.get('addkcmdline') ?? '').map((each) => each.replace(/^R::/u, '')),
    omitted,
  );

function networkOf({ name, attributes }: Stanza, omitted: Omissions): readonly Network[] {
  const [net, mask = attributes.get('mask')] = attributes.get('net')?.split('/') ?? [];
  if (net === undefined || mask === undefined) {
    omitted.add('networks without net and mask', name);
    return [];
  }
  const [length, block] = [prefixLength(mask, `${name}: mask`), new BlockList()];
  block.addSubnet(
    address(net, `${name}: net`),
    Math.min(Number(length), isIPv6(net) ? 128 : 32),
    familyOf(net),
  );
  return [{ name, length, attributes, contains: (ip) => block.check(ip, familyOf(ip)) }];
}

function interfacesOf(
  node: string,
  attributes: Attributes,
  networks: readonly Network[],
  omitted: Omissions,
): readonly ImportedItem[] {
  const read = (attribute: string, parse: ValueParser<string>): readonly string[] =>
    attributes
      .get(attribute)
      ?.split('|')
      .map((value) => parse(value.replace(/!.*/u, ''), `${node}: ${attribute}`)) ?? [];
  /** Only the interface that the node boots from gets a default route. */
  const addressesOf = (
    attribute: string,
    named: readonly string[],
    isPrimary: boolean,
  ): readonly Attribute[] =>
    read(attribute, address).flatMap((ip, at): readonly Attribute[] => {
      const network =
        networks.find(({ name }) => name === named[at]) ?? networks.find(({ contains }) => contains(ip));
      if (network === undefined) omitted.add(NO_NETWORK, `${node}.${attribute}`);
      return network === undefined ? [] : inNetwork(ip, network, isPrimary, omitted);
    });
  const nics = new Set(
    [...attributes.keys()].flatMap((attribute) => /^nic\w+\.(.+)/u.exec(attribute)?.[1] ?? []),
  );
  const others = Array.from(nics, (nic): readonly [string, readonly Attribute[]] => {
    const type = read(`nictypes.${nic}`, word)[0]?.toLowerCase();
    const devices = read(`nicdevices.${nic}`, word).join();
    const extra = argumentsIn(attributes.get(`nicextraparams.${nic}`) ?? '').flatMap(
      (parameter): readonly Attribute[] => {
        const [name = '', value] = parameter.split('=');
        if (name === 'MTU') return [['mtu', mtu(value, `${node}: nicextraparams.${nic}: MTU`)]];
        if (name === 'CONNECTED_MODE')
          return [['infiniband-mode', value === 'yes' ? 'connected' : 'datagram']];
        omitted.add(OTHERS, `nicextraparams.${nic}.${name}`);
        return [];
      },
    );
    const id = type === 'vlan' ? /(?:\.|vlan?)(\d+)$/u.exec(nic)?.[1] : undefined;
    const addresses = addressesOf(`nicips.${nic}`, read(`nicnetworks.${nic}`, word), false);
    return [
      nic,
      [
        ['type', type],
        ...extra,
        ...addresses,
        [type === 'vlan' ? 'link' : 'interfaces', devices],
        ['id', id],
      ],
    ];
  });
  // These attributes have the name of an interface, a MAC address, or the word `mac`.
  const [nic = 'mac'] = [...read('installnic', word), ...read('primarynic', word)];
  const [mac, ...more] = nic.includes(':')
    ? [hardwareAddress(nic, `${node}: installnic`)]
    : read('mac', hardwareAddress);
  if (more.length > 0) omitted.add('MAC addresses after the first one', `${node}.mac`);
  const isNamed = nic !== 'mac' && !nic.includes(':');
  const own = addressesOf('ip', [], true);
  if (!isNamed && mac === undefined && own.length > 0)
    omitted.add('a way to find the interface, without mac and installnic', node);
  const primary =
    own.length > 0 && [...nics].some((each) => attributes.has(`nicips.${each}`)) ? 'yes' : undefined;
  return interfaceSettings(
    [
      [isNamed ? nic : 'boot', [[isNamed ? 'address' : 'macaddress', mac], ...own, ['primary', primary]]],
      ...others,
    ],
    omitted,
  );
}

function inNetwork(
  ip: string,
  { name, length, attributes }: Network,
  isPrimary: boolean,
  omitted: Omissions,
): readonly Attribute[] {
  const suffix = isIPv6(ip) ? '6' : '';
  const all = (attribute: string, parse: ValueParser<string>): string =>
    listIn(attributes.get(attribute))
      .map((value) => parse(value, `${name}: ${attribute}`))
      .join();
  const own: readonly Attribute[] = [
    [`ip${suffix}`, `${ip}/${length}`],
    ['mtu', all('mtu', mtu)],
  ];
  if (isPrimary)
    return [
      ...own,
      [`gateway${suffix}`, all('gateway', address)],
      ['dns', all('nameservers', address)],
      ['search', all('domain', word)],
    ];
  for (const attribute of ['gateway', 'nameservers', 'domain'].filter((each) => attributes.has(each)))
    omitted.add('settings of networks that the nodes do not boot from', `${name}.${attribute}`);
  return own;
}
