/** A reason why a member must not found a cluster. */
export interface Obstacle {
  /**
   * - `earlierJournal`: the member has no data, but its cluster has had a journal
   * - `unchecked`: the member has no data, and cannot read its backup store
   * - `formerLeader`: the member was restored, but the cluster that it replaces has a leader
   */
  readonly kind: 'earlierJournal' | 'unchecked' | 'formerLeader';
  /** One line with the reason and the remedies. */
  readonly message: string;
}
