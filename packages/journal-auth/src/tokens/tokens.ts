/** Verifies bearer tokens. */
import { hash } from 'node:crypto';
import { errors, jwtVerify, type JWTPayload } from 'jose';
import { LRUCache } from 'lru-cache';
import { callerName, type ComputeNode, type User } from '../caller.ts';
import { AuthError, isAuthError, type AuthReason } from '../errors.ts';
import { callerOf, claimAt, type ClaimMapping } from './claims.ts';
import type { IssuerKeys } from './issuer-keys.ts';

export interface TokenVerifierOptions extends ClaimMapping {
  readonly issuer: string;
  readonly audience: string;
  readonly algorithms: readonly string[];
  readonly clockSkewMs: number;
  readonly keys: Pick<IssuerKeys, 'key'>;
}

/** Number of verified tokens in the cache. The next call with the same token then needs only a hash. */
const REMEMBERED_MAX = 16_384;

export class TokenVerifier {
  readonly #options: TokenVerifierOptions;
  readonly #good = new LRUCache<string, User | ComputeNode>({ max: REMEMBERED_MAX });
  /** Tokens that are being verified. Simultaneous calls with the same token share one verification. */
  readonly #pending = new Map<string, Promise<User | ComputeNode>>();
  #generation = 0;

  constructor(options: TokenVerifierOptions) {
    this.#options = options;
  }

  /** Returns immediately if the token is known. Throws {@link AuthError}. */
  verify(token: string): User | ComputeNode | Promise<User | ComputeNode> {
    const key = hash('sha256', token, 'base64');
    const known = this.#good.get(key);
    if (known === undefined) return this.#pending.get(key) ?? this.#begin(token, key);
    if (known.expiresAtMs > Date.now()) return known;
    this.#good.delete(key);
    throw new AuthError('tokenExpired', 'the token has expired: log in again', { caller: callerName(known) });
  }

  /** Changes when earlier tokens can have become invalid. */
  get generation(): number {
    return this.#generation;
  }

  /** Clears the cache. */
  forget(): void {
    this.#generation += 1;
    this.#good.clear();
    this.#pending.clear();
  }

  #begin(token: string, key: string): Promise<User | ComputeNode> {
    const verification = this.#verify(token, key).finally(() => {
      if (this.#pending.get(key) === verification) this.#pending.delete(key);
    });
    this.#pending.set(key, verification);
    return verification;
  }

  async #verify(token: string, key: string): Promise<User | ComputeNode> {
    const { issuer, audience, algorithms, clockSkewMs, keys } = this.#options;
    const generation = this.#generation;
    try {
      const { payload } = await jwtVerify(token, keys.key, {
        issuer,
        audience,
        algorithms: [...algorithms],
        clockTolerance: clockSkewMs / 1_000,
        requiredClaims: ['exp', 'sub'],
      });
      const caller = callerOf(payload, this.#options, Number(payload.exp) * 1_000 + clockSkewMs);
      if (generation !== this.#generation) return caller; // The keys have changed during the verification.
      this.#good.set(key, caller);
      return caller;
    } catch (error) {
      throw isAuthError(error) ? error : tokenError(error, this.#options);
    }
  }
}

const SHOWN_LENGTH_MAX = 256;

/** Explains a claim with a wrong value. The signature is valid, so the value comes from the provider. */
function mismatch(
  { claim, payload }: errors.JWTClaimValidationFailed,
  { issuer, audience }: TokenVerifierOptions,
): readonly [AuthReason, string] {
  const value = payload[claim];
  const actual = value === undefined ? 'missing' : JSON.stringify(value).slice(0, SHOWN_LENGTH_MAX);
  if (claim === 'iss')
    return ['tokenIssuer', `the token's issuer is ${actual}, but auth.issuer is ${JSON.stringify(issuer)}`];
  if (claim === 'aud') {
    const remedy = 'let the provider add it, or change auth.audience';
    return [
      'tokenAudience',
      `the token's audience is ${actual}, but this journal needs ${JSON.stringify(audience)}: ${remedy}`,
    ];
  }
  return (claim === 'nbf' || claim === 'iat') && typeof value === 'number'
    ? ['tokenNotYetValid', 'the token is not valid yet']
    : ['tokenClaims', `the token's claim ${claim} is missing or invalid`];
}

/** Returns the name of the owner of a token with a valid signature, in the form of {@link callerName}. */
function ownerOf(claims: JWTPayload, nodeClaim: string): { readonly caller?: string } {
  const [nodeId, sub] = [claimAt(claims, nodeClaim), claims.sub];
  if (typeof nodeId === 'string') return { caller: `node:${nodeId}`.slice(0, SHOWN_LENGTH_MAX) };
  return typeof sub === 'string' ? { caller: `user:${sub}`.slice(0, SHOWN_LENGTH_MAX) } : {};
}

function tokenError(error: unknown, options: TokenVerifierOptions): AuthError {
  const { nodeClaim } = options;
  // The signature is checked before the claims.
  if (error instanceof errors.JWTExpired)
    return new AuthError(
      'tokenExpired',
      'the token has expired: log in again',
      ownerOf(error.payload, nodeClaim),
    );
  if (error instanceof errors.JWTClaimValidationFailed)
    return new AuthError(...mismatch(error, options), ownerOf(error.payload, nodeClaim));
  if (error instanceof errors.JOSEAlgNotAllowed)
    return new AuthError(
      'tokenAlgorithm',
      'the token is signed with an algorithm that this journal does not accept',
    );
  if (error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWKSMultipleMatchingKeys)
    return new AuthError(
      'tokenKeyUnknown',
      'the token is signed with a key that its issuer does not publish',
    );
  if (error instanceof errors.JWSSignatureVerificationFailed)
    return new AuthError('tokenSignature', 'the signature of the token is wrong');
  return new AuthError('tokenMalformed', 'the token is not a signed JSON Web Token');
}
