/** What the server learns about the client of a TLS connection, also if a worker has that connection. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { Socket, type AddressInfo } from 'node:net';
import { connect, createServer, rootCertificates, type TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { channelBindingOf, factsOf, RelayedPeer, type PeerFacts } from '../src/connections/tls-peer.ts';

/** Each of Node's root certificates has issued itself. */
const [OWN, OTHER] = rootCertificates.slice(0, 2).map((pem) => new X509Certificate(pem)) as [
  X509Certificate,
  X509Certificate,
];

function relayed(certificate: X509Certificate, checked: readonly X509Certificate[]): RelayedPeer {
  const isIssuedBy = (authority: X509Certificate) => authority === certificate;
  const peer = { certificate, verificationError: 'CERT_HAS_EXPIRED', serverName: 'member', isIssuedBy };
  return new RelayedPeer(JSON.parse(JSON.stringify(factsOf(peer, checked))) as PeerFacts);
}

it.each([
  ['has checked', [OWN, OTHER]],
  ['does not know', []],
])(
  'a relayed certificate keeps its error, its time and its issuer if the worker %s the authorities',
  (_, checked) => {
    const peer = relayed(OWN, checked);
    expect(peer).toMatchObject({ verificationError: 'CERT_HAS_EXPIRED', serverName: 'member' });
    expect(peer.certificate).toMatchObject({
      validFromDate: OWN.validFromDate,
      validToDate: OWN.validToDate,
    });
    expect([peer.isIssuedBy(OWN), peer.isIssuedBy(OTHER)]).toEqual([true, false]);
  },
);

it("a certificate with the name of an authority, but without that authority's signature, is not its own", () => {
  const forged = new X509Certificate(
    OWN.raw.map((byte, at) => (at === OWN.raw.length - 1 ? byte ^ 1 : byte)),
  );
  expect(forged.checkIssued(OWN)).toBe(true);
  expect(relayed(forged, []).isIssuedBy(OWN)).toBe(false);
});

it('only the two ends of one connection have its channel binding', async () => {
  const psk = Buffer.alloc(32, 1);
  const server = createServer({ pskCallback: () => psk });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const bindings = async () => {
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1', {
      pskCallback: () => ({ psk, identity: 'client' }),
      checkServerIdentity: () => undefined,
    });
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    const both = [channelBindingOf(client), channelBindingOf(socket)];
    for (const each of [client, socket]) each.destroy();
    return both;
  };
  const [first, second] = [await bindings(), await bindings()];
  expect(first).toEqual([expect.stringMatching(/^[\da-f]{64}$/u), first[0]]);
  expect(second[0]).not.toBe(first[0]);
  expect(channelBindingOf(new Socket())).toBeUndefined();
});
