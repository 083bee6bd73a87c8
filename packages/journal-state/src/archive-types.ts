/** The types of the archive of audit records. */

/**
 * Audit records that have left the journal, and the backup that holds them. A part starts at the end of the part before it,
 * or at record 0.
 */
export interface ArchivedRange {
  /** When the backup was started. It identifies the backup even at another URL. */
  readonly backup_created_at: string;
  /** The position after the last record. */
  readonly end: number;
  /** The hash of the last record. The chain continues from it. */
  readonly hash: string;
  /** The time of the last record. */
  readonly timestamp: string;
  /** Where the archive is stored. */
  readonly url: string;
}
