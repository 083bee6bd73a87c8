/** The callers of the client port. */
import type { Identity, PrincipalType } from '@pact-journal/journal-state';
import { AuthError } from './errors.ts';

/** A person or a program with a token or a certificate. */
export interface User {
  readonly kind: 'user';
  /** The subject of the token, or `cert:` and the name in the certificate. */
  readonly principal: string;
  /** A name for people to read. It can change, so compare only `principal`. */
  readonly name?: string;
  readonly principalType: PrincipalType;
  /** The roles in the token. The table of roles does not contain all of them. */
  readonly roles: readonly string[];
  /** Describes the credential, for `whoami`. @internal */
  readonly origin?: string;
  /** Where each role comes from. The default is `origin`. @internal */
  readonly roleOrigins?: Readonly<Record<string, string>>;
  /** Why some or all roles are missing, and what to do. @internal */
  readonly noRoleReason?: string;
  /** End of the credential, in milliseconds of Date.now. */
  readonly expiresAtMs: number;
}

/** A compute node, identified by its certificate or by its token. */
export interface ComputeNode {
  readonly kind: 'node';
  readonly nodeId: string;
  readonly expiresAtMs: number;
  /**
   * Identifies a certificate that a member has issued. Undefined for all other credentials.
   * @internal
   */
  readonly issued?: { readonly serial: string; readonly keyHash: string };
}

/** A member with its own call, identified by its certificate. */
export interface MemberNode {
  readonly kind: 'member';
  readonly memberId: number;
  readonly expiresAtMs: number;
}

/** A caller without credentials. It can only call the methods that need none. */
export interface Stranger {
  readonly kind: 'stranger';
  readonly address: string;
  readonly expiresAtMs: number;
}

/** Any caller, if authentication is off. */
export interface UnauthenticatedCaller {
  readonly kind: 'unauthenticated';
  readonly expiresAtMs: number;
}

export type Caller = User | ComputeNode | MemberNode | Stranger | UnauthenticatedCaller;

export const UNAUTHENTICATED: UnauthenticatedCaller = { kind: 'unauthenticated', expiresAtMs: Infinity };

/** The role in the entries of compute nodes. */
export const NODE_ROLE = 'pact-agent';

/** Names that tokens cannot have, because they belong to the journal, compute nodes, members and certificates. */
const RESERVED = /^(?:(?:system|node|member|cert):|root@member-)/i;
const PRINCIPAL_LENGTH_MAX = 256;

/** Throws `tokenClaims` for a reserved or invalid name. */
export function checkPrincipal(principal: string): void {
  if (principal === '' || principal.length > PRINCIPAL_LENGTH_MAX || /[\p{Cc}\p{Cf}]/u.test(principal)) {
    const right = `1 to ${String(PRINCIPAL_LENGTH_MAX)} printable characters`;
    throw new AuthError('tokenClaims', `the token's subject must have ${right}`);
  }
  if (isReserved(principal)) throw new AuthError('tokenClaims', "the token's subject is a reserved name");
}

/** Returns true for the names of the journal, compute nodes, members and certificates. */
export function isReserved(principal: string): boolean {
  return RESERVED.test(principal.trim());
}

/** Returns a unique name for logs and limits. */
export function callerName(caller: Caller): string {
  switch (caller.kind) {
    case 'user':
      return `user:${caller.principal}`;
    case 'node':
      return `node:${caller.nodeId}`;
    case 'member':
      return `member:${String(caller.memberId)}`;
    case 'stranger':
      return `address:${caller.address}`;
    case 'unauthenticated':
      return 'unauthenticated';
  }
}

/**
 * Returns the author of the caller's changes, with the role that allows them. Undefined without authentication, and
 * then the request contains the author.
 */
export function authorOf(caller: Caller, role: string): Identity | undefined {
  switch (caller.kind) {
    case 'user':
      return { principal: caller.principal, principal_type: caller.principalType, role };
    case 'node':
      return nodeIdentity(caller.nodeId);
    case 'member':
      return {
        principal: `member:${String(caller.memberId)}`,
        principal_type: 'Service',
        role: 'pact-member',
      };
    case 'stranger':
    case 'unauthenticated':
      return undefined;
  }
}

/** Returns the author of what a compute node does itself. */
function nodeIdentity(nodeId: string): Identity {
  return { principal: `node:${nodeId}`, principal_type: 'Agent', role: NODE_ROLE };
}

/** Encodes a caller as metadata between members. Other callers cannot send it. */
export function encodeCaller(caller: Caller): string {
  // The origins could exceed the limit for headers, and the leader does not need them.
  return Buffer.from(JSON.stringify({ ...caller, roleOrigins: undefined })).toString('base64url');
}

/** Throws `callerForged` if the text is not from {@link encodeCaller}. */
export function decodeCaller(text: string): Caller {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString('utf8'));
    if (isCaller(value)) return value;
  } catch {
    // Handled below, like every other invalid text.
  }
  throw new AuthError('callerForged', 'invalid description of the caller');
}

const TYPES: readonly unknown[] = ['Human', 'Agent', 'Service'] satisfies readonly PrincipalType[];

function isCaller(value: unknown): value is Caller {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return false;
  if (!('expiresAtMs' in value) || typeof value.expiresAtMs !== 'number') return false;
  switch (value.kind) {
    case 'user':
      return (
        'principal' in value &&
        typeof value.principal === 'string' &&
        'principalType' in value &&
        TYPES.includes(value.principalType) &&
        'roles' in value &&
        Array.isArray(value.roles) &&
        value.roles.every((role) => typeof role === 'string')
      );
    case 'node':
      return 'nodeId' in value && typeof value.nodeId === 'string';
    case 'member':
      return 'memberId' in value && typeof value.memberId === 'number';
    default:
      return false;
  }
}
