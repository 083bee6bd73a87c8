/** Explains why a connection to an endpoint failed. */
import { UNKNOWN_AUTHORITY } from '@pact-journal/rpc-server/internal/network';
import { CliError } from '../errors.ts';

const PORT_HINT = 'use the gRPC port, which is 9443 by default; if the server uses TLS, pass --ca FILE';

/** Matches the error of grpc-js for a failed connection, up to the end of the clause. */
const NO_CONNECTION =
  /No connection established(?:\. Last error: (?<last>.*?))?(?: \(\d{4}-[^)]*\))?(?:\. Resolution note: ?[^;)]*|$)/u;

/** Matches the last error of a connection to a server that does not use HTTP/2. */
const OTHER_PROTOCOL = /protocol error|ECONNRESET|EPIPE|EPROTO|socket hang up|closed|^Failed to connect$/iu;

const GRPC_UNIMPLEMENTED = 12;

/** Explains a failed call. Returns undefined if the endpoint is not the cause. */
export function endpointError(error: unknown, endpoints: readonly string[]): CliError | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error.name !== 'JournalClientError' && error.name !== 'BootStreamError') return undefined;
  const where = endpoints.join(', ');
  if (isUnimplemented(error)) {
    if (error.message.includes('the versions differ:')) return undefined;
    const method = /\/[\w.]+\/\w+/u.exec(error.message)?.[0] ?? 'of this command';
    const text = `${where} does not implement the method ${method}. Either it is a journal of the library, which lacks this feature, or the versions differ, or it is no journal: run this version of "pact-journal serve" there, or ${PORT_HINT}`;
    return new CliError('refused', text, { cause: error });
  }
  const untrusted = tlsProblem(error.message);
  if (untrusted !== undefined) return new CliError('refused', `${where}: ${untrusted}`, { cause: error });
  if (error.name === 'JournalClientError') return clientError(error);
  return bootError(error, where);
}

/** Explains a TLS error. Returns undefined for all other errors. */
function tlsProblem(message: string): string | undefined {
  // Other messages come from the server and describe the client.
  if (!NO_CONNECTION.test(message)) return undefined;
  const problem = TLS_PROBLEMS.find(([pattern]) => pattern.test(message));
  return problem?.[1];
}

/** Messages of OpenSSL and Node: https://nodejs.org/api/tls.html#x509-certificate-error-codes */
const TLS_PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/certificate has expired/iu, 'the certificate of the server has expired: renew it'],
  [
    /certificate is not yet valid/iu,
    'the certificate of the server is not valid yet: check the clocks of both machines',
  ],
  [UNKNOWN_AUTHORITY, 'the certificate of the server is from an unknown authority: pass --ca FILE'],
  [
    /does not match certificate's altnames|altnames/iu,
    'the certificate of the server is for another name: pass that name with --endpoint',
  ],
  [/wrong version number/iu, 'the server does not use TLS: omit --tls, --ca and --cert'],
  [/alert protocol version|unsupported protocol/iu, 'the server does not support TLS 1.3'],
];

export function isUnimplemented(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if ('grpcCode' in error && error.grpcCode === GRPC_UNIMPLEMENTED) return true;
  return 'code' in error && error.code === 'unsupported' && error.message.includes('does not implement');
}

/** Returns a handler of errors that gives the fallback if the server lacks the call. */
export const ifUnimplemented =
  <Fallback>(fallback: Fallback) =>
  (error: unknown): Fallback => {
    if (isUnimplemented(error)) return fallback;
    throw error;
  };

/** Improves the message of the client, which lists each endpoint and its error. */
function clientError(error: Error): CliError | undefined {
  const each = new RegExp(String.raw`cannot connect to (\S+) \((${NO_CONNECTION.source})\)`, 'gu');
  let replaced = false;
  const text = error.message.replaceAll(each, (all: string, endpoint: string, details: string) => {
    if (!speaksAnother(details)) return all;
    replaced = true;
    return `${endpoint} responds, but is not a gRPC server: ${PORT_HINT}`;
  });
  if (!replaced) return undefined;
  const message = text.replace(/: start the journal, .*$/u, '');
  return new CliError('unreachable', message, { cause: error });
}

function bootError(error: Error, where: string): CliError | undefined {
  const { message } = error;
  if (message.includes('ECONNREFUSED')) {
    const text = `no server listens on ${where}: start the journal, or pass another address with --endpoint`;
    return new CliError('unreachable', text, { cause: error });
  }
  if (speaksAnother(message)) {
    const text = `${where} responds, but is not a gRPC server: ${PORT_HINT}`;
    return new CliError('unreachable', text, { cause: error });
  }
  const system = /ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT/u.exec(message)?.[0];
  if (system === undefined && !NO_CONNECTION.test(message)) return undefined;
  const reason = system ?? 'no connection was established';
  return new CliError(
    'unreachable',
    `cannot connect to ${where} (${reason}): pass another address with --endpoint`,
    {
      cause: error,
    },
  );
}

function speaksAnother(details: string): boolean {
  const last = NO_CONNECTION.exec(details)?.groups?.['last'];
  return last !== undefined && OTHER_PROTOCOL.test(last);
}

const PERMISSION_DENIED = 7;

/** Returns undefined if the caller lacks a right. Throws for every other refusal. */
export async function unlessDenied<Result>(call: Promise<Result>): Promise<Result | undefined> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof Error && 'grpcCode' in error && error.grpcCode === PERMISSION_DENIED)
      return undefined;
    throw error;
  }
}
