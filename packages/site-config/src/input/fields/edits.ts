/** The fields of a file for commands, and for paths that the image owns. */
import { problemOfPattern } from '@pact-journal/journal-state/internal/items';
import { SiteConfigError } from '../../errors.ts';
import { flag, isList, listOf, matching, refuse, text, wholeNumber, type ValueParser } from './values.ts';

/** No shell reads a command, so one text with spaces would be the name of a program. */
const command =
  (example: string): ValueParser<readonly string[]> =>
  (value, where) => {
    const expected = `a list of a program and its arguments, such as ${example}`;
    if (!isList(value)) return refuse(value, where, expected);
    const words = value.map((word) => text('-t')(word, where));
    return /^$|\s/u.test(words[0] ?? 'none') ? refuse(words[0], where, expected) : words;
  };

const pattern: ValueParser<string> = (value, where) => {
  const source = text('^Port ')(value, where);
  const problem = problemOfPattern(source);
  if (problem !== undefined) throw new SiteConfigError('invalidInput', `${where}: ${problem}`);
  return source;
};

/** The fields that the journal stores as they are. */
export const EDIT_FIELDS = {
  check: command('["visudo", "-cf", "%s"]'),
  run: command('["exportfs", "-ra"]'),
  timeout: wholeNumber('seconds such as 60'),
  purge: flag,
  replaces: listOf(pattern),
  before: pattern,
  after: pattern,
  comment: text('#'),
  initial: flag,
  part: matching((name) => /^[\w-]{1,64}$/u.test(name), 'a name of letters, digits, _ and -, such as "gpu"'),
};

/** Each part of a path has its own key, so it adds to the others. */
export const keyOfPart = (path: string, part: string | undefined): string =>
  part === undefined || path.endsWith(`#${part}`) ? path : `${path}#${part}`;

export const lines = listOf(matching((line) => !/[\r\n]/u.test(line), 'single lines such as ["Port 22"]'));
