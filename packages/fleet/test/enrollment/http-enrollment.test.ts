/** Which requests over HTTP get the certificate of a node that has already enrolled. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { Socket } from 'node:net';
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { ENROLL_PATH, RENEW_PATH } from '@pact-journal/journal-auth/internal/wire';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import type { CertificateSigner, NodeRequest } from '../../src/host.ts';
import { aSite } from '../site.ts';

const MAC = '02:00:00:00:00:01';
const BINDING = 'a'.repeat(64);
const ROOT_PORT = 600;

const signer: CertificateSigner = {
  keyIn: (request) =>
    Promise.resolve({ key: requestedKey(Buffer.from(request, 'base64')).toString('base64') }),
  sign: ({ issuer, publicKey, ...subject }) =>
    Promise.resolve(
      issueNodeCertificate(openIssuer(issuer), { ...subject, publicKey: Buffer.from(publicKey, 'base64') }),
    ),
};

const hex = (text: string) => Buffer.from(text, 'hex');

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 128 ? [length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

/** Returns a PKCS#10 request for a new key, which signs `BINDING` as its common name. */
function certificateRequest(): Buffer {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const name = der(0x30, der(0x31, der(0x30, hex('0603550403'), der(0x0c, Buffer.from(BINDING)))));
  const info = der(0x30, hex('020100'), name, publicKey.export({ format: 'der', type: 'spki' }), der(0xa0));
  const signature = der(0x03, hex('00'), sign('sha256', info, privateKey));
  return der(0x30, info, hex('300a06082a8648ce3d040302'), signature);
}

/** Root on n1 has enrolled from 10.0.0.5. */
async function enrolledSite() {
  const site = await aSite({ nodes: [] });
  const { leader } = site.group;
  Object.assign(leader.host.signer, signer);
  const hardware = { mac_address: MAC, bmc_serial: '' };
  await site.commit({ type: 'RegisterNode', node_id: 'n1', hardware, author: anIdentity() });
  const post = ({ address = '10.0.0.5', binding = BINDING, path = ENROLL_PATH, port = ROOT_PORT } = {}) =>
    new Promise<number>((respond) =>
      leader.serve({
        address,
        path,
        port,
        method: 'POST',
        identity: undefined,
        share: address,
        closed: false,
        connection: { binding, destroyed: false, socket: new Socket() } as NodeRequest['connection'],
        header: (name) => (name === 'mac-address' ? MAC : undefined),
        body: () => Promise.resolve(certificateRequest()),
        onceClosed: () => undefined,
        respond,
      }),
    );
  expect(await post()).toBe(200);
  const serial = () => leader.parts.enrollment.issued.get('n1')?.certificates[0]?.serial;
  return { post, serial };
}

test('root on the node gets a new certificate at once, for example after a reboot', async () => {
  const { post, serial } = await enrolledSite();
  const first = serial();
  expect(await post()).toBe(200);
  expect(serial()).not.toBe(first);
});

test.each([
  ['that was signed for another connection', { binding: 'b'.repeat(64) }, 409],
  ['from a port that any user can open', { port: 1024 }, 409],
  ['from another address', { address: '10.0.0.6' }, 409],
  ['for a renewal without a certificate', { path: RENEW_PATH }, 401],
])('a request %s is refused, and the node keeps its certificate', async (_, request, status) => {
  const { post, serial } = await enrolledSite();
  const first = serial();
  expect(await post(request)).toBe(status);
  expect(serial()).toBe(first);
});
