/** Reads the members from a log, for tools that run no node. */
export { membersAfter } from '../runtime/membership/logged-members.ts';
