/**
 * Verifies a member although the clock is in the past, as on a board without a battery. The clock is not changed.
 * Node cannot verify as of another time, and reports only the last error of a chain. So this file repeats all checks.
 */
import { X509Certificate } from 'node:crypto';
import { checkServerIdentity, type TLSSocket } from 'node:tls';
import { readDer, type DerValue } from '@pact-journal/journal-auth/internal/der';
import { say } from '../messages.ts';

const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
const EXTENSION = {
  keyUsage: '551d0f',
  names: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  policies: '551d20',
  purposes: '551d25',
};
const [INTEGER, EXTENSIONS, PERMITTED, DNS_NAME, ADDRESS] = [0x02, 0xa3, 0xa0, 0x82, 0x87];
/** Digital signature, key encipherment or key agreement. */
const TLS_USAGES = 0xa8;
/** RSA-PSS, RSA or ECDSA with SHA-2, and EdDSA. */
const STRONG_SIGNATURE = /^(?:2a864886f70d01010[a-e]|2a8648ce3d04030[1-4]|2b657[01])$/u;
const CHAIN_LENGTH_MAX = 8;

let hasPrinted = false;

/**
 * Verifies the peer's chain as of the first second in which all of its certificates are valid, which must be in the future.
 * An authority can start later than a certificate that it has issued, for example after a renewal with the same key.
 */
export function isValidInFuture(socket: TLSSocket, host: string, ca: string): boolean {
  const leaf = socket.getPeerX509Certificate();
  if (leaf === undefined || checkServerIdentity(host, leaf.toLegacyObject()) !== undefined) return false;
  const pems = ca.match(/-----BEGIN [^-]*CERTIFICATE-----[^-]+-----END [^-]+-----/gu) ?? [];
  const trusted = pems.map((pem) => new X509Certificate(pem));
  const sent: X509Certificate[] = [];
  for (
    let each = leaf.issuerCertificate;
    each && sent.length < CHAIN_LENGTH_MAX;
    each = each.issuerCertificate
  )
    sent.push(each);
  const now = new Date();
  const leadsToTrust = (cert: X509Certificate, below: readonly X509Certificate[]): boolean => {
    const chain = [...below, cert];
    const start = new Date(Math.max(...chain.map(({ validFromDate }) => validFromDate.getTime())));
    if (chain.some(({ validToDate }) => validToDate < start) || !fitsAbove(cert, below)) return false;
    if (trusted.some(({ raw }) => raw.equals(cert.raw))) return start > now;
    const hasIssued = (issuer: X509Certificate): boolean =>
      !chain.includes(issuer) && issuer.ca && cert.checkIssued(issuer) && cert.verify(issuer.publicKey);
    const issuers = [...trusted.filter(hasIssued), ...sent.filter(hasIssued).slice(0, 1)];
    return hasStrongSignature(cert) && issuers.some((issuer) => leadsToTrust(issuer, chain));
  };
  if (!leadsToTrust(leaf, [])) return false;
  if (!hasPrinted) say(`the clock is in the past: ${now.toISOString().slice(0, 19).replace('T', ' ')} UTC`);
  hasPrinted = true;
  return true;
}

const inside = (value: DerValue | undefined): readonly DerValue[] => (value ? readDer(value.content) : []);
const hexOf = (value: DerValue | undefined): string => value?.content.toString('hex') ?? '';

const hasStrongSignature = ({ raw }: X509Certificate): boolean =>
  STRONG_SIGNATURE.test(hexOf(inside(inside(readDer(raw)[0])[1])[0]));

function extensionsOf({ raw }: X509Certificate): readonly (readonly DerValue[])[] {
  const fields = inside(inside(readDer(raw)[0])[0]);
  return inside(inside(fields.find(({ tag }) => tag === EXTENSIONS))[0]).map(inside);
}

const extension = (cert: X509Certificate, name: keyof typeof EXTENSION): DerValue | undefined =>
  inside(
    extensionsOf(cert)
      .find(([id]) => hexOf(id) === EXTENSION[name])
      ?.at(-1),
  )[0];

/** Checks the key and the extensions of a certificate. `below` starts with the member's certificate, or is empty. */
function fitsAbove(cert: X509Certificate, below: readonly X509Certificate[]): boolean {
  const critical = extensionsOf(cert).filter((fields) => fields.length > 2 && hexOf(fields[1]) !== '00');
  if (!critical.every(([id]) => Object.values(EXTENSION).includes(hexOf(id)))) return false;
  if (extension(cert, 'purposes') !== undefined && !cert.keyUsage.includes(SERVER_AUTH)) return false;
  if ((cert.publicKey.asymmetricKeyDetails?.modulusLength ?? Infinity) < 2_048) return false;
  const [leaf] = below;
  if (leaf === undefined) return ((extension(cert, 'keyUsage')?.content[1] ?? TLS_USAGES) & TLS_USAGES) !== 0;
  const depth = inside(extension(cert, 'basicConstraints')).find(({ tag }) => tag === INTEGER);
  if (depth !== undefined && below.length - 1 > Number.parseInt(hexOf(depth), 16)) return false;
  return inside(extension(cert, 'nameConstraints')).every((subtrees) => obeys(leaf, subtrees));
}

/** Fails for constraints on anything but DNS names and addresses. */
function obeys(leaf: X509Certificate, subtrees: DerValue): boolean {
  const bases = inside(subtrees).flatMap((subtree) => inside(subtree).slice(0, 1));
  const names: Pick<DerValue, 'tag' | 'content'>[] = [...inside(extension(leaf, 'names'))];
  // Without a DNS name, the common name identifies the host.
  if (!names.some(({ tag }) => tag === DNS_NAME))
    for (const name of [leaf.toLegacyObject().subject.CN ?? []].flat())
      names.push({ tag: DNS_NAME, content: Buffer.from(name) });
  if (bases.some(({ tag }) => tag !== DNS_NAME && tag !== ADDRESS)) return false;
  return names.every(({ tag, content }) => {
    const alike = bases.filter((base) => base.tag === tag);
    return (
      alike.length === 0 || alike.some((base) => isWithin(content, base)) === (subtrees.tag === PERMITTED)
    );
  });
}

function isWithin(name: Buffer, { tag, content: base }: DerValue): boolean {
  if (tag === DNS_NAME) {
    const suffix = base.toString().toLowerCase();
    const text = name.toString().toLowerCase();
    return text === suffix || text.endsWith(suffix.replace(/^(?=[^.])/u, '.'));
  }
  const differs = (byte: number, at: number): number =>
    (byte ^ base.readUInt8(at)) & base.readUInt8(name.length + at);
  return base.length === 2 * name.length && !name.some(differs);
}
