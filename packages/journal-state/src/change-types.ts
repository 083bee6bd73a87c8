/** The types of a change that spans several scopes, such as a whole site. One entry contains all of it. */
import type { ComputeNodeId, VClusterId } from './basic-types.ts';

/** The values of a group apply to its nodes. They override the virtual cluster, and a node's own values override them. */
export interface GroupScope {
  /** The name of the group. */
  readonly Group: string;
}

/** Nodes with a common name. `null`: the group no longer exists. */
export interface NodeGroup {
  /** The name of the group. */
  readonly name: string;
  /** Sorted and without repeats. */
  readonly nodes: readonly ComputeNodeId[] | null;
  /** If groups declare the same key, the one with the higher order wins, and then the later name. Default: 0. */
  readonly order?: number;
}

/** Nodes that move from one virtual cluster to another. `null` means none. */
export interface NodesMove {
  /** The previous virtual cluster, or null for none. */
  readonly from: VClusterId | null;
  /** Sorted and without repeats. */
  readonly nodes: readonly ComputeNodeId[];
  /** The new virtual cluster, or null for none. */
  readonly to: VClusterId | null;
}
