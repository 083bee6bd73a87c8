/**
 * A restored journal uses the numbers of its lost entries again, so an entry number means something only within one history.
 * Each stamp ends with the ID of its history, and each tag ends with its stamp. Nodes send them back unchanged.
 */

/** The first entry of a journal. Every restore keeps it, so two journals share a history exactly if they have the same origin. */
export interface JournalOrigin {
  /** The time of the entry, in milliseconds since 1970. */
  readonly beganMs: number;
  /** The end of its hash. */
  readonly digest: string;
}

/** The origin comes first, because nodes look for the history at the end. */
export function withHistory(stamp: string, history: string, origin: JournalOrigin | undefined): string {
  const mark = origin === undefined ? '' : `.j-${String(origin.beganMs)}-${origin.digest}`;
  return `${stamp}${mark}.h-${history}`;
}

/** Returns the origin in a stamp or a tag, or undefined if a member of version 0.21 or a journal without entries has made it. */
export function originIn(stamp: string): JournalOrigin | undefined {
  const [, beganMs, digest] = /\.j-(\d{1,15})-([\da-f]{16})\.h-[\da-f]+"?$/u.exec(stamp) ?? [];
  return digest === undefined ? undefined : { beganMs: Number(beganMs), digest };
}

/** Returns the history of a stamp or a tag, or undefined if it has none. */
export const historyIn = (stamp: string): string | undefined => /\.h-([\da-f]+)"?$/u.exec(stamp)?.[1];
