/** Verifies bearer tokens. */
import { hash } from 'node:crypto';
import { errors, jwtVerify, type JWTPayload } from 'jose';
import type { PrincipalType } from '@pact-journal/journal-state';
import { callerName, checkPrincipal, type ComputeNode, type User } from '../caller.ts';
import { AuthError, isAuthError, type AuthReason } from '../errors.ts';
import type { IssuerKeys } from './issuer-keys.ts';
import { isOfProgram } from './programs.ts';

export interface TokenVerifierOptions {
  readonly issuer: string;
  readonly audience: string;
  readonly algorithms: readonly string[];
  readonly clockSkewMs: number;
  readonly rolesClaim: string;
  readonly nodeClaim: string;
  readonly keys: Pick<IssuerKeys, 'key'>;
}

/** Number of verified tokens in the cache. The next call with the same token then needs only a hash. */
const REMEMBERED_MAX = 16_384;
const ROLES_MAX = 64;
const NODE_ID = /^[A-Za-z0-9._:-]{1,253}$/;

export class TokenVerifier {
  readonly #options: TokenVerifierOptions;
  readonly #good = new Map<string, User | ComputeNode>();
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
    const { issuer, audience, algorithms, clockSkewMs, keys, nodeClaim } = this.#options;
    const generation = this.#generation;
    try {
      const { payload } = await jwtVerify(token, keys.key, {
        issuer,
        audience,
        algorithms: [...algorithms],
        clockTolerance: clockSkewMs / 1_000,
        requiredClaims: ['exp', 'sub'],
      });
      const caller = this.#callerOf(payload);
      if (generation !== this.#generation) return caller; // The keys have changed during the verification.
      if (this.#good.size >= REMEMBERED_MAX) this.#good.delete(this.#good.keys().next().value ?? '');
      this.#good.set(key, caller);
      return caller;
    } catch (error) {
      throw isAuthError(error) ? error : tokenError(error, nodeClaim);
    }
  }

  #callerOf(claims: JWTPayload): User | ComputeNode {
    const { rolesClaim, nodeClaim, clockSkewMs } = this.#options;
    const expiresAtMs = Number(claims.exp) * 1_000 + clockSkewMs;
    const nodeId = claims[nodeClaim];
    if (nodeId !== undefined) {
      if (typeof nodeId !== 'string' || !NODE_ID.test(nodeId))
        throw new AuthError(
          'tokenClaims',
          `the token's claim ${nodeClaim} is not the name of a compute node`,
        );
      return { kind: 'node', nodeId, expiresAtMs };
    }
    const principal = claims.sub;
    if (typeof principal !== 'string') throw new AuthError('tokenClaims', 'the token has no subject');
    checkPrincipal(principal);
    const roles = rolesOf(claims[rolesClaim], rolesClaim);
    return {
      kind: 'user',
      principal,
      principalType: principalTypeOf(claims, roles),
      roles,
      expiresAtMs,
    };
  }
}

/** Returns one role, or a list of roles. */
function rolesOf(claim: unknown, name: string): readonly string[] {
  if (claim === undefined) return [];
  const roles: readonly unknown[] = Array.isArray(claim) ? claim : [claim];
  if (roles.length > ROLES_MAX || !roles.every((role) => typeof role === 'string'))
    throw new AuthError(
      'tokenClaims',
      `the token's claim ${name} must be a role or a list of at most ${String(ROLES_MAX)}`,
    );
  return roles.map(String);
}

const TYPES: Readonly<Record<string, PrincipalType>> = { human: 'Human', agent: 'Agent', service: 'Service' };

/** Uses a claim of the journal, or else the marks of the provider and the role. */
function principalTypeOf(claims: JWTPayload, roles: readonly string[]): PrincipalType {
  const said = claims['pact_principal_type'];
  if (said !== undefined) {
    const type = typeof said === 'string' ? TYPES[said.toLowerCase()] : undefined;
    if (type !== undefined) return type;
    throw new AuthError(
      'tokenClaims',
      "the token's claim pact_principal_type must be human, agent or service",
    );
  }
  const isProgram = isOfProgram(claims) || roles.some((role) => role.startsWith('pact-service-'));
  return isProgram ? 'Service' : 'Human';
}

const CLAIMS: Readonly<Record<string, readonly [AuthReason, string]>> = {
  iss: ['tokenIssuer', 'the token is from another issuer than auth.issuer'],
  aud: ['tokenAudience', 'the token is for another service: it has another audience'],
  nbf: ['tokenNotYetValid', 'the token is not valid yet'],
  iat: ['tokenNotYetValid', 'the token is not valid yet'],
};

const CALLER_LENGTH_MAX = 256;

/** Returns the name of the owner of a token with a valid signature, in the form of {@link callerName}. */
function ownerOf(claims: JWTPayload, nodeClaim: string): { readonly caller?: string } {
  const { [nodeClaim]: nodeId, sub } = claims;
  if (typeof nodeId === 'string') return { caller: `node:${nodeId}`.slice(0, CALLER_LENGTH_MAX) };
  return typeof sub === 'string' ? { caller: `user:${sub}`.slice(0, CALLER_LENGTH_MAX) } : {};
}

function tokenError(error: unknown, nodeClaim: string): AuthError {
  // The signature is checked before the claims.
  if (error instanceof errors.JWTExpired)
    return new AuthError(
      'tokenExpired',
      'the token has expired: log in again',
      ownerOf(error.payload, nodeClaim),
    );
  if (error instanceof errors.JWTClaimValidationFailed) {
    const owner = ownerOf(error.payload, nodeClaim);
    const known = error.reason === 'check_failed' ? CLAIMS[error.claim] : undefined;
    if (known !== undefined) return new AuthError(...known, owner);
    const missing = error.reason === 'missing' ? CLAIMS[error.claim] : undefined;
    if (missing !== undefined)
      return new AuthError(missing[0], `the token has no claim ${error.claim}`, owner);
    return new AuthError('tokenClaims', `the token's claim ${error.claim} is missing or invalid`, owner);
  }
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
