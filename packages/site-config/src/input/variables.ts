/** The table `variables`. The journal stores each variable as a file, so it has a history, an owner scope and can be secret. */
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { NESTING_MAX, tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import {
  isBoolean,
  isList,
  isTable,
  refuse,
  required,
  spellingOf,
  text,
  truthOf,
  type Table,
} from './fields/values.ts';

interface VariableFile {
  readonly path: string;
  readonly file: Table;
  readonly where: string;
}

export const variablePath = (name: string, where: string): string =>
  /^[\w-]+$/u.test(name)
    ? `${VARIABLES_FOLDER}${name}`
    : refuse(name, where, 'a name of letters, digits, _ and -, such as "rack"');

/** A variable is a text, a list, a table of values, or a table with the fields of a file. `files`: the table of the files in the same scope. */
export function filesOfVariables(variables: unknown, place: string, files: Table): readonly VariableFile[] {
  if (!isTable(variables)) return refuse(variables, place, 'a table of names and values');
  return Object.entries(variables).map(([name, value]) => {
    const where = `${place} ${name}`;
    const path = variablePath(name, where);
    if (Object.hasOwn(files, path))
      throw new SiteConfigError('invalidInput', `${where}: the file ${path} declares it too: remove one`);
    if (isFile(value)) return { path, where, file: value };
    if (isTable(value) || isList(value))
      return { path, where, file: { content: jsonOf(value, where), syntax: 'json' } };
    return {
      path,
      where,
      file: { content: `${(isBoolean(value) ? spellingOf(value) : undefined) ?? text('7')(value, where)}\n` },
    };
  });
}

/** A misspelled field next to one of these must be an error, because the value can be a secret. */
const isFile = (value: unknown): value is Table =>
  isTable(value) && ['content', 'source', 'hash', 'secret'].some((name) => name in value);

const jsonOf = (value: unknown, where: string): string => `${JSON.stringify(dataOf(value, where))}\n`;

/** Sorts the keys of tables, so that every format gives the same content. */
function dataOf(value: unknown, where: string): unknown {
  if (isList(value)) return value.map((each, at) => dataOf(each, `${where}[${String(at)}]`));
  if (isTable(value))
    return Object.fromEntries(
      Object.keys(value)
        .sort()
        .map((name) => [name, dataOf(value[name], `${where}.${name}`)]),
    );
  if (isBoolean(value)) return truthOf(value);
  const spelling = required('7')(value, where);
  const isNumber = typeof value !== 'string' && /^(?:0|-?[1-9]\d{0,14})$/u.test(spelling);
  return isNumber ? Number(spelling) : spelling;
}

/** In a site file, up to four tables enclose a variable. A deeper one stays a file. */
const INLINE_LEVELS_MAX = NESTING_MAX - 4;

/** Returns the list or table that `filesOfVariables` stores as exactly this text, or undefined. */
export function dataIn(content: string): unknown {
  if (tooDeepAt(content, INLINE_LEVELS_MAX) !== undefined) return undefined;
  try {
    const data: unknown = JSON.parse(content);
    return (isList(data) || (isTable(data) && !isFile(data))) && jsonOf(data, '') === content
      ? data
      : undefined;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof SiteConfigError) return undefined;
    throw error;
  }
}
