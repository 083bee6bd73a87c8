/** Calls methods by their path, without a generated client. */
import { Client, Metadata, type ChannelCredentials, type ServiceError, type status } from '@grpc/grpc-js';

/** The end of a call. */
export interface Ended {
  readonly code: status;
  readonly details: string;
  /** The reason of a refusal by authentication, for programs. Undefined for other results. */
  readonly reason: string | undefined;
}

const asIs = (message: Buffer): Buffer => message;

/** Sends one message, and reads the response to its end. Works for unary and streaming methods. */
export function callPath(
  client: Client,
  path: string,
  message: Uint8Array = new Uint8Array(),
  metadata: Metadata = new Metadata(),
  timeoutMs = 10_000,
): Promise<Ended> {
  return new Promise((resolve) => {
    const call = client.makeBidiStreamRequest(path, asIs, asIs, metadata, {
      deadline: Date.now() + timeoutMs,
    });
    let failure: ServiceError | undefined;
    call.on('data', () => undefined);
    call.on('error', (error: ServiceError) => {
      failure = error;
    });
    call.on('status', ({ code, details, metadata: trailers }) => {
      const [reason] = (failure?.metadata ?? trailers).get('x-pact-auth-reason');
      resolve({ code, details, reason: reason?.toString() });
    });
    call.end(Buffer.from(message));
  });
}

/** `serverName` is the expected name in the certificate of the server. By default, it is the address. */
export function clientOf(address: string, credentials: ChannelCredentials, serverName?: string): Client {
  return new Client(address, credentials, {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_retries': 0,
    ...(serverName === undefined ? {} : { 'grpc.ssl_target_name_override': serverName }),
  });
}
