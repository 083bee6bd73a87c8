/** Resolves names from the hosts file and from DNS, as hosts(5) and resolv.conf(5) describe. A query occupies no thread. */
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';

export interface FoundName {
  /** The name with the search domain in which it was found. */
  readonly name: string;
  readonly addresses: readonly string[];
}

/** How long the addresses of one family wait for the other family. Some servers never respond for IPv6. */
const OTHER_FAMILY_MS = 50;

export class DirectDns {
  readonly #directory: string;
  readonly #servers: readonly string[] | undefined;

  /** The defaults are the settings and the name servers of the system. */
  constructor(directory = '/etc', servers?: readonly string[]) {
    this.#directory = directory;
    this.#servers = servers;
  }

  /** Returns true if the system has no other source of names, such as NIS or mDNS. */
  isComplete(): boolean {
    const sources = this.#linesOf('nsswitch.conf').find(([key]) => key?.startsWith('hosts'));
    return sources === undefined ? process.platform === 'linux' : sources.join('') === 'hosts:filesdns';
  }

  /** Rejects with the code `ENOTFOUND` if the name does not exist, and with `EAI_AGAIN` if a query has failed. */
  async find(host: string): Promise<FoundName> {
    const listed = this.#linesOf('hosts').flatMap(([address = '', ...names]) =>
      isIP(address) !== 0 && names.some((name) => name.toLowerCase() === host.toLowerCase()) ? [address] : [],
    );
    if (listed.length > 0) return { name: host, addresses: listed };
    let code = 'ENOTFOUND';
    for (const name of this.#candidatesFor(host)) {
      const { addresses, failures } = await this.#query(name);
      if (addresses.length > 0) return { name, addresses };
      if (failures.length > 0) code = 'EAI_AGAIN';
      // The name may exist in the silent domain, and mean another host in the next one.
      if (failures.includes('ETIMEOUT') && name !== host) break;
    }
    throw Object.assign(new Error(`lookup ${code} ${host}`), { code });
  }

  #candidatesFor(host: string): readonly string[] {
    if (host.endsWith('.')) return [host];
    const lines = this.#linesOf('resolv.conf');
    const domains = process.env['LOCALDOMAIN']?.split(/\s+/u) ??
      lines.findLast(([key]) => key === 'search' || key === 'domain')?.slice(1) ?? [
        hostname().split('.').slice(1).join('.'),
      ];
    const options = [...lines.filter(([key]) => key === 'options'), process.env['RES_OPTIONS']].join();
    const ndots = Number(/.*ndots:(\d+)/u.exec(options)?.[1] ?? 1);
    const searched = domains.filter((domain) => /^[^.]/u.test(domain)).map((domain) => `${host}.${domain}`);
    return host.split('.').length > ndots ? [host, ...searched] : [...searched, host];
  }

  async #query(name: string): Promise<{ addresses: readonly string[]; failures: readonly unknown[] }> {
    const resolver = new Resolver({ timeout: 5_000, tries: 2 });
    if (this.#servers !== undefined) resolver.setServers(this.#servers);
    const queries = [resolver.resolve4(name), resolver.resolve6(name)];
    void Promise.any(queries).then(
      () => pause(OTHER_FAMILY_MS).then(() => resolver.cancel()),
      () => undefined,
    );
    const results = await Promise.allSettled(queries);
    return {
      addresses: results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])),
      failures: results
        .flatMap((result) => (result.status === 'rejected' ? [systemCode(result.reason)] : []))
        .filter((code) => code !== 'ENOTFOUND' && code !== 'ENODATA'),
    };
  }

  /** Returns the words of each line. Like the system's resolver, it takes an unreadable file for an empty one. */
  #linesOf(file: string): readonly (readonly string[])[] {
    try {
      const lines = readFileSync(join(this.#directory, file), 'utf8').split('\n');
      return lines.map((line) =>
        line
          .replace(/[#;].*/u, '')
          .trim()
          .split(/\s+/u),
      );
    } catch (error) {
      if (['ENOENT', 'EACCES', 'ERR_ACCESS_DENIED'].includes(systemCode(error) ?? '')) return [];
      throw error;
    }
  }
}
