/** Finds files that belong to one machine, by their names and contents. */
import type { HostIdentity } from './identity.ts';

/** Files that programs write for each machine. */
const HOST_FILES: readonly RegExp[] = [
  /^\/etc\/(?:hostname|HOSTNAME|mailname|hostid|adjtime|machine-info|popularity-contest\.conf)$/u,
  /^\/etc\/ssh\/ssh_host_/u,
  /^\/etc\/iscsi\/initiatorname\.iscsi$/u,
  /^\/etc\/nvme\/(?:hostnqn|hostid)$/u,
  /^\/etc\/udev\/rules\.d\/\d+-persistent-(?:net|cd)/u,
  /^\/etc\/(?:lvm\/(?:devices|backup|archive)|multipath)\//u,
  /^\/etc\/zfs\/zpool\.cache$/u,
  // The certificates that a package creates for this machine when it is installed.
  /^\/etc\/(?:ssl\/certs\/ssl-cert-snakeoil\.pem|pki\/tls\/certs\/localhost\.crt)$/u,
  /duid$/u,
];

/** UUIDs and ids of local disks: in fstab, crypttab, mdadm.conf and the kernel's command line. */
const LOCAL_DISK = /UUID="?[0-9a-f]{4,8}[-:][0-9a-f]|\/dev\/disk\/by-(?:uuid|partuuid|id)\/\w/iu;

/** Debian gives a machine's own name an address of the loopback network. */
const OWN_NAME_ON_LOOPBACK = /^127\.[\d.]+[ \t](?:[^\n#]*[ \t])?(?!localhost|loopback)[a-z]/imu;

/** Settings of network interfaces: of ifupdown, netplan, systemd, ifcfg and NetworkManager. */
const NETWORK_SETTINGS =
  /^\/etc\/(?:network\/interfaces|netplan\/|systemd\/network\/|sysconfig\/network|NetworkManager\/system-connections\/)/u;
const STATIC_ADDRESS: readonly RegExp[] = [
  /^[ \t]*(?:IPADDR|address)\d*["'= \t]{1,20}[0-9a-f]+[.:]/imu,
  // netplan: a list of addresses with the length of their prefix.
  /^[ \t]*(?:addresses:[ \t]*\[[^\]\n]*|-[ \t]*["']?)[0-9a-f.:]+\/\d/imu,
  /^[^#\n]*\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/imu,
];

/** A line of hosts(5) for another machine. More than one of them make a list. */
const HOSTS_LINE = /^(?!127\.|255\.)(?:\d+\.){3}\d+[ \t]+[a-z]/gimu;

/** Longer lines are searched in pieces, in characters. */
const MAX_LINE_LENGTH = 64 * 1024;

/** Searches a file piece by piece, in bounded memory. */
export class HostFileScanner {
  readonly #patterns: readonly RegExp[];
  readonly #identity: HostIdentity;
  #rest = '';
  #isHostFile: boolean;
  #mentionsOwn = false;
  #mentionsOthers = false;
  #hostsLines = 0;

  constructor(path: string, identity: HostIdentity) {
    const original = path.replace(/(?:[~-]|\.(?:bak|old|orig|save))$/u, '');
    this.#patterns = [
      LOCAL_DISK,
      ...(original === '/etc/hosts' ? [OWN_NAME_ON_LOOPBACK] : []),
      ...(NETWORK_SETTINGS.test(path) ? STATIC_ADDRESS : []),
    ];
    this.#identity = identity;
    this.#isHostFile = HOST_FILES.some((pattern) => pattern.test(original)) || identity.mentions(path).own;
  }

  update(chunk: Uint8Array): void {
    if (this.#isHostFile) return;
    const text =
      this.#rest + Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength).toString('latin1');
    const end = text.length > MAX_LINE_LENGTH ? text.length : text.lastIndexOf('\n') + 1;
    this.#search(text.slice(0, end));
    this.#rest = text.slice(end);
  }

  /** Returns true if the file belongs to one machine. Call it after the last piece. */
  finish(): boolean {
    this.#search(this.#rest);
    this.#rest = '';
    const isList = this.#mentionsOthers || this.#hostsLines > 1;
    return this.#isHostFile || (this.#mentionsOwn && !isList);
  }

  #search(text: string): void {
    if (text === '' || this.#isHostFile) return;
    this.#isHostFile = this.#patterns.some((pattern) => pattern.test(text));
    const { own, others } = this.#identity.mentions(text);
    this.#mentionsOwn ||= own;
    this.#mentionsOthers ||= others;
    this.#hostsLines += text.match(HOSTS_LINE)?.length ?? 0;
  }
}
