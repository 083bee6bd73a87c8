/** Reads as much of slurm.conf as the guard needs. */
import { dirname, isAbsolute } from 'node:path';
import { readText } from '../../system/files.ts';
import type { SlurmClient } from '../client.ts';

export interface ExpandedFile {
  /** With the included files, and without comments. */
  readonly text: string;
  readonly hasIncludes: boolean;
  /** The first file that cannot be read. Slurm expands no pattern, so a name with `*` is missing too. */
  readonly missing: string | undefined;
}

export interface SlurmConfig extends ExpandedFile {
  /** Where Slurm's programs can read it. */
  readonly path: string;
  /** The directory with the other files, such as topology.conf. */
  readonly folder: string;
  readonly stateFolder: string;
  readonly spoolFolder: string;
  readonly user: string;
}

const INCLUDE = /^\s*include\s+(\S+)/iu;
const FILES_MAX = 10_000;

const valueIn = (text: string, name: string): string | undefined =>
  [...text.matchAll(new RegExp(String.raw`(?:^|\s)${name}\s*=\s*"?([^\s"]+)`, 'giu'))].at(-1)?.[1];

/** A relative name in `Include` starts at `folder`, the directory of slurm.conf, also in an included file. */
export function expandFile(
  read: (path: string) => string | undefined,
  folder: string,
  path: string,
): ExpandedFile {
  let text = '';
  let files = 0;
  let missing: string | undefined;
  const append = (file: string, parents: readonly string[]): void => {
    files += 1;
    const content = parents.includes(file) || files > FILES_MAX ? undefined : read(file);
    if (content === undefined) missing ??= file;
    const joined = content?.replaceAll(/(?<!\\)#.*/gu, '').replaceAll(/(?<!\\)\\[ \t\r]*\n/gu, '');
    for (const line of joined?.split('\n') ?? []) {
      const name = INCLUDE.exec(line)?.[1]?.replaceAll(
        '%c',
        () => valueIn(text, 'ClusterName')?.toLowerCase() ?? '',
      );
      if (name === undefined) text += `${line}\n`;
      else append(isAbsolute(name) ? name : `${folder}/${name}`, [...parents, file]);
    }
  };
  append(path, []);
  return { text, hasIncludes: files > 1, missing };
}

export const configOf = (file: ExpandedFile, path: string, folder: string): SlurmConfig => ({
  ...file,
  path,
  folder,
  stateFolder: valueIn(file.text, 'StateSaveLocation') ?? '/var/spool',
  spoolFolder: valueIn(file.text, 'SlurmdSpoolDir') ?? '/var/spool/slurmd',
  user: valueIn(file.text, 'SlurmUser') ?? 'root',
});

/** Reads a file as if it were in the place of slurm.conf. */
export function readSlurmConfig({ host, configPath }: SlurmClient, path = configPath): SlurmConfig {
  const folder = dirname(configPath);
  return configOf(
    expandFile((file) => readText(host.root + file), folder, path),
    path,
    folder,
  );
}
