/** Finds the person behind a login. */
import { hash } from 'node:crypto';
import { contentOf, type Bundle } from '../bundle/bundle.ts';
import type { Host } from '../system/host.ts';
import { recordsCommands } from './callers.ts';

const KEY = /^(?!\s*#)(?:.*?\s)??(?:ssh|ecdsa|sk)-\S+\s+(AAAA[\w+/=]+)(.*)/u;
const CACHE_SECONDS = 10;

function keysOfAccount(json: string): readonly string[] {
  try {
    return (JSON.parse(json) as { ssh_keys: unknown[] }).ssh_keys.map(String);
  } catch {
    return [];
  }
}

/** Returns the declared owners by the fingerprints of their keys. A user with the key wins over a comment. */
export function ownersIn({
  items,
  contents,
}: Pick<Bundle, 'items' | 'contents'>): ReadonlyMap<string, string> {
  const [users, comments] = [new Map<string, Set<string>>(), new Map<string, Set<string>>()];
  for (const item of items) {
    const { name } = item;
    const user = /^files \/etc\/pact\/users\/(.+)/u.exec(name)?.[1];
    if (user === undefined && !name.includes('authorized_keys')) continue;
    const text = contentOf({ contents }, item);
    for (const line of user === undefined ? text.split('\n') : keysOfAccount(text)) {
      const [, key, comment = ''] = KEY.exec(line) ?? [];
      const [owners, owner] =
        user === undefined || user === 'root' ? [comments, comment.trim()] : [users, user];
      if (key === undefined || owner === '') continue;
      const fingerprint = `SHA256:${hash('sha256', Buffer.from(key, 'base64'), 'base64').replace('=', '')}`;
      owners.set(fingerprint, (owners.get(fingerprint) ?? new Set<string>()).add(owner));
    }
  }
  return new Map(
    [...comments, ...users].map(([fingerprint, names]) => [fingerprint, [...names].join(' or ')]),
  );
}

export class People {
  readonly #host: Host;
  #groups: readonly string[] = [];
  /** Removed keys stay, because their logins can still be unread. */
  readonly #owners = new Map<string, string>();
  readonly #accounts = new Map<string, { readonly uid: string | undefined; readonly until: number }>();

  constructor(host: Host) {
    this.#host = host;
  }

  configure(bundle: Bundle): void {
    this.#groups = bundle.header.recordedGroups ?? [];
    this.#accounts.clear();
    for (const [fingerprint, owner] of ownersIn(bundle)) this.#owners.set(fingerprint, owner);
  }

  /** Returns the user ID of a recorded account, and undefined for an ordinary user. */
  async recordedId(account: string): Promise<string | undefined> {
    if (account === 'root') return '0';
    const known = this.#accounts.get(account);
    if (known !== undefined && known.until > this.#host.clock.uptime()) return known.uid;
    const { stdout } = await this.#host.programs.run('id', ['--', account]);
    const [, id, groups = ''] = /^uid=(\d+).* groups=(.*)/u.exec(stdout) ?? [];
    const uid = id === '0' || this.#groups.some((group) => groups.includes(`(${group})`)) ? id : undefined;
    this.#accounts.set(account, { uid, until: this.#host.clock.uptime() + CACHE_SECONDS });
    return uid;
  }

  /** Returns the login shell of an account if it records no commands. The node reports root's as a difference. */
  async silentShellOf(account: string): Promise<string | undefined> {
    if (account === 'root') return undefined;
    const [home = '', shell] = (await this.#host.programs.run('getent', ['passwd', '--', account])).stdout
      .trim()
      .split(':')
      .slice(5);
    return shell === undefined || recordsCommands(this.#host.root, shell, home)
      ? undefined
      : shell || '/bin/sh';
  }

  /** `proof` is what sshd logs about the key. Other users than root can trust their own authority, so their account stays visible. */
  personOf(account: string, uid: string, proof: string): string {
    const identity = /^\S+-CERT \S+ ID (.*\S.*) \(serial \d+\) CA /u.exec(proof)?.[1];
    if (uid === '0') return identity ?? this.#owners.get(proof.split(/[ ,]/u)[1] ?? '') ?? account;
    return identity === undefined || identity === account ? account : `${account} (${identity})`;
  }
}
