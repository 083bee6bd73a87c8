/** Certificates for nodes without an agent, by `curl`: `POST /boot/enroll` and `POST /boot/renew`. */
import { status } from '@grpc/grpc-js';
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { enrollment } from '@pact-journal/journal-proto';
import { RpcError } from '@pact-journal/rpc-server';
import { channelBindingOf } from '@pact-journal/rpc-server/internal/network';
import { bindingIn } from '@pact-journal/journal-auth/internal/node-certificates';
import { ENROLL_PATH, RENEW_PATH } from '@pact-journal/journal-auth/internal/wire';
import { invalid } from '@pact-journal/journal/internal/member';
import type { FleetHost, NodeRequest } from '../host.ts';
import { answerAs, type HttpResponse } from '../requests/http-response.ts';
import type { NodeCertificates } from './certificates.ts';
import type { Applicant } from './evidence.ts';

const { enroll, renewCert } = enrollment.EnrollmentServiceDefinition;

const BODY_BYTES_MAX = 8 * 1024;
const INTERFACES_MAX = 64;
const FIRST_UNPRIVILEGED_PORT = 1024;

export class HttpCertificates {
  readonly #member: FleetHost;
  readonly #certificates: NodeCertificates;

  constructor(member: FleetHost, certificates: NodeCertificates) {
    this.#member = member;
    this.#certificates = certificates;
  }

  /** Answers with the certificate of the node, followed by the one of its authority. Returns false for other paths. */
  serve(request: NodeRequest): boolean {
    if (request.path === ENROLL_PATH)
      return answerAs(enroll.path, request, this.#enroll(request), this.#member);
    return (
      request.path === RENEW_PATH && answerAs(renewCert.path, request, this.#renew(request), this.#member)
    );
  }

  /** If the new key has signed the binding of this connection, the node continues on it. A copy of the request has another binding. */
  async #enroll(request: NodeRequest): Promise<HttpResponse> {
    const applicant = await applicantOf(request);
    const { connection } = request;
    const binding = connection && (connection.binding ?? channelBindingOf(connection.socket));
    const signed = bindingIn(Buffer.from(applicant.csr));
    // A TPM signs the same request again, on any connection, and that signature counts only once.
    const isCopy = signed !== undefined && signed !== binding && applicant.tpm === undefined;
    const enrolled = await this.#certificates.enroll({ ...applicant, isRoot: applicant.isRoot && !isCopy });
    if (connection?.destroyed !== false) return chainOf(enrolled);
    const { nodeId, certSerial: serial, keyHash, certExpiresAt } = enrolled;
    const node = {
      kind: 'node',
      nodeId,
      expiresAtMs: Date.parse(certExpiresAt),
      issued: { serial, keyHash },
    } as const;
    const isBound =
      signed !== undefined && signed === binding && this.#member.security.bind(connection.socket, node);
    return chainOf(enrolled, isBound ? { [HEADERS.bound]: 'yes' } : {});
  }

  async #renew(request: NodeRequest): Promise<HttpResponse> {
    const caller = this.#member.access.callerOf(request.identity);
    if (caller.kind !== 'node' || caller.issued === undefined)
      throw new RpcError(
        status.UNAUTHENTICATED,
        'use the certificate that the journal has issued to the node',
      );
    const csr = derOf(await request.body(BODY_BYTES_MAX));
    return chainOf(
      await this.#certificates.renew(caller.nodeId, caller.issued.serial, csr, { canProve: true }),
    );
  }
}

function chainOf(
  { signedCert, caChain }: enrollment.RenewCertResponse,
  headers: HttpResponse[1] = {},
): HttpResponse {
  return [200, { 'content-type': 'application/x-pem-file', ...headers }, [signedCert, caChain]];
}

async function applicantOf(request: NodeRequest): Promise<Applicant> {
  const { address = '', port = Infinity } = request;
  const header = (name: string): string => request.header(name)?.trim() ?? '';
  const [first, ...others] = header('mac-address')
    .split(/[\s,]+/u, INTERFACES_MAX)
    .filter((mac) => mac !== '')
    .map((mac_address) => ({ mac_address, bmc_serial: header('board-serial') }));
  if (first === undefined) throw invalid('the header mac-address is missing');
  const tpm = {
    key: Buffer.from(header('tpm-key'), 'base64'),
    signature: Buffer.from(header('tpm-signature'), 'base64'),
  };
  return {
    hardware: [first, ...others],
    csr: derOf(await request.body(BODY_BYTES_MAX)),
    address,
    isRoot: port < FIRST_UNPRIVILEGED_PORT,
    ...(header('tpm-key') === '' ? {} : { tpm }),
  };
}

/** Accepts PEM too, because `openssl req` writes it. */
function derOf(csr: Buffer): Buffer {
  const [, base64] =
    /-----BEGIN (?:NEW )?CERTIFICATE REQUEST-----([\s\S]+?)-----END/u.exec(String(csr)) ?? [];
  return base64 === undefined ? csr : Buffer.from(base64, 'base64');
}
