import type { NodeId } from '../../core/types.ts';

/** Shows whether a node participates, and which members prevent that or are excluded. */
export interface Participation {
  /**
   * Why this node does not participate yet; undefined if it does.
   *
   * - `bootstrapping`: a new group waits for all members of the bootstrap list
   * - `dataLost`: this node lost data, and too few members have answered
   * - `starting`: the node waits up to an election timeout for answers
   * - `joining`: the node has no data and is not a voter yet
   * - `replaced`: another group was restored from the data of this one, and replaces it
   * - `duplicate`: this group was founded although an older one has this node as a voter; the node has stopped serving for good
   */
  readonly waiting:
    'bootstrapping' | 'dataLost' | 'starting' | 'joining' | 'replaced' | 'duplicate' | undefined;
  /** Members that have not answered. */
  readonly unresponsive: readonly NodeId[];
  /** Members that have answered, but lost data and wait too. */
  readonly recovering: readonly NodeId[];
  /** Members whose data belongs to another group. */
  readonly otherGroup: readonly NodeId[];
  /**
   * Members with a committed entry that differs from this node's entry at the same index. This happens if a member with
   * an old copy of its data voted while no other member with the entry was running. They no longer receive entries.
   */
  readonly conflicting: readonly NodeId[];
  /** New members with another bootstrap list, or with other restored data. */
  readonly bootstrapMismatch: readonly NodeId[];
  /** Other members that veto the new group. Missing if there are none. @internal */
  readonly vetoing?: readonly NodeId[];
}
