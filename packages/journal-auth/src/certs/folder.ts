/** A folder with certificate authorities, and with the certificates that they have issued. */
import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ignoreMissing, listDirectory, replaceFile } from '@pact-journal/utilities/internal/system';
import { namedMember } from '../tls/certificates.ts';
import { Authority, type Issued } from './authority.ts';

const AUTHORITY_DAYS = 3_650;

export const daysFromNow = (days: number): number => Date.now() + days * 86_400_000;

export class CertsFolder {
  readonly path: string;
  /** Paths in the folder. */
  readonly written: string[] = [];
  readonly kept: string[] = [];

  constructor(path: string) {
    this.path = path;
  }

  /** Returns undefined if there is no such file. */
  async read(file: string): Promise<string | undefined> {
    return readFile(join(this.path, file), 'utf8').catch(ignoreMissing);
  }

  /** Returns the rest of the names of the folders `KIND-*`, sorted. */
  async names(kind: 'member' | 'user'): Promise<readonly string[]> {
    const found = (await listDirectory(this.path).catch(ignoreMissing)) ?? [];
    return found
      .filter((item) => item.kind === 'directory' && item.name.startsWith(`${kind}-`))
      .map(({ name }) => name.slice(kind.length + 1))
      .sort();
  }

  /** Returns the cluster of the newest certificate of a member, or undefined if there is none. */
  async clusterId(): Promise<string | undefined> {
    const files = await Promise.all(
      (await this.names('member')).map((id) => this.read(`member-${id}/peer.pem`)),
    );
    const [newest] = files
      .flatMap((cert) => (cert === undefined ? [] : new X509Certificate(cert)))
      .sort((a, b) => b.validFromDate.getTime() - a.validFromDate.getTime());
    return newest && namedMember(newest.subjectAltName).clusterId;
  }

  /**
   * Returns `NAME.pem` and `NAME.key`. Calls `make` if the certificate is missing or does not fit. An existing key never
   * changes, and only the owner can read a new one.
   */
  async store(
    name: string,
    make: (key?: string) => Promise<Issued>,
    fits: (certificate: X509Certificate) => boolean = () => true,
  ): Promise<Issued> {
    const [certPath, keyPath] = [join(this.path, `${name}.pem`), join(this.path, `${name}.key`)];
    const [cert, key] = [await this.read(`${name}.pem`), await this.read(`${name}.key`)];
    if (cert !== undefined && key === undefined)
      throw new Error(`${certPath} has no key: restore ${keyPath}, or delete the certificate too`);
    if (cert !== undefined && key !== undefined && fits(new X509Certificate(cert))) {
      this.kept.push(`${name}.pem`);
      return { cert, key };
    }
    const issued = await make(key);
    await mkdir(dirname(keyPath), { recursive: true, mode: 0o700 });
    if (key === undefined) await writeFile(keyPath, issued.key, { mode: 0o600, flag: 'wx' });
    await replaceFile(certPath, issued.cert);
    this.written.push(`${name}.pem`, ...(key === undefined ? [`${name}.key`] : []));
    return issued;
  }

  /** Opens an authority, and creates it if it is missing. */
  async authority(name: string, commonName: string): Promise<Authority> {
    return Authority.open(
      await this.store(name, (key) => {
        if (key !== undefined)
          throw new Error(`${name}.key has no certificate: restore ${name}.pem, or delete the key too`);
        return Authority.create(commonName, AUTHORITY_DAYS);
      }),
    );
  }
}
