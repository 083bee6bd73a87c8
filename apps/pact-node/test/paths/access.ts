/** Prepares a disk for the functions of `system/files.ts`. */
import { beginFileAccess } from '../../src/system/access/lookup.ts';
import { hostAt } from '../../src/system/host.ts';
import { BOB, directory, Disk, text, type Layout } from './disk.ts';

export const TOOL = '/home/bob/tool';
export const OTHER = '/home/bob/other';
export const REPLACED = 'was replaced while the node worked on it';

/** Returns a disk with bob's home and a file of root, and begins a run on it. */
export function diskWith(layout: Layout = {}, declaredDirectories?: readonly string[]): Disk {
  const disk = new Disk({ '/home/bob': directory(BOB), '/srv/file': text('classified'), ...layout });
  beginFileAccess(hostAt(disk.root), declaredDirectories && (() => declaredDirectories));
  return disk;
}

/** Returns `CODE: MESSAGE`, or `none`. */
export function errorOf(work: () => unknown): string {
  try {
    work();
    return 'none';
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return `${code}: ${message}`;
  }
}

export const refusalOfLink = (path: string): string =>
  `UNSAFE: ${path} is a symbolic link that a user controls: remove it, or declare the real path`;
