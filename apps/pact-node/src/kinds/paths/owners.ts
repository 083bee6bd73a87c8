/** Owners such as `munge:munge`. */
import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import { failedWith } from '../../messages.ts';
import type { SystemCalls } from '../../system/access/calls.ts';
import { exists, readLines } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';

export interface OwnerIds {
  readonly uid: number;
  readonly gid: number;
}

const isNumber = (name: string): boolean => /^\d+$/u.test(name);

async function idsIn(
  { root, programs }: Host,
  database: 'passwd' | 'group',
  names: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  const ids = new Map(names.filter(isNumber).map((name) => [name, Number(name)]));
  const read = (lines: readonly string[]): void => {
    for (const [name = '', , id = ''] of lines.map((line) => line.split(':')))
      if (isNumber(id) && !ids.has(name)) ids.set(name, Number(id));
  };
  const named = names.filter((name) => !ids.has(name));
  if (named.length === 0) return ids;
  if (root !== '' && exists(`${root}/etc/${database}`)) read(readLines(`${root}/etc/${database}`));
  else read((await programs.run('getent', [database, '--', ...named])).stdout.split('\n'));
  return ids;
}

/** The result lacks the owners that the node does not know. Only root can set owners, so other users get their own IDs. */
export async function findOwners(host: Host, all: readonly string[]): Promise<ReadonlyMap<string, OwnerIds>> {
  const owners = [...new Set(all)];
  const own = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  if (!host.isRoot) return new Map(owners.map((owner) => [owner, own]));
  const part = (owner: string, at: number): string => owner.split(':')[at] || '0';
  const users = await idsIn(
    host,
    'passwd',
    owners.map((owner) => part(owner, 0)),
  );
  const groups = await idsIn(
    host,
    'group',
    owners.map((owner) => part(owner, 1)),
  );
  return new Map(
    owners.flatMap((owner) => {
      const [uid, gid] = [users.get(part(owner, 0)), groups.get(part(owner, 1))];
      return uid === undefined || gid === undefined ? [] : [[owner, { uid, gid }]];
    }),
  );
}

export const unknownOwner = (owner: string): Reason =>
  failedWith(`the node does not know the owner ${owner}`);

/** An owner from a directory service is unknown early in a boot. Until a later run, such a file belongs to root, and is not setuid. */
export const modeFor = (mode: number, ids: OwnerIds | 'same' | undefined): number =>
  ids === undefined ? mode & 0o1777 : mode;

export function setAttributes(
  calls: SystemCalls,
  descriptor: number,
  mode: number,
  ids: OwnerIds | 'same' | undefined,
): void {
  if (typeof ids === 'object') calls.fchown(descriptor, ids.uid, ids.gid);
  calls.fchmod(descriptor, modeFor(mode, ids));
}
