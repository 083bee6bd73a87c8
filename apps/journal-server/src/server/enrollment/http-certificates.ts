/** Certificates for nodes without an agent, by `curl`: `POST /boot/enroll` and `POST /boot/renew`. */
import { status } from '@grpc/grpc-js';
import { enrollment } from '@pact-journal/journal-proto';
import { RpcError, type GetRequest } from '@pact-journal/rpc-server';
import { ENROLL_PATH, RENEW_PATH } from '@pact-journal/journal-auth/internal/wire';
import type { Access, Caller } from '@pact-journal/journal-auth/internal/access';
import { answerAs, type HttpResponse, type HttpResponseContext } from '../rpc/http-response.ts';
import { invalid } from '../services/context.ts';
import type { NodeCertificates } from './certificates.ts';
import type { Applicant } from './evidence.ts';

const { enroll, renewCert } = enrollment.EnrollmentServiceDefinition;

export interface HttpCertificatesOptions extends HttpResponseContext {
  readonly access: Access;
  readonly certificates: NodeCertificates;
}

const BODY_BYTES_MAX = 8 * 1024;
const INTERFACES_MAX = 64;
const FIRST_UNPRIVILEGED_PORT = 1024;

export const isCertificatePath = (path: string): boolean => path === ENROLL_PATH || path === RENEW_PATH;

export class HttpCertificates {
  readonly #options: HttpCertificatesOptions;

  constructor(options: HttpCertificatesOptions) {
    this.#options = options;
  }

  /** Answers with the certificate of the node, followed by the one of its authority. */
  serve(request: GetRequest<Caller>): void {
    const { path } = request.path === ENROLL_PATH ? enroll : renewCert;
    const answer = this.#issue(request).then(({ signedCert, caChain }): HttpResponse => [
      200,
      { 'content-type': 'application/x-pem-file' },
      [signedCert, caChain],
    ]);
    answerAs(path, request, answer, this.#options);
  }

  async #issue(request: GetRequest<Caller>): Promise<enrollment.RenewCertResponse> {
    const { access, certificates } = this.#options;
    if (request.path === ENROLL_PATH) return certificates.enroll(await applicantOf(request));
    const caller = access.callerOf(request.identity);
    if (caller.kind !== 'node' || caller.issued === undefined)
      throw new RpcError(
        status.UNAUTHENTICATED,
        'use the certificate that the journal has issued to the node',
      );
    const csr = derOf(await request.body(BODY_BYTES_MAX));
    return certificates.renew(caller.nodeId, caller.issued.serial, csr, { canProve: true });
  }
}

async function applicantOf(request: GetRequest<Caller>): Promise<Applicant> {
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
