/** Reads the templates of a role. Neither `include` nor a symbolic link can lead out of it. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { problemOfContent } from '@pact-journal/boot-files/internal/translation';
import { SiteConfigError } from '../errors.ts';
import { convertJinja, SOURCE_BYTES_MAX, type Converted } from './convert.ts';
import { isRole, ROLE_VARIABLE, roleVariable } from './role-names.ts';
import { JinjaRefusal, refuse } from './tree.ts';

/** Returns the folder above `templates` if that is a role, or else the folder of the templates. */
function roleOf(file: string): string {
  for (let folder = dirname(file); folder !== dirname(folder); folder = dirname(folder))
    if (basename(folder) === 'templates') return isRole(dirname(folder)) ? dirname(folder) : folder;
  return dirname(file);
}

function readInside(role: string, path: string, name: string): string {
  if (!existsSync(path)) refuse(`${name} does not exist: check the path`);
  if (!realpathSync(path).startsWith(join(realpathSync(role), sep)))
    refuse(`${name} is outside of the role: copy it there`);
  const info = statSync(path);
  if (!info.isFile()) refuse(`${name} is not a regular file: check the path`);
  if (info.size > SOURCE_BYTES_MAX) refuse(`${name} is larger than 1 MiB: split it`);
  const bytes = readFileSync(path);
  if (!isUtf8(bytes) || bytes.includes(0)) refuse(`${name} is not text in UTF-8: save it as UTF-8`);
  const text = bytes.toString();
  return text.startsWith('$ANSIBLE_VAULT')
    ? refuse(`${name} is encrypted: decrypt it with ansible-vault`)
    : text;
}

/** Throws a `SiteConfigError` that names the file and the line. */
export function convertFile(path: string): Converted {
  const role = roleOf(resolve(path));
  const included = new Map<string, string>();
  const include = (name: string): string => {
    const places = [join(role, 'templates'), role, dirname(path)].map((folder) => resolve(folder, name));
    const text =
      included.get(name) ?? readInside(role, places.find((place) => existsSync(place)) ?? '', name);
    included.set(name, text);
    return text;
  };
  const names = new Map<string, string | null>();
  const ofRole = (name: string): string | null | undefined => {
    if (ROLE_VARIABLE.test(name) && !names.has(name))
      names.set(
        name,
        roleVariable(name, role, (folder, file) => readInside(folder, join(folder, file), file)),
      );
    return names.get(name);
  };
  try {
    const converted = convertJinja(readInside(role, path, 'the file'), { include, ofRole });
    const problem = problemOfContent(Buffer.from(converted.liquid), { template: true, syntax: 'liquid' });
    return problem === undefined ? converted : refuse(`in Liquid, ${problem}`);
  } catch (error) {
    if (!(error instanceof JinjaRefusal || (error instanceof Error && 'syscall' in error))) throw error;
    const line =
      error instanceof JinjaRefusal && error.line !== undefined ? `, line ${String(error.line)}` : '';
    throw new SiteConfigError('invalidInput', `${path}${line}: ${error.message}`, { cause: error });
  }
}

/** Returns the relative paths of the `.j2` files, and of all files below `templates`. It follows no links to folders. */
export function templatesIn(
  folder: string,
  takesAll = basename(resolve(folder)) === 'templates',
): readonly string[] {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => {
      const { name } = entry;
      if (!entry.isDirectory())
        return /\.j2$/iu.test(name) || (takesAll && !name.startsWith('.')) ? [name] : [];
      return name === '.git'
        ? []
        : templatesIn(join(folder, name), takesAll || name === 'templates').map((inner) => join(name, inner));
    })
    .sort();
}
