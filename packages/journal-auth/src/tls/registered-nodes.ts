/** Decides which compute nodes are valid callers, with the registry of this member. */
import { X509Certificate } from 'node:crypto';
import type { NodeRegistry } from '@pact-journal/journal-state';
import type { TlsPeer } from '@pact-journal/rpc-server/internal/network';
import type { ComputeNode } from '../caller.ts';
import { AuthError, revokedNode } from '../errors.ts';
import { verificationError } from './certificates.ts';

export interface RegisteredNodesOptions {
  /** Returns the present registry of this member. */
  readonly registry: () => Pick<NodeRegistry, 'authorities' | 'get'>;
  /** Resolves when the registry can decide about a certificate that it does not contain. */
  readonly find: (nodeId: string, serial: string) => Promise<unknown>;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
}

function refuseForNow(): never {
  throw new AuthError(
    'memberBehind',
    'this member cannot check the certificate at the moment: try another member',
  );
}

export class RegisteredNodes {
  readonly #options: RegisteredNodesOptions;
  #published: NodeRegistry['authorities'] = [];
  #authorities: readonly X509Certificate[] = [];

  constructor(options: RegisteredNodesOptions) {
    this.#options = options;
  }

  /** The authorities of all members. The array changes only if one is added. */
  get authorities(): readonly X509Certificate[] {
    const published = this.#options.registry().authorities;
    if (published !== this.#published) {
      this.#published = published;
      this.#authorities = published.map(({ certificate }) => new X509Certificate(certificate));
    }
    return this.#authorities;
  }

  /** Returns true if a member has issued the certificate. @throws AuthError if the certificate has expired */
  hasIssued(peer: TlsPeer): boolean {
    if (!this.authorities.some((each) => peer.isIssuedBy(each))) return false;
    const { certificate } = peer;
    const now = Date.now();
    if (certificate.validToDate.getTime() <= now) throw verificationError('CERT_HAS_EXPIRED');
    if (certificate.validFromDate.getTime() > now) throw verificationError('CERT_NOT_YET_VALID');
    return true;
  }

  isRevoked(nodeId: string): boolean {
    return this.#options.registry().get(nodeId)?.state === 'Revoked';
  }

  isCurrent(node: ComputeNode): boolean {
    return !this.isRevoked(node.nodeId) && this.#isValid(node);
  }

  /**
   * Returns the node if its credential is valid. A member can get the call of a node before it has applied the
   * certificate of this node, so it can have to wait. @throws AuthError, or rejects with one
   */
  check(node: ComputeNode): ComputeNode | Promise<ComputeNode> {
    const { catchUp, find } = this.#options;
    if (this.isCurrent(node)) return node;
    // A decommissioned node can be registered again.
    const isRevoked = this.isRevoked(node.nodeId);
    return (isRevoked ? catchUp() : find(node.nodeId, node.issued?.serial ?? '')).then(() => {
      if (this.isRevoked(node.nodeId)) throw revokedNode(node.nodeId);
      if (this.#isValid(node)) return node;
      const what = `the certificate of node ${node.nodeId} is no longer valid`;
      throw new AuthError('certificateReplaced', `${what}: use the newest one, or enroll again`);
    }, refuseForNow);
  }

  /** Resolves when this member knows the authorities that all members have published. Rejects with an AuthError. */
  learnAuthorities(): Promise<unknown> {
    return this.#options.catchUp().catch(refuseForNow);
  }

  /** The registry contains only the certificates of members. */
  #isValid({ issued, nodeId }: ComputeNode): boolean {
    if (issued === undefined) return true;
    const { certificates = [] } = this.#options.registry().get(nodeId) ?? {};
    return certificates.some(
      ({ key_hash, serial }) => serial === issued.serial && key_hash === issued.keyHash,
    );
  }
}
