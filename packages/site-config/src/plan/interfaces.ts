/** How a site and `set` declare interfaces: address ranges, and attributes that wider scopes fill in. */
import {
  INHERIT,
  inherits,
  isAttributes,
  mergeAttributes,
} from '@pact-journal/journal-state/internal/config';
import type { DeltaItem } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { parseHostList } from '../input/host-list.ts';

const WHOLE = 'inherit=no';
const RANGE = /[^\s=,]*\[[^\]]*\][^\s,]*/gu;

const partsOf = (value: string): readonly string[] => value.split(/\s+/u).filter((part) => part !== '');

/** Returns true if a value has a range of addresses, such as `ip=10.0.1.[1-64]/22`. */
export const hasRange = ({ value }: DeltaItem): boolean =>
  value !== null && value.includes('[') && isAttributes(value);

const rangesIn = ({ key, value }: DeltaItem, where: string): ReadonlyMap<string, readonly string[]> =>
  new Map(
    Array.from((value ?? '').matchAll(RANGE), ([range]) => [
      range,
      parseHostList(`${where}network ${key}`, range),
    ]),
  );

const withAddresses = (
  item: DeltaItem,
  ranges: ReadonlyMap<string, readonly string[]>,
  at: number,
): DeltaItem => ({
  ...item,
  value: (item.value ?? '').replaceAll(RANGE, (range) => ranges.get(range)?.at(at) ?? ''),
});

/** Returns the item of each of `count` nodes. The nodes take the addresses of each range in turn. */
export function spreadRanges(item: DeltaItem, count: number, where: string): (at: number) => DeltaItem {
  if (!hasRange(item)) return () => item;
  const ranges = rangesIn(item, where);
  for (const [range, { length }] of ranges)
    if (length !== count)
      throw new SiteConfigError(
        'invalidInput',
        `${where}network ${item.key}: ${range} has ${String(length)} addresses, but the number of nodes is ${String(count)}: use a range of the same length`,
      );
  return (at) => withAddresses(item, ranges, at);
}

/** Returns the item with the first and with the last address of each range, to check them. */
export function endsOfRanges(item: DeltaItem, where: string): readonly DeltaItem[] {
  return hasRange(item) ? [0, -1].map((at) => withAddresses(item, rangesIn(item, where), at)) : [item];
}

/** Returns the value to store. Unless it says `inherit=no`, it gets the other attributes from the wider scopes. */
export function storedInterface(value: string, canInherit: boolean): string {
  if (!isAttributes(value)) return value;
  const own = partsOf(value).filter((part) => part !== INHERIT && part !== WHOLE);
  if (canInherit && !partsOf(value).includes(WHOLE)) return [...own, INHERIT].join(' ');
  return value.includes('inherit=') || value.includes('= ') || value.endsWith('=')
    ? own.filter((part) => !part.endsWith('=')).join(' ')
    : value;
}

/** The opposite of `storedInterface`, for a scope that can inherit. */
export function writtenInterface(stored: string): string {
  if (!isAttributes(stored)) return stored;
  return inherits(stored)
    ? partsOf(stored)
        .filter((part) => part !== INHERIT)
        .join(' ') || INHERIT
    : `${stored} ${WHOLE}`;
}

/** Returns `change` with the attributes of `present` that it does not name. */
export function mergedInterface(present: string | null | undefined, change: string): string {
  return typeof present === 'string' && isAttributes(present) && isAttributes(change)
    ? mergeAttributes(present, change).join(' ')
    : change;
}
