/** Explains why an OpenID provider refused a request, or why it cannot be reached. */
import { innermostReason } from '@pact-journal/utilities/internal/system';
import { UNKNOWN_AUTHORITY } from '@pact-journal/rpc-server/internal/network';

/** Returns true if the provider responded and refused the request. Its reason is in two fields (RFC 6749). */
export function isRefusal(
  error: unknown,
): error is Error & { readonly error: string; readonly error_description?: string } {
  return error instanceof Error && 'error' in error && typeof error.error === 'string';
}

export function providerError(error: unknown): string {
  if (isRefusal(error))
    return [error.error, error.error_description].filter((text) => text !== undefined).join(': ');
  if (!(error instanceof Error)) return String(error);
  if (error.cause instanceof Response) return `the response is HTTP ${String(error.cause.status)}`;
  const reason = innermostReason(error);
  return UNKNOWN_AUTHORITY.test(reason)
    ? 'its certificate is from an unknown authority: set NODE_EXTRA_CA_CERTS to the file of this authority'
    : reason;
}
