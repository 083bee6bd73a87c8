/** Reads as much of slurm.conf as the guard needs. */
import { dirname, resolve } from 'node:path';
import { readText } from '../../system/files.ts';
import type { SlurmClient } from '../client.ts';

export interface SlurmConfig {
  /** With the included files, and without comments. */
  readonly text: string;
  readonly stateFolder: string;
  readonly spoolFolder: string;
  readonly user: string;
}

const INCLUDE = /^\s*include\s+(\S+)/imu;
const DEPTH_MAX = 8;

const valueIn = (text: string, name: string): string | undefined =>
  [...text.matchAll(new RegExp(String.raw`(?:^|\s)${name}\s*=\s*"?([^\s"]+)`, 'giu'))].at(-1)?.[1];

export const hasIncludes = ({ host }: SlurmClient, path: string): boolean =>
  INCLUDE.test(readText(host.root + path) ?? '');

/** Returns undefined if the file or an included one is missing. */
export function readSlurmConfig(slurm: SlurmClient, path: string): SlurmConfig | undefined {
  let text = '';
  const append = (file: string, depth: number): boolean =>
    depth <= DEPTH_MAX &&
    readText(slurm.host.root + file)
      ?.replaceAll(/(?<!\\)#.*/gu, '')
      .split('\n')
      .every((line) => {
        const included = INCLUDE.exec(line)?.[1]?.replaceAll(
          '%c',
          () => valueIn(text, 'ClusterName')?.toLowerCase() ?? '',
        );
        if (included !== undefined) return append(resolve(dirname(slurm.configPath), included), depth + 1);
        text += `${line}\n`;
        return true;
      }) === true;
  if (!append(path, 0)) return undefined;
  return {
    text,
    stateFolder: valueIn(text, 'StateSaveLocation') ?? '/var/spool',
    spoolFolder: valueIn(text, 'SlurmdSpoolDir') ?? '/var/spool/slurmd',
    user: valueIn(text, 'SlurmUser') ?? 'root',
  };
}
