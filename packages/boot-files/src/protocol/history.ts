/**
 * A restored journal uses the numbers of its lost entries again, so an entry number means something only within one history.
 * Each stamp ends with the ID of its history, and each tag ends with its stamp. All versions of pact-node send them back unchanged.
 */

export const withHistory = (stamp: string, history: string): string => `${stamp}.h-${history}`;

/** Returns the history of a stamp or a tag, or undefined if an older member has made it. */
export const historyIn = (stamp: string): string | undefined => /\.h-([\da-f]+)"?$/u.exec(stamp)?.[1];
