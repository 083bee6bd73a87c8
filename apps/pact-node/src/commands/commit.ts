/** The command commit. The journal decides what becomes of each path. */
import { randomBytes } from 'node:crypto';
import type { Stats } from 'node:fs';
import { loadStored } from '../bundle/store.ts';
import { findToken } from '../identity/token.ts';
import type { Invocation } from '../invocation.ts';
import { MemberList } from '../journal/members.ts';
import { declaredDirectories } from '../kinds/table.ts';
import { ExitError, messageOf, say } from '../messages.ts';
import { readSettings } from '../settings.ts';
import { beginFileAccess } from '../system/access/lookup.ts';
import { isReadableByAll, readBytes, readLink, statOf, writeFile } from '../system/files.ts';
import type { Host } from '../system/host.ts';

const FILE_BYTES_MAX = 16 * 1024 ** 2;

const base64 = (text: string): string => Buffer.from(text).toString('base64');

export async function commandCommit(invocation: Invocation): Promise<number> {
  const { host, paths, message, tokenFile, access = 'auto' } = invocation;
  const settings = await readSettings(invocation);
  if (paths.length === 0)
    throw new ExitError(
      2,
      'missing path: run pact-node commit PATH -m WHY. pact-node diff lists the manual changes',
    );
  if (message === undefined) throw new ExitError(2, 'missing reason: pass -m WHY');
  const members = new MemberList(settings);
  const bundle = loadStored(host)?.bundle;
  if (bundle === undefined) throw new ExitError(3, 'this node has no configuration yet: run pact-node apply');
  const { node } = bundle.header;
  beginFileAccess(host, () => declaredDirectories(bundle));
  let body = `commit ${access} ${base64(message)}\n`;
  for (const path of paths) body += `${await describe(host, path)}\n`;
  const token = invocation.prints === true ? undefined : await findToken(tokenFile, members);
  try {
    // The applier must not take these versions for the state before the commit.
    writeFile(`${host.state}/committed`, `${paths.join('\n')}\n`, { appends: true });
  } catch (error) {
    say(messageOf(error));
  }
  if (token === undefined) {
    // The last line lets the receiver detect a truncated change.
    process.stdout.write(`node ${node}\n${body}end\n`);
    return 0;
  }
  // The ID lets the next member repeat the request safely.
  const headers = { authorization: `Bearer ${token}`, 'x-pact-request-id': randomBytes(16).toString('hex') };
  process.stdout.write((await members.request({ path: `/boot/${node}/commit`, headers, body })).body);
  return 0;
}

async function describe(host: Host, path: string): Promise<string> {
  if (path.includes('\n')) throw new ExitError(2, `${JSON.stringify(path)} has a line break`);
  const file = host.root + path;
  try {
    const stats = statOf(file);
    if (stats === undefined) return `absent ${base64(path)} 0 0:0 `;
    const fields = `${base64(path)} ${(stats.mode & 0o7777).toString(8)} ${await ownerOf(host, stats)}`;
    if (stats.isSymbolicLink()) return `link ${fields} ${readLink(file).toString('base64')}`;
    if (stats.isDirectory()) return `directory ${fields} `;
    if (!stats.isFile()) throw new ExitError(2, `${path} is neither a file, a link nor a directory`);
    if (stats.size > FILE_BYTES_MAX)
      throw new ExitError(2, `${path} has more than 16 MiB: put it into the image`);
    return `file ${fields} ${readBytes(file, stats, FILE_BYTES_MAX).toString('base64')}${isReadableByAll(host, path) ? '' : ' private'}`;
  } catch (error) {
    throw error instanceof ExitError ? error : new ExitError(2, `cannot read ${path}: ${messageOf(error)}`);
  }
}

/** Names are the same in the next image, and numbers need not be. But only the running system can look them up. */
async function ownerOf({ root, programs }: Host, { uid, gid }: Stats): Promise<string> {
  const nameIn = async (database: string, id: number): Promise<string | undefined> =>
    /^[^\s:]+(?=:)/u.exec((await programs.run('getent', [database, String(id)])).stdout)?.[0];
  const names = root === '' ? [await nameIn('passwd', uid), await nameIn('group', gid)] : [undefined];
  return (names.includes(undefined) ? [uid, gid] : names).join(':');
}
