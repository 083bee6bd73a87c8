/** Reads the names of users and groups from passwd(5) and group(5). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ifReadable } from '../read.ts';

/** Converts numeric ids to `user:group`. Unknown ids stay numbers. */
export class Accounts {
  readonly #users: ReadonlyMap<number, string>;
  readonly #groups: ReadonlyMap<number, string>;

  constructor(root: string) {
    this.#users = readNames(join(root, 'etc/passwd'));
    this.#groups = readNames(join(root, 'etc/group'));
  }

  owner(uid: number, gid: number): string {
    return `${this.#users.get(uid) ?? String(uid)}:${this.#groups.get(gid) ?? String(gid)}`;
  }

  /** Returns the same text for equal owners. Their parts can be names, ids, or empty for root. */
  normalOwner(owner: string): string {
    const [user = '', group = ''] = owner.split(':');
    return `${normalName(this.#users, user)}:${normalName(this.#groups, group)}`;
  }
}

/** An image without accounts has root too. */
function normalName(names: ReadonlyMap<number, string>, name: string): string {
  return name === '' || name === '0' ? (names.get(0) ?? 'root') : (names.get(Number(name)) ?? name);
}

/** In both files, the name is first and the id is third. The first line of an id counts, as in getpwuid(3). */
function readNames(path: string): ReadonlyMap<number, string> {
  const names = new Map<number, string>();
  const text = ifReadable(() => readFileSync(path, 'utf8'));
  if (text === undefined) return names;
  for (const line of text.split('\n')) {
    const [name = '', , id = ''] = line.split(':');
    if (name !== '' && /^\d+$/u.test(id) && !names.has(Number(id))) names.set(Number(id), name);
  }
  return names;
}
