/** Expands the host patterns of Ansible inventories. */
import { SiteConfigError } from '../errors.ts';

/** Protects the memory from a wrong range. */
const HOSTS_MAX = 100_000;

/** Expands `n[01:03]`, `r[a:c]` and `n[0:10:2]`. A port after the name is ignored. */
export function expandHosts(pattern: string): readonly string[] {
  return expand(pattern.replace(/^((?:[^:[]|\[[^\]]*\])+):\d+$/u, '$1'));
}

function expand(pattern: string): readonly string[] {
  const [, before = '', range = '', after = ''] = /^([^[]*)\[([^\]]*)\](.*)$/su.exec(pattern) ?? [];
  if (range === '') return [pattern];
  const ends = expand(after);
  const hosts = partsOf(range, pattern).flatMap((part) => ends.map((end) => `${before}${part}${end}`));
  if (hosts.length > HOSTS_MAX) throw tooMany(pattern);
  return hosts;
}

function partsOf(range: string, pattern: string): readonly string[] {
  const [first = '', last = '', step = '1'] = range.split(':');
  const isNumeric = /^\d{1,15}$/u.test(first) && /^\d{1,15}$/u.test(last);
  const isAlphabetic = /^[a-z]$/iu.test(first) && /^[a-z]$/iu.test(last);
  if ((!isNumeric && !isAlphabetic) || !/^[1-9]\d{0,5}$/u.test(step))
    throw new SiteConfigError('invalidInput', `"${range}" in "${pattern}" is not a range such as 001:512`);
  const from = isNumeric ? Number(first) : first.charCodeAt(0);
  const to = isNumeric ? Number(last) : last.charCodeAt(0);
  const count = Math.floor((to - from) / Number(step)) + 1;
  if (count > HOSTS_MAX) throw tooMany(pattern);
  return Array.from({ length: Math.max(0, count) }, (_, at) => {
    const number = from + at * Number(step);
    return isNumeric ? String(number).padStart(first.length, '0') : String.fromCharCode(number);
  });
}

const tooMany = (pattern: string): SiteConfigError =>
  new SiteConfigError('invalidInput', `"${pattern}" names more than ${String(HOSTS_MAX)} hosts`);
