/**
 * The oldest release that a member works with. The handshake of this package has no version, so a member recognizes an older
 * process only by the level that it announces.
 */
const OLDEST_RELEASE = '0.21';

/** Returns the first part of a refusal. `who` names the refused process. */
export function describeOldRelease(who: string): string {
  return `the group works with version ${OLDEST_RELEASE} of @pact-journal/raft and later, but ${who} runs a version before 0.15`;
}
