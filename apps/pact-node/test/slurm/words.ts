/** Reads the arguments of Slurm's programs. */
import type { Printed } from './replay.ts';

export const INVALID: Printed = [1, '', 'invalid option'];

export const valueOf = (words: readonly string[], name: string): string | undefined =>
  words.findLast((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);

/** Expands one range, as in `n[1-3]`. */
export function hostsIn(list: string): readonly string[] {
  const [, prefix, ranges] = /^(\w+)\[(.*)\]$/u.exec(list) ?? [];
  if (prefix === undefined || ranges === undefined) return list.split(',');
  return ranges.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => `${prefix}${String(first + at)}`);
  });
}
