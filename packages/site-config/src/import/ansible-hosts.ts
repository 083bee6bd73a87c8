/** Expands the host patterns of Ansible inventories. */
import { SiteConfigError } from '../errors.ts';
import { combinations, numberRange, type NodeBudget, type Range } from '../input/name-ranges.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

/** Expands `n[01:03]`, `n[:3]`, `r[a:c]` and `n[0:10:2]`. A port after the name is ignored. */
export function expandHosts(pattern: string, budget: NodeBudget): readonly string[] {
  const parts = pattern
    .replace(/^((?:[^:[]|\[[^\]]*\])+):\d+$/u, '$1')
    .split(/\[([^\]]*)\]/u)
    .map((part, at) => (at % 2 === 0 ? part : [rangeOf(part, pattern)]));
  return combinations(parts, budget, `"${pattern}"`);
}

function rangeOf(range: string, pattern: string): Range {
  const [, first = '', last = '', step = '1'] = /^(\w*):(\w+)(?::([1-9]\d{0,5}))?$/u.exec(range) ?? [];
  if (/^\d{0,15}:\d{1,15}$/u.test(`${first}:${last}`) && Number(first) <= Number(last))
    return numberRange(first || '0', Number(last), Number(step));
  const [from, to] = [LETTERS.indexOf(first), LETTERS.indexOf(last)];
  if (first.length !== 1 || last.length !== 1 || from < 0 || to < from)
    throw new SiteConfigError('invalidInput', `"${range}" in "${pattern}" is not a range such as 001:512`);
  const { count, at } = numberRange(String(from), to, Number(step));
  return { count, at: (position) => LETTERS.charAt(Number(at(position))) };
}
