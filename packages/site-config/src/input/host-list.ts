/** Parses lists of compute nodes such as `n001,n002` and `r[1-2]n[001-512]`, like Slurm and pdsh. */
import { SiteConfigError } from '../errors.ts';

/** Protects the memory from a wrong range. No cluster has so many nodes. */
const NODES_MAX = 100_000;

/** `=NAME` is one node, also if the name looks like a list. The first release accepted such names. */
const LITERAL = '=';

/** Returns the node that a single name of a host list stands for. */
export const nodeNamed = (name: string): string =>
  name.startsWith(LITERAL) ? name.slice(LITERAL.length) : name;

/** Returns each name once, in the order of the text. Errors name the option. */
export function parseHostList(option: string, text: string): readonly string[] {
  if (text.startsWith(LITERAL) && text !== LITERAL) return [text];
  const names = new Set<string>();
  for (const part of splitOutsideBrackets(option, text)) {
    for (const name of expand(option, part)) {
      if (name === '')
        throw new SiteConfigError('invalidInput', `${option}: "${text}" contains an empty name`);
      names.add(name);
      if (names.size > NODES_MAX) throw tooMany(option, text);
    }
  }
  return [...names];
}

/** Returns a parser for a repeatable option. */
export function collectHosts(
  option: string,
): (text: string, previous?: readonly string[]) => readonly string[] {
  return (text, previous = []) => [...new Set([...previous, ...parseHostList(option, text)])];
}

function splitOutsideBrackets(option: string, text: string): readonly string[] {
  const parts = text.match(/(?:[^,[\]]|\[[^[\]]*\])+|,/gu) ?? [''];
  if (parts.join('') !== text)
    throw new SiteConfigError('invalidInput', `${option}: "${text}" has an unmatched bracket`);
  // A comma without a name before or after it.
  const names = parts.filter((part) => part !== ',');
  if (names.length !== parts.length - names.length + 1)
    throw new SiteConfigError('invalidInput', `${option}: "${text}" contains an empty name`);
  return names.map((name) => name.trim());
}

/** Expands `n[1-2,7]-ib[0-1]` to its six names. */
function expand(option: string, pattern: string): readonly string[] {
  const match = /^(?<before>[^[]*)\[(?<ranges>[^\]]*)\](?<after>.*)$/su.exec(pattern);
  if (match === null) return [pattern];
  const { before = '', ranges = '', after = '' } = match.groups ?? {};
  const numbers = ranges.split(',').flatMap((range) => numbersOf(option, pattern, range.trim()));
  const ends = expand(option, after);
  if (numbers.length * ends.length > NODES_MAX) throw tooMany(option, pattern);
  return numbers.flatMap((number) => ends.map((end) => `${before}${number}${end}`));
}

/** Expands `008-010` to `008`, `009` and `010`. */
function numbersOf(option: string, pattern: string, range: string): readonly string[] {
  const match = /^(?<first>\d{1,15})(?:-(?<last>\d{1,15}))?$/u.exec(range);
  const { first = '', last = first } = match?.groups ?? {};
  const count = Number(last) - Number(first) + 1;
  if (match === null || count < 1)
    throw new SiteConfigError(
      'invalidInput',
      `${option}: "${range}" in "${pattern}" is not a range such as 001-512`,
    );
  if (count > NODES_MAX) throw tooMany(option, pattern);
  return Array.from({ length: count }, (_, at) => String(Number(first) + at).padStart(first.length, '0'));
}

function tooMany(option: string, text: string): SiteConfigError {
  return new SiteConfigError(
    'invalidInput',
    `${option}: "${text}" names more than ${String(NODES_MAX)} nodes`,
  );
}

/** `@NAME` and `file:PATH` stand for several nodes. */
const SEVERAL = /^(?:@|file:)/u;

/** Returns a parser for an option or argument with exactly one node. */
export function oneHost(option: string): (text: string) => string {
  return (text) => onlyOne(option, parseHostList(option, text));
}

export function onlyOne(option: string, names: readonly string[]): string {
  const [name] = names;
  const isOne = name !== undefined && names.length === 1;
  if (isOne && !SEVERAL.test(name)) return nodeNamed(name);
  const given = isOne ? name : String(names.length);
  throw new SiteConfigError('invalidInput', `${option}: this command takes one node, not ${given}`);
}
