/** The names, ids and addresses of the captured machine, and how to find them in a text. */
import { join } from 'node:path';
import { listFolder, readText } from '../read.ts';
import { isOfRunningHost } from './running-host.ts';

/** Loopback and unset addresses are the same on every machine. */
const SHARED_ADDRESS = /^(?:127\.|0\.|::1$|(?:00:)+00$)/u;
const MAC_ADDRESS = /^(?:[0-9a-f]{2}:){5,}[0-9a-f]{2}$/u;

/** MAC and IPv6 addresses, IPv4 addresses, and names. */
const WORD = /[0-9a-f]{0,4}(?::[0-9a-f]{0,4}){2,}|(?:\d+\.){3}\d+|[\w-]+/giu;

/** A setting of a host name, such as `myhostname = login.example`. */
const HOST_NAME_SETTING = /host[_-]?name["':= \t]{1,20}(?<name>[\w-]+)/giu;

/** The machines that a text names. */
export interface Mentions {
  /** It has a name, id or address of the captured machine. */
  readonly own: boolean;
  /** It has names or MAC addresses of other machines, so it is probably a list that all machines share. */
  readonly others: boolean;
}

export class HostIdentity {
  readonly #all: ReadonlySet<string>;
  /** Without names that can be ordinary words. */
  readonly #own: ReadonlySet<string>;
  readonly #series: ReadonlySet<string>;

  constructor(values: readonly string[]) {
    const all = values
      .map((value) => value.trim().toLowerCase())
      .map((value) => (/^[\d.]+$/u.test(value) ? value : value.replace(/\..*/u, '')))
      .filter((value) => value !== 'localhost' && !SHARED_ADDRESS.test(value));
    // Without a digit, a host name is often an ordinary word, such as "login".
    const own = all.filter((value) => /\d/u.test(value) && /[a-z.:]/u.test(value));
    this.#all = new Set(all);
    this.#own = new Set(own);
    this.#series = new Set(own.map(seriesOf));
  }

  /** Reads them below `root`. An image that never ran has no addresses. */
  static read(root: string): HostIdentity {
    const files = ['etc/hostname', 'etc/machine-id'];
    if (!isOfRunningHost(root, 'proc')) files.push('proc/sys/kernel/hostname');
    const values = files.map((path) => readText(join(root, path)) ?? '');
    if (!isOfRunningHost(root, 'proc')) values.push(...ipAddresses(root));
    if (!isOfRunningHost(root, 'sys')) values.push(...macAddresses(root));
    return new HostIdentity(values);
  }

  mentions(text: string): Mentions {
    const words = Array.from(text.matchAll(WORD), ([word]) => word.toLowerCase());
    const own = words.some((word) => this.#own.has(word)) || this.#isHostNameOf(text);
    return { own, others: words.some((word) => !this.#own.has(word) && this.#series.has(seriesOf(word))) };
  }

  #isHostNameOf(text: string): boolean {
    const settings = Array.from(text.matchAll(HOST_NAME_SETTING), ({ groups }) => groups?.['name'] ?? '');
    return settings.some((name) => this.#all.has(name.toLowerCase()));
  }
}

/** Returns the same text for n001 and n002, and for all MAC addresses. IP addresses have no series. */
function seriesOf(word: string): string {
  if (MAC_ADDRESS.test(word)) return 'MAC';
  return /[.:]/u.test(word) ? word : word.replaceAll(/\d+/gu, '#');
}

function macAddresses(root: string): readonly string[] {
  const folder = join(root, 'sys/class/net');
  return listFolder(folder).map((name) => readText(join(folder, name, 'address')) ?? '');
}

function ipAddresses(root: string): readonly string[] {
  const trie = readText(join(root, 'proc/net/fib_trie')) ?? '';
  const v4 = Array.from(trie.matchAll(/\|-- (\S+)\s+\/32 host LOCAL/gu), ([, address = '']) => address);
  const table = readText(join(root, 'proc/net/if_inet6')) ?? '';
  const v6 = Array.from(table.matchAll(/^[0-9a-f]{32}/gmu), ([digits]) => {
    const { hostname } = new URL(`http://[${digits.replaceAll(/.{4}(?!$)/gu, '$&:')}]`);
    return hostname.slice(1, -1);
  });
  return [...v4, ...v6];
}
