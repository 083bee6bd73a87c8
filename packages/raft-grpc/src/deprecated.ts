/** Support for options of the first release. */
import { ServerCredentials } from '@grpc/grpc-js';
import { RaftGrpcError } from './errors.ts';

/** Throws `invalidOption` if the listener cannot use `serverCredentials`. */
export function checkServerCredentials(options: {
  readonly serverCredentials?: unknown;
  readonly serverTls?: unknown;
}): void {
  const { serverCredentials, serverTls } = options;
  if (serverCredentials === undefined) return;
  if (serverTls !== undefined)
    throw new RaftGrpcError('invalidOption', 'serverTls replaces serverCredentials: pass only serverTls');
  if (!(serverCredentials instanceof ServerCredentials)) {
    throw new RaftGrpcError(
      'invalidOption',
      'serverCredentials must be ServerCredentials of the same copy of @grpc/grpc-js: create them there, or pass serverTls',
    );
  }
}
