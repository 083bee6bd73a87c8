/** Turns a folder that is the `source` of a path into the declarations of all that it contains. */
import { lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isSystemFolder } from '@pact-journal/boot-files/internal/translation';
import { SiteConfigError } from '../errors.ts';
import { FILE_FIELDS } from './fields/file.ts';
import { formatMode } from './fields/mode.ts';
import { parseFields, type Table } from './fields/values.ts';
import { reactionsOf } from '@pact-journal/journal-state/internal/commands';

/** A checkout has other write permissions under each umask, so only the owner keeps them. */
const KEPT_BITS = 0o7755;
const SECRET_BITS = 0o700;
const USUAL_FOLDER_MODE = 0o755;

/** Returns false if the path cannot be read. Reading it as a file then gives the reason. */
export function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/**
 * Returns the tables for the files, links and folders below `source`, by their paths on the node. An ordinary folder with files
 * gets no table, so that it keeps the owner and the mode that it has in the image.
 */
export function filesInFolder(
  source: string,
  path: string,
  table: Table,
  where: string,
): readonly (readonly [string, Table])[] {
  const fields = parseFields(FILE_FIELDS, table, where);
  const { owner, purge, secret } = fields;
  const other = ['content', 'hash', 'link', 'directory', 'absent'].find((name) => name in table);
  if (other !== undefined)
    throw new SiteConfigError(
      'invalidInput',
      `${where}: ${other} and a folder as source exclude each other: remove one`,
    );
  const units = reactionsOf(fields);
  const { purge: _ofFolder, ...ofFiles } = table;
  const found: (readonly [string, Table])[] =
    purge === true ? [[path, { directory: true, purge, ...units }]] : [];
  const visit = (folder: string, base: string): number => {
    const names = readdirSync(folder).sort();
    for (const name of names) {
      const [from, to] = [join(folder, name), `${base}/${name}`];
      const info = lstatSync(from);
      const bits = info.mode & KEPT_BITS;
      if (info.isSymbolicLink()) found.push([to, { link: readlinkSync(from), ...units }]);
      else if (!info.isDirectory())
        found.push([
          to,
          { mode: formatMode(secret === true ? bits & SECRET_BITS : bits), ...ofFiles, source: from },
        ]);
      else {
        const isOrdinary = visit(from, to) > 0 && (bits & 0o777) === USUAL_FOLDER_MODE && owner === undefined;
        if (!isOrdinary && !isSystemFolder(to))
          found.push([
            to,
            { directory: true, mode: formatMode(bits), ...(owner === undefined ? {} : { owner }) },
          ]);
      }
    }
    return names.length;
  };
  try {
    visit(source, path.replace(/\/+$/u, ''));
  } catch (error) {
    throw new SiteConfigError('invalidInput', `${where}: ${source} cannot be read: ${String(error)}`, {
      cause: error,
    });
  }
  if (found.length > 0) return found;
  throw new SiteConfigError(
    'invalidInput',
    `${where}: the folder ${source} is empty: write directory = true instead`,
  );
}
