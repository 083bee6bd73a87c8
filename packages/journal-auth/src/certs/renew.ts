/** `certs renew`: renews certificates with the authorities of `certs init`. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '@pact-journal/utilities/internal/system';
import { Authority } from './authority.ts';

export interface RenewalPlan {
  readonly folder: string;
  /** Folders or files in the folder. Empty for all. */
  readonly names: readonly string[];
  readonly days: number;
}

export interface Renewal {
  readonly folder: string;
  /** Paths in the folder. */
  readonly renewed: readonly string[];
  readonly notAfter: Date;
}

const AUTHORITIES = ['server-ca', 'client-ca', 'peer-ca'] as const;
const DAY_MS = 86_400_000;

/** Replaces each certificate atomically, because a running member can read it at any time. */
export async function renewCerts({ folder, names, days }: RenewalPlan): Promise<Renewal> {
  const authorities = await Promise.all(AUTHORITIES.map((name) => openAuthority(folder, name)));
  const certificates = await certificatesIn(folder);
  const wanted = names.map((name) => name.replace(/\/+$/u, ''));
  const unknown = wanted.find((name) => !certificates.some((file) => isNamed(file, name)));
  if (unknown !== undefined)
    throw new Error(`${join(folder, unknown)}: there is no certificate with this name`);
  const notAfter = new Date(Date.now() + days * DAY_MS);
  const renewed = certificates.filter(
    (file) => wanted.length === 0 || wanted.some((name) => isNamed(file, name)),
  );
  for (const file of renewed) {
    const path = join(folder, file);
    const cert = await readFile(path, 'utf8');
    const issuer = await findIssuer(authorities, cert);
    if (issuer === undefined) throw new Error(`${path} is not issued by an authority in ${folder}`);
    await replaceFile(path, await issuer.renew(cert, notAfter.getTime()));
  }
  return { folder, renewed, notAfter };
}

async function openAuthority(folder: string, name: string): Promise<Authority> {
  const [cert, key] = await Promise.all(
    ['pem', 'key'].map((ending) => readFile(join(folder, `${name}.${ending}`), 'utf8')),
  );
  return Authority.open({ cert: cert ?? '', key: key ?? '' });
}

async function certificatesIn(folder: string): Promise<readonly string[]> {
  const found = await readdir(folder, { recursive: true });
  return found.filter((file) => /^(member|node)-[^/]+\/[a-z]+\.pem$/u.test(file)).sort();
}

function isNamed(file: string, name: string): boolean {
  return file === name || file.startsWith(`${name}/`);
}

async function findIssuer(authorities: readonly Authority[], cert: string): Promise<Authority | undefined> {
  for (const authority of authorities) if (await authority.hasIssued(cert)) return authority;
  return undefined;
}
