/**
 * A part of a snapshot. Each record is one JSON document without newlines. The content of a full section never changes
 * under its key. The bytes belong to the journal: do not change or transfer them.
 */
export interface JournalSnapshotSection {
  /** Identifies the section within its snapshot. */
  readonly key: string;
  /** True if a section with this key always has the same records. */
  readonly sealed: boolean;
  /** True for a sealed part of the history that the journal can read back on demand. @internal */
  readonly cold?: boolean;
  /** Returns the encoded records of the section. */
  records(): Iterable<Uint8Array>;
}
