/** Turns the table of an interface into its attributes. Fields have the names of netplan or of the attributes. */
import {
  ATTRIBUTES,
  PARAMETERS,
  ROUTE_FIELDS,
  type AttributeName,
  type AttributeType,
} from '@pact-journal/boot-files/internal/translation';
import { SiteConfigError } from '../../errors.ts';
import {
  boolean,
  commaList,
  isList,
  isTable,
  matching,
  parseFields,
  refuse,
  type Table,
  type ValueParser,
} from './values.ts';

type Attribute = readonly [name: AttributeName, text: string];
type Field = ValueParser<readonly Attribute[]>;
type Fields = Readonly<Record<string, Field>>;

/** An empty field hides the inherited one. */
const isEmpty = (value: unknown): boolean => value === '' || (isList(value) && value.length === 0);

const listOf = (value: unknown): readonly unknown[] => (isList(value) ? value : [value]);

/** A range such as `10.0.1.[1-64]/22` is checked by its first address here, and in full when the nodes are known. */
export const textOf = ({ isValid, expected }: AttributeType): ValueParser<string> =>
  matching((text) => /^\S+$/u.test(text) && isValid(text.replaceAll(/\[(\w+)[^\]]*\]/gu, '$1')), expected);

const LISTS = new Set<AttributeName>(['dns', 'search', 'interfaces']);
const SWITCHES = new Set<AttributeName>(['inherit', 'primary', 'optional', 'stp']);
const WORDS = new Set<AttributeName>(['type', 'operstate', 'mode', 'infiniband-mode']);

function attribute(name: AttributeName): Field {
  const type: AttributeType = ATTRIBUTES[name];
  const parse = textOf(type);
  return (value, where) => {
    if (isEmpty(value)) return [[name, '']];
    if (type.repeats === true) return listOf(value).map((each) => [name, parse(each, where)]);
    if (SWITCHES.has(name)) return [[name, boolean(value, where) ? 'yes' : 'no']];
    if (LISTS.has(name)) return [[name, commaList(parse)(value, where)]];
    return [[name, parse(WORDS.has(name) && typeof value === 'string' ? value.toLowerCase() : value, where)]];
  };
}

function nested(fields: Fields, example: string): Field {
  return (value, where) => {
    if (isEmpty(value)) return Object.values(fields).flatMap((field) => field('', where));
    if (!isTable(value) || Object.keys(value).length === 0)
      return refuse(value, where, `a table such as ${example}`);
    return Object.values(parseFields(fields, value, where)).flatMap((attributes) => attributes ?? []);
  };
}

const addresses: Field = (value, where) =>
  isEmpty(value)
    ? [...attribute('ip')('', where), ...attribute('ip6')('', where)]
    : attribute('ip')(value, where).map(([, text]) => [text.includes(':') ? 'ip6' : 'ip', text]);

const dhcp =
  (name: 'ip' | 'ip6'): Field =>
  (value, where) => [[name, isEmpty(value) ? '' : boolean(value, where) ? 'dhcp' : 'none']];

const ROUTE = {
  to: textOf(ROUTE_FIELDS.to),
  via: textOf(ROUTE_FIELDS.via),
  metric: textOf(ROUTE_FIELDS.metric),
};

const routes: Field = (value, where) => {
  const texts = listOf(isEmpty(value) ? [] : value).map((route) => {
    if (!isTable(route))
      return refuse(route, where, 'tables such as { to = "10.9.0.0/16", via = "10.0.0.254" }');
    const {
      to = ROUTE.to(undefined, `${where}: to`),
      via = '',
      metric = '',
    } = parseFields(ROUTE, route, where);
    return [to, via, metric].join().replace(/,+$/u, '');
  });
  return attribute('route')(texts, where);
};

const attributesOf = (types: Readonly<Partial<Record<AttributeName, AttributeType>>>): Fields =>
  Object.fromEntries((Object.keys(types) as AttributeName[]).map((name) => [name, attribute(name)]));

export const INTERFACE_FIELDS: Fields = {
  addresses,
  dhcp4: dhcp('ip'),
  dhcp6: dhcp('ip6'),
  gateway4: attribute('gateway'),
  routes,
  nameservers: nested(
    { addresses: attribute('dns'), search: attribute('search') },
    '{ addresses = ["10.0.0.2"] }',
  ),
  match: nested({ macaddress: attribute('macaddress') }, '{ macaddress = "02:00:00:00:00:01" }'),
  parameters: nested(
    { ...attributesOf(PARAMETERS), primary: attribute('primary-port') },
    '{ mode = "802.3ad" }',
  ),
  ...attributesOf(ATTRIBUTES),
  // In netplan, this field changes the MAC address.
  macaddress: (_, where) => {
    throw new SiteConfigError(
      'invalidInput',
      `${where}: the MAC address cannot be changed: to find the interface by it, write match.macaddress`,
    );
  },
};

/** Returns the value of the interface. `advice` ends the message about an unknown field. */
export function interfaceOf(table: Table, where: string, advice: string): string {
  const all = Object.values(parseFields(INTERFACE_FIELDS, table, where, advice)).flatMap(
    (each) => each ?? [],
  );
  // `dhcp4 = false` and an empty list add nothing to the addresses of another field.
  const isNothing = ([name, text]: Attribute): boolean =>
    /^ip6?$/u.test(name) && (text === '' || text === 'none');
  const kept = all.filter(
    (each) => !isNothing(each) || all.every((other) => other[0] !== each[0] || isNothing(other)),
  );
  return [...new Set(kept.map(([name, text]) => `${name}=${text}`))].join(' ');
}
