/** A site in memory whose members issue real certificates, and the requests of its machines. */
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { Socket } from 'node:net';
import type { MethodDefinition } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { ENROLL_PATH, RENEW_PATH } from '@pact-journal/journal-auth/internal/wire';
import { enrollment } from '@pact-journal/journal-proto';
import type { CertificateSigner } from '../../src/host.ts';
import { asNode, send, settled, type Received, type Sent } from '../requests/http.ts';
import { ADMIN, aSite } from '../site.ts';

export const REGISTRY = enrollment.EnrollmentServiceDefinition;
export const MAC = '02:00:00:00:00:01';
export const OTHER_MAC = '02:00:00:00:00:02';
/** A request from any user of any machine. */
export const STRANGER = { address: '10.0.0.6', port: 40_000 };
const BINDING = 'a'.repeat(64);
const ROOT_PORT = 1023;

const signer: CertificateSigner = {
  keyIn: (request) => {
    try {
      return Promise.resolve({ key: requestedKey(Buffer.from(request, 'base64')).toString('base64') });
    } catch (error) {
      return Promise.resolve({ problem: String(error) });
    }
  },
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
export function certificateRequest(): Buffer {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const name = der(0x30, der(0x31, der(0x30, hex('0603550403'), der(0x0c, Buffer.from(BINDING)))));
  const info = der(0x30, hex('020100'), name, publicKey.export({ format: 'der', type: 'spki' }), der(0xa0));
  const signature = der(0x03, hex('00'), sign('sha256', info, privateKey));
  return der(0x30, info, hex('300a06082a8648ce3d040302'), signature);
}

export const certificateIn = ({ text }: Received) => new X509Certificate(text);
export const serialIn = (response: Received) => certificateIn(response).serialNumber.toLowerCase();

/** Returns `200`, or the status with the code of the refusal, such as `409 ALREADY_ACTIVE`. */
export const outcomeOf = ({ status, text }: Received) =>
  [status, ...(/^[A-Z_]+(?=:)/u.exec(text) ?? [])].join(' ');

export interface Application extends Sent {
  readonly binding?: string;
  readonly memberId?: number;
  readonly path?: string;
}

/** The node n1 is registered with `MAC`. By default, root sends its requests from 10.0.0.5 to the leader. */
export async function registeredSite({ members = 1, bmcSerial = '' } = {}) {
  const site = await aSite({ members, nodes: [] });
  const { group } = site;
  for (const { host } of group.members) {
    Object.assign(host.signer, signer);
    // A follower reaches the leader in memory, too.
    host.leaderClient.ask = host.askMember;
  }
  const call = <Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    caller: Caller = ADMIN,
  ) => settled(group, group.leader.call(caller, method, request));
  const enroll = ({ binding = BINDING, memberId, path = ENROLL_PATH, ...sent }: Application = {}) =>
    settled(
      group,
      send(memberId === undefined ? group.leader : group.member(memberId), path, {
        address: '10.0.0.5',
        port: ROOT_PORT,
        connection: { binding, destroyed: false, socket: new Socket() },
        body: sent.body ?? certificateRequest(),
        ...sent,
        headers: { 'mac-address': MAC, ...sent.headers },
      }).response,
    );
  const register = (nodeId: string, macAddress: string, serial = '') =>
    call(REGISTRY.registerNode, { nodeId, hardwareIdentity: { macAddress, bmcSerial: serial, extra: {} } });
  await register('n1', MAC, bmcSerial);
  return {
    site,
    call,
    enroll,
    register,
    renew: (serial: string, application: Application = {}) =>
      enroll({
        path: RENEW_PATH,
        identity: { ...asNode('n1'), issued: { serial, keyHash: '' } },
        ...application,
      }),
    inspect: (nodeId = 'n1', caller?: Caller) => call(REGISTRY.inspectNode, { nodeId }, caller),
    decommission: (force = false) => call(REGISTRY.decommissionNode, { nodeId: 'n1', force }),
    /** Returns the serials that the TLS port of a member accepts for n1. */
    accepted: (member = group.leader) =>
      member.parts.enrollment.issued.get('n1')?.certificates.map(({ serial }) => serial),
    /** Returns the texts of the audit log that begin with this word. */
    audited: (word: string) =>
      [...site.state.search.operationSteps({})].flatMap((each) =>
        each?.detail.startsWith(word) === true ? each.detail : [],
      ),
  };
}

/** Root on n1 has enrolled from 10.0.0.5, and has got the certificate with the serial `first`. */
export async function enrolledSite(options?: Parameters<typeof registeredSite>[0]) {
  const registry = await registeredSite(options);
  const request = certificateRequest();
  const first = serialIn(await registry.enroll({ body: request }));
  await registry.site.pass(1);
  return { ...registry, first, request };
}

export type Enrolled = Awaited<ReturnType<typeof enrolledSite>>;
