/** A bundle: one file with the configuration, the certificates and the keys of a member. */
import { isIP } from 'node:net';
import { join } from 'node:path';
import { CliError, isRecord } from '@pact-journal/journal-cli/internal/commands';
import { DEFAULT_DATA_DIR } from '@pact-journal/utilities/internal/system';
import { formatAddress } from '@pact-journal/rpc-server/internal/network';
import { DEFAULT_PORTS } from '../../config/index.ts';
import { CONFIG_FILE } from './places.ts';

const FORMAT = 'pact-journal member bundle 1';
const CERTS_FOLDER = join(CONFIG_FILE, '..', 'certs');

export interface MemberBundle {
  readonly memberId: number;
  /** The text of `journal.toml`, with the paths of the packaged service. */
  readonly config: string;
  /** PEM texts, by the paths of {@link filesOf}. */
  readonly files: Readonly<Record<string, string>>;
}

export interface PlannedMember {
  readonly id: number;
  /** A name or an IP address. */
  readonly host: string;
}

export interface PlannedCluster {
  readonly clusterId: string;
  readonly members: readonly PlannedMember[];
  /** Hosts of a running cluster. If it is empty, the members start a new one. */
  readonly join: readonly string[];
}

/** Returns the files that a member needs from the folder of certificates. No key of an authority is among them. */
export function filesOf(memberId: number): readonly string[] {
  const own = ['server.pem', 'server.key', 'peer.pem', 'peer.key'];
  const authorities = ['client-ca.pem', 'user-ca.pem', 'peer-ca.pem'];
  return [...own.map((name) => `member-${String(memberId)}/${name}`), ...authorities];
}

export const addressOf = (host: string, port: keyof typeof DEFAULT_PORTS): string =>
  formatAddress({ host, port: DEFAULT_PORTS[port] });

/** TOML reads a string of JSON as the same text. */
const quoted = (text: string): string => JSON.stringify(text);

const ports = (host: string): string =>
  (['grpc', 'raft', 'metrics'] as const)
    .map((port) => `${port} = ${quoted(addressOf(host, port))}`)
    .join('\n');

/** Returns the `journal.toml` of a member. */
export function configOf({ id, host }: PlannedMember, cluster: PlannedCluster): string {
  const file = (name: string): string => quoted(join(CERTS_FOLDER, name));
  const own = (name: string): string => file(`member-${String(id)}/${name}`);
  // The bundle also serves for a reinstallation, when the members of `join` can be gone.
  const peers = cluster.members.flatMap((each) => (each.id === id ? [] : each.host));
  const joined = [...new Set([...cluster.join, ...peers])].map((each) => quoted(addressOf(each, 'grpc')));
  const others =
    cluster.join.length > 0
      ? `join = [${joined.join(', ')}]\n`
      : cluster.members
          .map((each) => `\n[[cluster.members]]\nid = ${String(each.id)}\n${ports(each.host)}\n`)
          .join('');
  // Many machines resolve their own name to a loopback address, which the others cannot reach.
  const listen = isIP(host) === 0 ? `${ports('0.0.0.0')}\n\n[advertise]\n${ports(host)}` : ports(host);
  return `# "pact-journal config reference" explains all settings.

[node]
id = ${String(id)}
data_dir = ${quoted(DEFAULT_DATA_DIR)}

[cluster]
id = ${quoted(cluster.clusterId)}
${others}
[listen]
${listen}

[tls]
cert = ${own('server.pem')}
key = ${own('server.key')}
client_ca = ${file('client-ca.pem')}
user_ca = ${file('user-ca.pem')}

[peer]
cert = ${own('peer.pem')}
key = ${own('peer.key')}
ca = ${file('peer-ca.pem')}
`;
}

/** Returns the configuration of a bundle with other paths. */
export function configAt({ config }: MemberBundle, certsFolder: string, dataDir: string): string {
  return config
    .replaceAll(`"${CERTS_FOLDER}/`, () => quoted(`${certsFolder}/`).slice(0, -1))
    .replace(`data_dir = ${quoted(DEFAULT_DATA_DIR)}`, () => `data_dir = ${quoted(dataDir)}`);
}

export function encodeBundle({ memberId, config, files }: MemberBundle): string {
  return `${JSON.stringify({ format: FORMAT, member: memberId, 'journal.toml': config, files }, undefined, 2)}\n`;
}

/** Reads only the files of {@link filesOf}, so a bundle cannot name other paths. Errors never quote it, because it has keys. */
export function decodeBundle(text: string, source: string): MemberBundle {
  const refuse = (why: string): never => {
    throw new CliError(
      'usage',
      `${source} ${why}: use a file member-ID.bundle from "pact-journal certs bundle"`,
    );
  };
  const json = parsed(text);
  if (!isRecord(json) || json['format'] !== FORMAT) return refuse('is not a complete bundle of this version');
  const { member: memberId, 'journal.toml': config, files: given } = json;
  if (typeof memberId !== 'number' || typeof config !== 'string' || !isRecord(given))
    return refuse('is damaged');
  const files = filesOf(memberId).map((name): readonly [string, string] => {
    const pem = given[name];
    return [name, typeof pem === 'string' ? pem : refuse(`lacks ${name}`)];
  });
  return { memberId, config, files: Object.fromEntries(files) };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
