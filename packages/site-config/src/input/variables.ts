/** The table `variables`. The journal stores each variable as a file, so it has a history, an owner scope and can be secret. */
import { SiteConfigError } from '../errors.ts';
import { isBoolean, isTable, refuse, spellingOf, text, type Table } from './fields/values.ts';

export const VARIABLES_FOLDER = '/etc/pact/variables/';

interface VariableFile {
  readonly path: string;
  readonly file: Table;
  readonly where: string;
}

/** A variable is a text, or a table with the fields of a file. `files`: the table of the files in the same scope. */
export function filesOfVariables(variables: unknown, place: string, files: Table): readonly VariableFile[] {
  if (!isTable(variables)) return refuse(variables, place, 'a table of names and values');
  return Object.entries(variables).map(([name, value]) => {
    const [path, where] = [`${VARIABLES_FOLDER}${name}`, `${place} ${name}`];
    if (!/^[\w-]+$/u.test(name))
      return refuse(name, where, 'a name of letters, digits, _ and -, such as "rack"');
    if (Object.hasOwn(files, path))
      throw new SiteConfigError('invalidInput', `${where}: the file ${path} declares it too: remove one`);
    if (isTable(value)) return { path, where, file: value };
    return {
      path,
      where,
      file: { content: `${(isBoolean(value) ? spellingOf(value) : undefined) ?? text('7')(value, where)}\n` },
    };
  });
}
