/** Captures files: hash, mode and owner. */
import { createHash } from 'node:crypto';
import { constants, existsSync, lstatSync } from 'node:fs';
import { lstat, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { GENERATED_MARK, HOSTNAME_PATH, VERSION_PATH } from '@pact-journal/boot-files';
import type { DeltaItem } from '@pact-journal/journal-state';
import { Accounts } from './accounts.ts';
import { deliveredFile } from './delivered-files.ts';
import { HostFileScanner } from '../identity/host-files.ts';
import { isKeyFile, isSecretName } from '../secrets/secret-names.ts';
import { SecretScanner } from '../secrets/secrets.ts';
import { ifReadable, isAbsentOrForbidden } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';

const CHUNK_BYTES = 64 * 1024;

/** A file that other users cannot read is secret, whatever its name. The same is true for directories. */
const READABLE_BY_OTHERS = 0o004;
const ENTERED_BY_OTHERS = 0o001;
const NOT_PUBLIC = 'not readable by every user';

export async function captureFiles(source: CaptureSource): Promise<readonly DeltaItem[]> {
  const accounts = new Accounts(source.root);
  const items: DeltaItem[] = [];
  const keep = (item: DeltaItem | string): void => {
    if (typeof item === 'string') source.leftOut.add('files', item);
    else items.push(item);
  };
  // The target of a link can be missing.
  const exists = (path: string): boolean =>
    ifReadable(() => lstatSync(join(source.root, path))) !== undefined;
  const delivered = new Set(source.delivered.paths.filter(exists));
  for (const path of delivered) {
    keep((await deliveredFile(source, accounts, path)) ?? (await captureFile(source, accounts, path)));
  }
  const isBooted = existsSync(join(source.root, VERSION_PATH));
  await walk(source, '/etc', delivered, async (path) => {
    const isOfBoot = path === VERSION_PATH || (isBooted && path === HOSTNAME_PATH);
    keep(isOfBoot ? FROM_JOURNAL : await captureFile(source, accounts, path));
  });
  return sortedByKey(items);
}

async function walk(
  source: CaptureSource,
  folder: string,
  captured: ReadonlySet<string>,
  visit: (path: string) => Promise<void>,
): Promise<void> {
  let entries;
  try {
    if (((await lstat(join(source.root, folder))).mode & ENTERED_BY_OTHERS) === 0)
      return source.leftOut.add('files', `directory ${NOT_PUBLIC}`);
    entries = await readdir(join(source.root, folder), { withFileTypes: true, encoding: 'buffer' });
  } catch (error) {
    if (!isAbsentOrForbidden(error)) throw error;
    source.leftOut.add('files', 'unreadable directory');
    return;
  }
  for (const entry of entries) {
    const name = decodeName(entry.name);
    if (name === undefined) source.leftOut.add('files', 'name is not UTF-8');
    else if (entry.isDirectory()) await walk(source, `${folder}/${name}`, captured, visit);
    else if (captured.has(`${folder}/${name}`)) continue;
    else if (entry.isSymbolicLink()) source.leftOut.add('files', 'symbolic link');
    else if (entry.isFile()) await visit(`${folder}/${name}`);
    else source.leftOut.add('files', 'device, socket or pipe');
  }
}

function decodeName(name: Buffer): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(name);
  } catch {
    return undefined;
  }
}

export const FROM_JOURNAL = 'made from the journal at boot';

const MARKS: readonly Buffer[] = [GENERATED_MARK, `#!/bin/sh\n${GENERATED_MARK}`].map((text) =>
  Buffer.from(text),
);

/** Takes the first piece of a file. A later piece hardly begins with the same line. */
export function isGenerated(content: Buffer): boolean {
  return MARKS.some((mark) => content.subarray(0, mark.length).equals(mark));
}

/** The item, or why there is none. Reads the file once, in bounded memory; the attributes belong to the content that was read. */
async function captureFile(
  source: CaptureSource,
  accounts: Accounts,
  path: string,
): Promise<DeltaItem | string> {
  if (isSecretName(path)) return 'secret by name';
  let handle;
  try {
    // NOFOLLOW and NONBLOCK, because the file can have been replaced by a link or a pipe.
    handle = await open(
      join(source.root, path),
      constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
    );
  } catch (error) {
    if (isAbsentOrForbidden(error)) return 'unreadable';
    throw error;
  }
  try {
    const info = await handle.stat();
    if (!info.isFile()) return 'device, socket or pipe';
    if ((info.mode & READABLE_BY_OTHERS) === 0) return NOT_PUBLIC;
    const tooLarge = `larger than ${String(source.etcMaxBytes)} bytes`;
    if (info.size > source.etcMaxBytes) return tooLarge;
    const hash = createHash('sha256');
    const scanner = new SecretScanner();
    const hostFile = new HostFileScanner(path, source.identity);
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    let totalBytes = 0;
    for (;;) {
      const { bytesRead } = await handle.read(buffer, 0, CHUNK_BYTES, null);
      if (bytesRead === 0) break;
      totalBytes += bytesRead;
      if (totalBytes > source.etcMaxBytes) return tooLarge;
      const chunk = buffer.subarray(0, bytesRead);
      hash.update(chunk);
      scanner.update(chunk);
      hostFile.update(chunk);
      if (scanner.found) return 'secret by content';
      if (isGenerated(chunk)) return FROM_JOURNAL;
    }
    // The buffer still contains the whole file, and keys are never longer.
    if (totalBytes <= CHUNK_BYTES && isKeyFile(path, buffer.subarray(0, totalBytes)))
      return 'secret by content';
    if (hostFile.finish()) source.hostFiles.add(path);
    const spec = { mode: info.mode & 0o7777, owner: accounts.owner(info.uid, info.gid) };
    return added(path, `sha256:${hash.digest('hex')}`, spec);
  } catch (error) {
    if (isAbsentOrForbidden(error)) return 'unreadable';
    throw error;
  } finally {
    await handle.close();
  }
}
