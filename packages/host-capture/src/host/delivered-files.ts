/** Captures the files that a boot without an agent has written: see docs/guides/stock-linux.md. */
import { constants } from 'node:fs';
import { lstat, open, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import type { DeltaItem, FileSpec } from '@pact-journal/journal-state';
import { HostFileScanner } from '../identity/host-files.ts';
import { isAbsentOrForbidden } from '../read.ts';
import { added, type CaptureSource } from '../types.ts';
import type { Accounts } from './accounts.ts';

const MODE = 0o644;
const DIRECTORY_MODE = 0o755;
const SETUID_AND_SETGID = 0o6000;

/**
 * Returns the declared item of a file, or undefined if the content has changed since the boot. The journal has the content already, so it does not matter who can read the file.
 */
export async function deliveredFile(
  { root, delivered, etcMaxBytes, identity, hostFiles }: CaptureSource,
  accounts: Accounts,
  path: string,
): Promise<DeltaItem | undefined> {
  let handle;
  try {
    const other = delivered.withoutContent(path);
    if (other !== undefined) return await linkOrDirectory(root, accounts, other);
    handle = await open(join(root, path), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const info = await handle.stat();
    if (!info.isFile() || info.size > etcMaxBytes) return undefined;
    const content = await handle.readFile();
    const item = delivered.itemIn(path, content);
    if (item === undefined) return undefined;

    const declared: FileSpec = fileSpecOf(item);
    const { template } = declared;
    const scanner = new HostFileScanner(path, identity);
    scanner.update(content);
    if (template !== true && scanner.finish()) hostFiles.add(path);

    const found = { mode: info.mode & 0o7777, owner: accounts.owner(info.uid, info.gid) };
    if (isAsDeclared(found, declared, accounts, root !== '/')) return item;
    return added(path, item.value, { ...declared, ...found });
  } catch (error) {
    if (isAbsentOrForbidden(error)) return undefined;
    throw error;
  } finally {
    await handle?.close();
  }
}

/** Returns undefined if the path now has another type. */
async function linkOrDirectory(
  root: string,
  accounts: Accounts,
  item: DeltaItem,
): Promise<DeltaItem | undefined> {
  const declared = fileSpecOf(item);
  const info = await lstat(join(root, item.key));
  if (declared.type === 'link')
    return info.isSymbolicLink()
      ? added(item.key, null, { ...declared, target: await readlink(join(root, item.key)) })
      : undefined;
  if (!info.isDirectory()) return undefined;
  const found = { mode: info.mode & 0o7777, owner: accounts.owner(info.uid, info.gid) };
  return isAsDeclared(found, { mode: DIRECTORY_MODE, ...declared }, accounts, root !== '/')
    ? item
    : added(item.key, null, { ...declared, ...found });
}

/** In an image, a file can still belong to root: each boot sets the owners that are names. */
function isAsDeclared(
  found: Required<Pick<FileSpec, 'mode' | 'owner'>>,
  { mode = MODE, owner = '' }: FileSpec,
  accounts: Accounts,
  isImage: boolean,
): boolean {
  const foundOwner = accounts.normalOwner(found.owner);
  if (found.mode === mode && foundOwner === accounts.normalOwner(owner)) return true;
  const isSetByBoot = isImage && owner.split(':').some((name) => !/^(?:root|\d*)$/u.test(name));
  return isSetByBoot && foundOwner === accounts.normalOwner('') && found.mode === (mode & ~SETUID_AND_SETGID);
}
