/** The types that all other types use. */

/** A time in RFC 3339, in UTC with milliseconds: `2026-11-24T08:00:00.000Z`. Its text order is the order in time. */
export type Timestamp = string;

/** The name of a virtual cluster. */
export type VClusterId = string;
/** Stands for the configuration of nodes without a virtual cluster, which is the global one. */
export const NO_VCLUSTER: VClusterId = '';
/** The name of a compute node. Members have other IDs. */
export type ComputeNodeId = string;

/** Whether an author is a person or a program. */
export type PrincipalType = 'Human' | 'Agent' | 'Service';

/** An author: the subject of an OpenID token, or the system itself (`system:journal`). */
export interface Identity {
  /** The name or the subject of the person or program. */
  readonly principal: string;
  /** Whether it is a person, an agent or a service. */
  readonly principal_type: PrincipalType;
  /** The role in which it acts, such as `pact-ops-ml`. */
  readonly role: string;
}
