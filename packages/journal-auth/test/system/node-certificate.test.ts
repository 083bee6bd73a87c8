/** Compares the certificates of compute nodes with what OpenSSL and another library read in them. */
import 'reflect-metadata';
import { execFileSync } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';
import { expect, it } from 'vitest';
import { Authority } from '../../src/certs/authority.ts';
import { issueNodeCertificate, openIssuer, requestedKey } from '../../src/certs/node-certificate.ts';
import { newKeyRequest } from '../key-request.ts';
import { needs } from '../../../../tests/support/programs.ts';

const DAY_MS = 86_400_000;
const START_MS = Math.floor(Date.now() / 1_000) * 1_000 - 60_000;

async function issued(more: { readonly notAfterMs?: number; readonly nodeId?: string } = {}) {
  const authority = await Authority.create('an authority', 30);
  const { csr, key } = await newKeyRequest();
  const { notAfterMs = START_MS + 3 * DAY_MS, nodeId = 'n1' } = more;
  const cert = issueNodeCertificate(openIssuer(authority), {
    commonName: `pact-service-agent/${nodeId}@site`,
    uri: `pact://site/node/${nodeId}`,
    serial: '5'.repeat(32),
    notBeforeMs: START_MS,
    notAfterMs,
    publicKey: requestedKey(csr),
  });
  return { authority, cert, key };
}

it('OpenSSL accepts a certificate by its strict rules, for clients and for servers', async (context) => {
  needs(context, 'openssl');
  const folder = mkdtempSync(join(tmpdir(), 'pact-node-certificate-'));
  const { authority, cert } = await issued();
  writeFileSync(join(folder, 'ca.pem'), authority.cert);
  writeFileSync(join(folder, 'cert.pem'), cert);
  for (const purpose of ['sslclient', 'sslserver']) {
    const flags = ['-x509_strict', '-purpose', purpose, '-CAfile', join(folder, 'ca.pem')];
    const output = execFileSync('openssl', ['verify', ...flags, join(folder, 'cert.pem')]);
    expect(String(output)).toMatch(/: OK\n$/);
  }
  rmSync(folder, { recursive: true });
});

it.each(['n1', 'n'.repeat(253)])('another library reads the same names, times and keys', async (nodeId) => {
  const { authority, cert } = await issued({ nodeId });
  const read = new x509.X509Certificate(cert);
  expect(read.subject).toBe(`CN=pact-service-agent/${nodeId}@site`);
  expect(read.serialNumber).toBe('5'.repeat(32));
  expect([read.notBefore.getTime(), read.notAfter.getTime()]).toEqual([START_MS, START_MS + 3 * DAY_MS]);
  expect(read.getExtension(x509.SubjectAlternativeNameExtension)?.names.toJSON()).toEqual([
    { type: 'url', value: `pact://site/node/${nodeId}` },
  ]);
  expect(
    await read.verify({ publicKey: await new x509.X509Certificate(authority.cert).publicKey.export() }),
  ).toBe(true);
});

it('times from 2050 on have four digits for the year', async () => {
  const { cert } = await issued({ notAfterMs: Date.UTC(2051, 0, 2) });
  expect(new X509Certificate(cert).validToDate.toISOString()).toBe('2051-01-02T00:00:00.000Z');
});

it('every damaged request is refused with a reason', async () => {
  const { csr } = await newKeyRequest();
  expect(requestedKey(csr)).toHaveLength(91);
  const reason = /^must (be a PKCS#10 request|have an ECDSA key|be signed with ECDSA)|^is not signed/;
  for (let at = 0; at < csr.length; at += 1) {
    const damaged = Buffer.from(csr);
    damaged[at] = (damaged[at] ?? 0) ^ (createHash('md5').update(String(at)).digest()[0] ?? 0) || 1;
    if (!damaged.equals(csr)) expect(() => requestedKey(damaged), String(at)).toThrow(reason);
    expect(() => requestedKey(csr.subarray(0, at))).toThrow(reason);
  }
});
