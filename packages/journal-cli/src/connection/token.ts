/** Finds the token for a command. */
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { hasSettings } from './contexts.ts';
import { isRefusal, providerError } from './provider-errors.ts';
import { SavedLogins } from './saved-logins.ts';

/** A token with less time than this is renewed first. */
const REMAINING_MS_MIN = 30_000;

/**
 * Returns the given token, or else the one of `pact-journal login`. Renews it if it expires soon. Returns undefined if
 * there is none, or if the command uses a certificate.
 */
export async function tokenOf({
  env,
  globals,
}: Pick<CliContext, 'env' | 'globals'>): Promise<string | undefined> {
  const { endpoints, tls, token } = globals;
  if (token !== undefined || tls?.cert !== undefined || !hasSettings(env)) return token;
  const logins = new SavedLogins(env);
  const login = await logins.find(endpoints);
  if (login === undefined) return undefined;
  const isValid = (expiresAtMs: number): boolean => expiresAtMs - REMAINING_MS_MIN > Date.now();
  if (isValid(login.expires_at_ms)) return login.access_token;
  if (login.refresh_token === undefined) throw ended();
  const { refresh } = await import('./openid.ts');
  try {
    const renewed = { ...login, ...(await refresh(login)) };
    await logins.save(renewed);
    return renewed.access_token;
  } catch (error) {
    // Another command can have renewed it at the same time.
    const present = await logins.find(endpoints);
    if (present !== undefined && isValid(present.expires_at_ms)) return present.access_token;
    if (isRefusal(error)) throw ended(error);
    const reason = providerError(error);
    throw new CliError('unreachable', `cannot renew your login at ${login.issuer}: ${reason}`, {
      cause: error,
    });
  }
}

function ended(cause?: unknown): CliError {
  const reason = cause === undefined ? '' : ` (${providerError(cause)})`;
  return new CliError('refused', `your login has ended${reason}: run pact-journal login`, { cause });
}
