/** Looks up single accounts in the middle of a file access, which cannot await a program. */
import { spawnSync } from 'node:child_process';
import { readLines } from './files.ts';
import type { Host } from './host.ts';

type AccountDatabase = 'passwd' | 'group';

const TIMEOUT_MS = 5_000;

export class AccountLookup {
  readonly #root: string;
  readonly #responses = new Map<string, string>();

  constructor({ root }: Host) {
    this.#root = root;
  }

  /** Returns undefined for an unknown name. */
  idOf(database: AccountDatabase, name: string): number | undefined {
    const id = /^\d+$/u.test(name) ? name : this.#find(database, name)[2];
    return id === undefined ? undefined : Number(id);
  }

  /** Returns true for a local account without a login shell, or for its own group. For example, Debian's `slurm` has the ID 64030. */
  isService(database: AccountDatabase, id: number): boolean {
    const name = this.#local(database, String(id))?.[0];
    return name !== undefined && /\/(?:nologin|false)$/u.test(this.#local('passwd', name)?.[6] ?? '');
  }

  /** Returns true if the group has the name of the user. */
  isPrivateGroup(uid: number, gid: number): boolean {
    const [name = ''] = this.#find('passwd', String(uid));
    return name !== '' && name === this.#find('group', String(gid))[0];
  }

  #local(database: AccountDatabase, key: string): readonly string[] | undefined {
    return readLines(`${this.#root}/etc/${database}`)
      .map((line) => line.split(':'))
      .find(([name, , id]) => key === name || key === id);
  }

  #find(database: AccountDatabase, key: string): readonly string[] {
    const local = this.#local(database, key);
    if (local !== undefined || this.#root !== '') return local ?? [];
    const query = `${database} ${key}`;
    if (!this.#responses.has(query)) {
      const { status, stdout } = spawnSync('getent', [database, '--', key], { timeout: TIMEOUT_MS });
      this.#responses.set(query, status === 0 ? stdout.toString() : '');
    }
    return this.#responses.get(query)?.split(':') ?? [];
  }
}
