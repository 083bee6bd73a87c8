import { toEnd, type Steps } from '../steps.ts';
import type { ComputeNodeId } from '../types.ts';

/** Names that differ only in their last number. A name without a number is `before` alone. */
interface Group {
  readonly before: string;
  readonly after: string;
  readonly numbers: string[];
}

/**
 * Returns the names as a host list such as `login,n[001-512,600]`, in the order of their numbers. Slurm and pdsh read
 * the same format. Stored entries contain the result, so it must never change.
 */
export function foldNames(names: readonly ComputeNodeId[]): string {
  return toEnd(foldSteps(names));
}

const NAMES_PER_STEP = 1_000;

/** Like `foldNames`, in steps. */
export function* foldSteps(names: Iterable<ComputeNodeId>): Steps<string> {
  const groups = new Map<string, Group>();
  let group: Group | undefined;
  let count = 0;
  for (const name of names) {
    if ((count += 1) % NAMES_PER_STEP === 0) yield;
    let end = name.length;
    while (end > 0 && !isDigit(name, end - 1)) end -= 1;
    let start = end;
    while (start > 0 && end - start < DIGITS_MAX && isDigit(name, start - 1)) start -= 1;
    if (end === 0) {
      groups.set(name, { before: name, after: '', numbers: [] });
      continue;
    }
    const [before, after] = [name.slice(0, start), name.slice(end)];
    if (group?.before !== before || group.after !== after) {
      const key = `${before}0${after}`;
      group = groups.get(key) ?? { before, after, numbers: [] };
      groups.set(key, group);
    }
    group.numbers.push(name.slice(start, end));
  }
  return [...groups.values()].map(foldGroup).join(',');
}

/** Longer numbers are no safe integers, so their first digits count as text. */
const DIGITS_MAX = 15;

const isDigit = (text: string, at: number): boolean =>
  text.charCodeAt(at) >= 0x30 && text.charCodeAt(at) <= 0x39;

function foldGroup({ before, after, numbers }: Group): string {
  if (numbers.length < 2) return before + numbers.join('') + after;
  // Numbers of the same length sort like their texts, which is several times as fast.
  numbers.sort((a, b) =>
    a.length === b.length ? (a < b ? -1 : Number(a > b)) : Number(a) - Number(b) || a.length - b.length,
  );
  const ranges: { readonly first: string; last: string; next: number }[] = [];
  for (const digits of numbers) {
    const [range, number] = [ranges.at(-1), Number(digits)];
    const width = range?.first.length ?? 0;
    const fits = digits.length === width || (digits.length > width && !digits.startsWith('0'));
    if (range?.next === number && fits) [range.last, range.next] = [digits, number + 1];
    else ranges.push({ first: digits, last: digits, next: number + 1 });
  }
  const texts = ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`));
  return `${before}[${texts.join(',')}]${after}`;
}
