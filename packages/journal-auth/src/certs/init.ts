/** `certs init`: creates a folder with authorities and certificates for a first secured cluster. */
import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isIP } from 'node:net';
import { alternativeNames, memberUri, nodeUri } from '../tls/certificates.ts';
import { Authority, type Issued } from './authority.ts';

export interface CertsPlan {
  readonly folder: string;
  readonly clusterId: string;
  /** Raft ids. */
  readonly members: readonly number[];
  /** Names and addresses of the members, as clients use them. */
  readonly hosts: readonly string[];
  /** Names of compute nodes. */
  readonly nodes: readonly string[];
  readonly days: number;
}

/** Paths of the files. */
export interface CertsReport {
  readonly folder: string;
  readonly written: readonly string[];
  /** Files that already existed. */
  readonly kept: readonly string[];
}

const AUTHORITY_DAYS = 3_650;
const DAY_MS = 86_400_000;

/**
 * Creates `server-ca`, `client-ca` and `peer-ca`, and the files in `member-ID` and `node-NAME`. Keeps existing files
 * and uses existing authorities. Replaces only the certificate of a member for another cluster, because no member would
 * accept it. Only the owner can read private keys.
 */
export async function initCerts(plan: CertsPlan): Promise<CertsReport> {
  const written: string[] = [];
  const kept: string[] = [];
  const store = async (
    name: string,
    make: (key?: string) => Promise<Issued>,
    named?: string,
  ): Promise<Issued> => {
    const [certPath, keyPath] = [join(plan.folder, `${name}.pem`), join(plan.folder, `${name}.key`)];
    const [cert, key] = [await readIfThere(certPath), await readIfThere(keyPath)];
    const fits = named === undefined || cert === undefined || isNamed(cert, named);
    if (cert !== undefined && key !== undefined && fits) {
      kept.push(`${name}.pem`);
      return { cert, key };
    }
    if (cert !== undefined && key === undefined)
      throw new Error(`${certPath} has no key: restore ${keyPath}, or delete the certificate too`);
    const issued = await make(key);
    await mkdir(join(keyPath, '..'), { recursive: true, mode: 0o700 });
    if (key === undefined) await writeFile(keyPath, issued.key, { mode: 0o600, flag: 'wx' });
    await writeFile(certPath, issued.cert, { flag: fits ? 'wx' : 'w' });
    written.push(`${name}.pem`, ...(key === undefined ? [`${name}.key`] : []));
    return issued;
  };
  const authority = async (name: string, what: string): Promise<Authority> =>
    Authority.open(
      await store(name, (key) => {
        if (key !== undefined)
          throw new Error(`${name}.key has no certificate: restore ${name}.pem, or delete the key too`);
        return Authority.create(`${plan.clusterId} ${what} authority`, AUTHORITY_DAYS);
      }),
    );
  const servers = await authority('server-ca', 'server');
  const clients = await authority('client-ca', 'compute node');
  const peers = await authority('peer-ca', 'member');
  const notAfterMs = Date.now() + plan.days * DAY_MS;
  const names = [...new Set(['localhost', '127.0.0.1', '::1', ...plan.hosts])];
  for (const id of plan.members) {
    await store(`member-${String(id)}/server`, (key) =>
      servers.issue(
        {
          commonName: `${plan.clusterId} member ${String(id)}`,
          dns: names.filter((name) => isIP(name) === 0),
          ips: names.filter((name) => isIP(name) !== 0),
          usages: ['server'],
          notAfterMs,
        },
        key,
      ),
    );
    const uri = memberUri(plan.clusterId, id);
    const issuePeer = (key?: string): Promise<Issued> =>
      peers.issue(
        {
          commonName: `${plan.clusterId} member ${String(id)}`,
          uris: [uri],
          usages: ['server', 'client'],
          notAfterMs,
        },
        key,
      );
    await store(`member-${String(id)}/peer`, issuePeer, uri);
  }
  for (const node of plan.nodes) {
    await store(`node-${node}/client`, (key) =>
      clients.issue(
        {
          commonName: node,
          uris: [nodeUri(plan.clusterId, node)],
          usages: ['client'],
          notAfterMs,
        },
        key,
      ),
    );
  }
  return { folder: plan.folder, written, kept };
}

function isNamed(cert: string, uri: string): boolean {
  return alternativeNames(new X509Certificate(cert).subjectAltName).some(({ value }) => value === uri);
}

async function readIfThere(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  });
}
