/** A compute node uses only its own certificate, and a failed renewal never costs it the present one. */
import { createPublicKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import {
  issueNodeCertificate,
  requestedKey,
  serialNumber,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { expect, it } from 'vitest';
import { OwnCertificate } from '../src/identity/identity.ts';
import type { MemberRequest } from '../src/journal/members.ts';
import { ModelNode } from './declared/node.ts';
import { text } from './paths/disk.ts';

const DAY_MS = 86_400_000;
const ADDRESS = '/sys/class/net/eth0/address';
const newKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
const ISSUER = { key: newKey(), name: Buffer.of(0x30, 0), keyId: Buffer.of(1) };

/** Returns a node with a certificate for this number of days. `start` stands for a new process. */
async function enrolledNode(days: number) {
  const node = new ModelNode({ [ADDRESS]: text('02:00:00:00:00:01\n') });
  const member = { fault: '', keys: [] as string[], requests: [] as MemberRequest[] };
  const request = (sent: MemberRequest) => {
    const pem = String(sent.bodyFor?.('binding'));
    const requested = requestedKey(Buffer.from(pem.replaceAll(/-----.*-----/gu, ''), 'base64'));
    member.requests.push(sent);
    member.keys.push(requested.toString('hex'));
    if (member.fault === 'lost') return Promise.reject(new Error('the response was lost'));
    const publicKey =
      member.fault === 'otherKey'
        ? createPublicKey(newKey()).export({ type: 'spki', format: 'der' })
        : requested;
    const validity = { notBeforeMs: Date.now(), notAfterMs: Date.now() + days * DAY_MS };
    const subject = { commonName: 'n', uri: 'pact:n', serial: serialNumber(), publicKey, ...validity };
    return Promise.resolve({ body: Buffer.from(issueNodeCertificate(ISSUER as never, subject)) });
  };
  const start = () => new OwnCertificate(node.host, { request, adopt: () => undefined } as never);
  return { disk: node.disk, member, start, pair: await start().ensure() };
}

it('root enrolls from a privileged port, and no user can read the key', async () => {
  const { disk, member } = await enrolledNode(3);
  expect(member.requests).toMatchObject([{ path: '/boot/enroll', source: { hasPrivilegedPort: true } }]);
  expect(disk.permissions('/etc/pact/node.key')).toBe('0:0 600');
});

it('a certificate is renewed with a new key, and only in its last two days', async () => {
  const fresh = await enrolledNode(3);
  expect(await fresh.start().ensure()).toEqual(fresh.pair);
  const { start, pair } = await enrolledNode(1);
  const renewed = await start().ensure();
  expect(renewed.key).not.toBe(pair.key);
  expect(start().current()).toEqual(renewed);
});

it.each(['lost', 'otherKey'])(
  'a failed renewal keeps the certificate, and its retry has the same key: %s',
  async (fault) => {
    const { member, start, pair } = await enrolledNode(1);
    member.fault = fault;
    expect([await start().ensure(), start().current()]).toEqual([pair, pair]);
    member.fault = '';
    await start().ensure();
    expect(member.keys[2]).toBe(member.keys[1]);
  },
);

it('a copy of the disk on another machine uses neither the certificate nor the key of an unfinished renewal', async () => {
  const { disk, member, start } = await enrolledNode(1);
  member.fault = 'lost';
  await start().ensure();
  member.fault = '';
  disk.add({ [ADDRESS]: text('02:00:00:00:00:02\n') });
  expect(start().current()).toBeUndefined();
  const { cert } = await start().ensure();
  const key = new X509Certificate(cert).publicKey.export({ type: 'spki', format: 'der' });
  expect(member.keys.slice(0, 2)).not.toContain(key.toString('hex'));
});

it('a refused certificate is replaced once, also if two processes have used it', async () => {
  const { start, pair } = await enrolledNode(3);
  const next = await start().replace(pair);
  expect(next).not.toEqual(pair);
  expect(await start().replace(pair)).toEqual(next);
});
