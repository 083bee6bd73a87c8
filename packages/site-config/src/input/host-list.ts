/** Parses lists of compute nodes such as `n001,n002`, `r[1-2]n[001-512]` and `n[0-8/2]!n4`, like ClusterShell. */
import { SiteConfigError } from '../errors.ts';
import { combinations, NodeBudget, numberRange, type NamePart } from './name-ranges.ts';

/** `=NAME` is one node, also if the name looks like a list. Stored data can have such names. */
const LITERAL = '=';

/** `@NAME` and `file:PATH` stand for several nodes. */
const SEVERAL = /^(?:@|file:)/u;

/** A list that calculates with groups stays one name, `@(LIST)`, until the nodes of the groups are known. */
const CALCULATION = /^@\((.*)\)$/su;

/** A path and a literal name end only at a comma. */
const TOKEN = /(?:file:|=)[^,]*|[^ \t\r\n,!&^]+|[,!&^]/gu;

interface Term {
  /** Union, difference, intersection or symmetric difference. They apply from left to right. */
  readonly operator: string;
  readonly pattern: string;
}

/** Returns the node that a single name of a host list stands for. */
export const nodeNamed = (name: string): string =>
  name.startsWith(LITERAL) ? name.slice(LITERAL.length) : name;

/** Returns each name once, in the order of the text. Errors name the option. Lists of one input share a `budget`. */
export function parseHostList(option: string, text: string, budget = new NodeBudget()): readonly string[] {
  if (text.startsWith(LITERAL) && text !== LITERAL) return [text];
  const terms = termsOf(option, text);
  const namesOf = (pattern: string): readonly string[] => expand(option, pattern, budget);
  if (terms.every(({ operator }) => operator === ',')) return evaluate(option, text, terms, namesOf);
  if (terms.some(({ pattern }) => pattern.startsWith('file:')))
    throw invalid(option, `"${text}": !, & and ^ do not work with file:PATH; write them into the file`);
  return terms.some(({ pattern }) => pattern.startsWith('@'))
    ? [`@(${text})`]
    : evaluate(option, text, terms, (pattern) => namesOf(pattern).map(nodeNamed));
}

/** Returns the groups that a name with `@` from `parseHostList` needs. */
export function groupsIn(name: string): readonly string[] {
  const list = CALCULATION.exec(name)?.[1];
  const names =
    list === undefined ? [name] : termsOf(name, list).flatMap(({ pattern }) => expand(name, pattern));
  return names.flatMap((each) => (each.startsWith('@') ? [each.slice(1)] : []));
}

/** Returns the nodes of a single name from `parseHostList`. `nodesOf` returns the nodes of a group. */
export function nodesNamed(
  option: string,
  name: string,
  nodesOf: (group: string) => readonly string[],
): readonly string[] {
  const list = CALCULATION.exec(name)?.[1];
  if (list === undefined) return name.startsWith('@') ? nodesOf(name.slice(1)) : [nodeNamed(name)];
  const budget = new NodeBudget();
  return evaluate(option, list, termsOf(option, list), (pattern) =>
    expand(option, pattern, budget).flatMap((each) => nodesNamed(option, each, nodesOf)),
  );
}

/** Returns a parser for a repeatable option. */
export function collectHosts(
  option: string,
): (text: string, previous?: readonly string[]) => readonly string[] {
  return (text, previous = []) => {
    const budget = new NodeBudget();
    budget.add(previous, option);
    return [...new Set([...previous, ...parseHostList(option, text, budget)])];
  };
}

function termsOf(option: string, text: string): readonly Term[] {
  // Commas and spaces in brackets separate no names.
  const masked = text.replaceAll(/\[[^[\]]*\]/gu, (ranges) => '_'.repeat(ranges.length));
  if (/[[\]]/u.test(masked)) throw invalid(option, `"${text}" has an unmatched bracket`);
  const terms: Term[] = [];
  let operator: string | undefined = ',';
  for (const { 0: token, index } of masked.matchAll(TOKEN)) {
    const isOperator = /^[,!&^]$/u.test(token);
    if (isOperator && operator !== undefined) throw invalid(option, `"${text}" contains an empty name`);
    if (!isOperator)
      terms.push({ operator: operator ?? ',', pattern: text.slice(index, index + token.length).trim() });
    operator = isOperator ? token : undefined;
  }
  if (operator !== undefined) throw invalid(option, `"${text}" contains an empty name`);
  return terms;
}

function evaluate(
  option: string,
  text: string,
  terms: readonly Term[],
  namesOf: (pattern: string) => readonly string[],
): readonly string[] {
  let names = new Set<string>();
  for (const { operator, pattern } of terms) {
    const operand = new Set(namesOf(pattern));
    if (operator === '&') names = new Set([...names].filter((name) => operand.has(name)));
    else
      for (const name of operand)
        if (operator === '!' || (operator === '^' && names.has(name))) names.delete(name);
        else names.add(name);
  }
  if (names.size === 0) throw invalid(option, `"${text}" leaves no node`);
  return [...names];
}

/** Expands `n[1-2,7]-ib[0-1]` to its six names. */
function expand(option: string, pattern: string, budget = new NodeBudget()): readonly string[] {
  const parts = pattern
    .split(/\[([^\]]*)\]/u)
    .map((part, at): NamePart =>
      at % 2 === 0 ? part : part.split(',').map((range) => rangeOf(range.trim())),
    );
  return combinations(parts, budget, `${option}: "${pattern}"`);

  /** Reads `008-010` and `0-8/2`. */
  function rangeOf(range: string): ReturnType<typeof numberRange> {
    const [, first, last = first, step = '1'] =
      /^(\d{1,15})(?:-(\d{1,15})(?:\/(\d{1,15}))?)?$/u.exec(range) ?? [];
    if (first === undefined || Number(last) < Number(first) || Number(step) === 0)
      throw invalid(option, `"${range}" in "${pattern}" is not a range such as 001-512`);
    return numberRange(first, Number(last), Number(step));
  }
}

const invalid = (option: string, reason: string): SiteConfigError =>
  new SiteConfigError('invalidInput', `${option}: ${reason}`);

/** Returns a parser for an option or argument with exactly one node. */
export function oneHost(option: string): (text: string) => string {
  return (text) => onlyOne(option, parseHostList(option, text));
}

export function onlyOne(option: string, names: readonly string[]): string {
  const [name] = names;
  const isOne = name !== undefined && names.length === 1;
  if (isOne && !SEVERAL.test(name)) return nodeNamed(name);
  throw invalid(option, `this command takes one node, not ${isOne ? name : String(names.length)}`);
}
