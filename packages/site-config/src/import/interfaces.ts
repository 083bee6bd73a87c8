/** Writes the interfaces of other systems as attributes. */
import { isIP, isIPv4 } from 'node:net';
import { ATTRIBUTES } from '@pact-journal/boot-files/internal/translation';
import { textOf } from '../input/fields/interface.ts';
import { matching, refuse, text, type ValueParser } from '../input/fields/values.ts';
import type { ImportedItem, Omissions } from './source.ts';
import { settingOf } from './variables.ts';

/** An attribute without a value is left out. */
export type Attribute = readonly [name: string, value: string | undefined];

const REPEATABLE = new Set(['ip', 'ip6', 'route']);

/** Returns one item per name. Definitions with the same name add up, and the first value of a single attribute wins. */
export function interfaceSettings(
  definitions: readonly (readonly [name: string, attributes: readonly Attribute[]])[],
  omitted: Omissions,
): readonly ImportedItem[] {
  const interfaces = new Map<string, string[]>();
  for (const [name, attributes] of definitions)
    for (const [attribute, value = ''] of attributes) {
      const parts = interfaces.get(name) ?? [];
      if (value === '' || parts.includes(`${attribute}=${value}`)) continue;
      if (REPEATABLE.has(attribute) || !parts.some((part) => part.startsWith(`${attribute}=`)))
        interfaces.set(name, [...parts, `${attribute}=${value}`]);
      else omitted.add('second values for the same interface', `${name}.${attribute}`);
    }
  const all = [...interfaces.values()].flat();
  const ports = new Set(all.flatMap((part) => /^interfaces=(.*)/u.exec(part)?.[1]?.split(',') ?? []));
  return definitions.flatMap(([name], at) => {
    if (definitions.findIndex(([other]) => other === name) < at) return [];
    const parts = interfaces.get(name) ?? [];
    // Otherwise the image decides, and the parent of a VLAN could stay down.
    const isDecided = all.includes(`link=${name}`) || parts.includes('activation-mode=off');
    const isBare =
      isDecided && !ports.has(name) && !parts.some((part) => /^(?:ip6?|interfaces)=/u.test(part));
    const value = [...parts, ...(isBare ? ['ip=none'] : [])].join(' ');
    return value === '' ? [] : [settingOf('network', name, value)];
  });
}

/** A space would begin another attribute. */
export const word = matching((given) => /^[^\s=]+$/u.test(given), 'one word');

export const address = matching((given) => isIP(given) !== 0, 'an address such as 10.0.0.254');

export const mtu = textOf(ATTRIBUTES.mtu);

const separatedMac = matching(
  (mac) => /^[\da-f]{2}(?::[\da-f]{2})+$/iu.test(mac),
  'a MAC address such as "02:00:00:00:00:01"',
);

/** Also accepts hyphens, dots and no separators. */
export const hardwareAddress: ValueParser<string> = (value, where) => {
  const given = text('02:00:00:00:00:01')(value, where).replaceAll('-', ':');
  const isPlain = /^(?:[\da-f]{4}\.?){3}$/iu.test(given);
  return separatedMac(
    isPlain ? given.replaceAll('.', '').replaceAll(/..(?!$)/gu, '$&:') : given,
    where,
  ).toLowerCase();
};

/** Returns `22` for `255.255.252.0`, `/22` and `22`. */
export function prefixLength(value: unknown, where: string): string {
  const netmask = text('255.255.252.0')(value, where).replace(/^\//u, '');
  if (/^\d{1,3}$/u.test(netmask) && Number(netmask) <= 128) return netmask;
  const bits = netmask
    .split('.')
    .map((byte) => Number(byte).toString(2).padStart(8, '0'))
    .join('');
  if (!isIPv4(netmask) || bits.includes('01')) refuse(value, where, 'a netmask such as 255.255.252.0');
  return String(`${bits}0`.indexOf('0'));
}

/** Splits at spaces, commas and semicolons. */
export const listIn = (list: string | undefined): readonly string[] => list?.match(/[^\s,;]+/gu) ?? [];
