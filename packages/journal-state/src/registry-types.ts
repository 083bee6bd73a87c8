/** The types of the registry of nodes. */
import type { ComputeNodeId, Timestamp } from './basic-types.ts';

/**
 * - `Registered`: the hardware is known, and the node can get a certificate.
 * - `Active`: the node has a certificate.
 * - `Inactive`: the node has not been connected for some minutes. It can get a new certificate.
 * - `Revoked`: the node was decommissioned. All of its certificates are invalid.
 */
export const ENROLLMENT_STATES = ['Registered', 'Active', 'Inactive', 'Revoked'] as const;
/** The state of a node in the registry. */
export type EnrollmentState = (typeof ENROLLMENT_STATES)[number];

/** Identifies the hardware of a node. */
export interface HardwareIdentity {
  /** The MAC address that identifies the machine. */
  readonly mac_address: string;
  /** The serial number of the board. If it is empty in the registry, it matches every value. */
  readonly bmc_serial: string;
  /** More facts about the hardware. They do not identify it. */
  readonly extra?: Readonly<Record<string, string>>;
}

/** A certificate that the journal has issued to a node. */
export interface NodeCertificate {
  /** Unique, and at most 64 characters. */
  readonly serial: string;
  /** When the certificate expires. */
  readonly expires_at: Timestamp;
  /** SHA-256 of the public key in hexadecimal. So a stolen authority cannot replace the certificate by another one. */
  readonly key_hash: string;
}

/** Identifies a node at its next enrollment, in addition to its hardware values. @internal */
export interface EnrollmentPin {
  readonly kind: 'Address' | 'TpmKey';
  /** The source address, or the SHA-256 of the public key in hexadecimal. */
  readonly value: string;
}

/** A member has checked that a node may replace its certificate, even if the node is `Active`. @internal */
export interface EnrollmentProof {
  /** The serial of the newest certificate at the time of the check, or an empty text. */
  readonly replaces: string;
  /** Without it, the node keeps its pin. */
  readonly pin?: EnrollmentPin;
}

/** A certificate that a member has issued to a known node without waiting for a commit. @internal */
export interface IssuedCertificate {
  readonly node_id: ComputeNodeId;
  /** Identifies the registration that the member knew. */
  readonly registered_at: Timestamp;
  readonly issued_at: Timestamp;
  readonly kind: 'Enrollment' | 'Renewal';
  /** The serial of the certificate that the node has renewed. For an enrollment, the newest one that the member knew. */
  readonly replaces: string;
  readonly certificate: NodeCertificate;
  /** Without it, the node keeps its pin. */
  readonly pin?: EnrollmentPin;
}

/** What the registry contains about a node. */
export interface Enrollment {
  /** How far the node's enrollment has come. */
  readonly state: EnrollmentState;
  /** Null for a node that was decommissioned without being registered before. */
  readonly hardware: HardwareIdentity | null;
  /** The valid certificates from the journal, the newest first: at most two. */
  readonly certificates: readonly NodeCertificate[];
  /** When the node was registered. */
  readonly registered_at: Timestamp;
  /** The principal who registered the node. */
  readonly registered_by: string;
  /** When the node was last known to be connected. Null if it has never enrolled. */
  readonly last_seen: Timestamp | null;
  /** It lasts until the node is registered again. @internal */
  readonly pin?: EnrollmentPin;
}

/** An authority that issues certificates to nodes. Each member has its own one. */
export interface NodeAuthority {
  /** In PEM. */
  readonly certificate: string;
  /** When the certificate expires. */
  readonly expires_at: Timestamp;
}

/** A node, and when it was last connected. */
export interface SeenNode {
  /** The name of the compute node. */
  readonly node_id: ComputeNodeId;
  /** When a member last heard from the node. */
  readonly last_seen: Timestamp;
}
