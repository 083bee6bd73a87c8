/** The registry of nodes that can get certificates from the journal. */
import { checkOwnHistory, nodeToEnroll, nodeWithHardware, withIssued } from '../apply/enrollment.ts';
import { certifiedName } from '../principals.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, Enrollment, HardwareIdentity, NodeAuthority } from '../types.ts';
import type { IssuedCertificate } from '../registry-types.ts';

/** A node of the registry. */
export interface RegisteredNode extends Enrollment {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
}

/** Read access to the nodes that can get certificates from the journal. */
export class NodeRegistry {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns undefined for a node that is not in the registry. */
  get(nodeId: ComputeNodeId): Enrollment | undefined {
    return this.#tables.nodes.get(nodeId)?.enrollment;
  }

  /** Returns all nodes of the registry, decommissioned ones included. */
  *all(): Generator<RegisteredNode, void, undefined> {
    const { nodes } = this.#tables;
    if (nodes.hasEnrollments)
      for (const { enrollment, node_id } of nodes.records()) if (enrollment) yield { node_id, ...enrollment };
  }

  /**
   * Returns the node that can get a certificate with this hardware. @throws JournalStateError `hardwareUnknown`,
   * `nodeActive` or `nodeRevoked`
   */
  toEnroll(hardware: HardwareIdentity): ComputeNodeId {
    return nodeToEnroll(this.#tables, hardware).node_id;
  }

  /** Like `toEnroll`, but also returns an `Active` node. @internal */
  withHardware(hardware: HardwareIdentity): RegisteredNode {
    const { enrollment, node_id } = nodeWithHardware(this.#tables, hardware);
    return { node_id, ...enrollment };
  }

  /** Returns what `get` will return after `RecordCertificates` with these certificates of the node. @internal */
  after(nodeId: ComputeNodeId, issued: readonly IssuedCertificate[]): Enrollment | undefined {
    const known = this.get(nodeId);
    return known && issued.reduce((before, next) => withIssued(before, next) ?? before, known);
  }

  /** Checks the node's quota. @throws JournalStateError `historyQuotaExceeded` if the node cannot add to the audit log. @internal */
  checkQuota(nodeId: ComputeNodeId): void {
    checkOwnHistory(this.#tables, nodeId);
  }

  /** Returns true if the principal is a user whose certificates were revoked. @internal */
  isRevokedUser(principal: string): boolean {
    const name = certifiedName(principal);
    return name !== undefined && this.#tables.revokedUsers.has(name);
  }

  /** The trusted authorities for certificates of nodes. They can have expired. */
  get authorities(): readonly NodeAuthority[] {
    return this.#tables.authorities.all();
  }
}
