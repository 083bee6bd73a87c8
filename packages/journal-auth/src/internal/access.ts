/** Callers, and the check of their calls. These names can change in any release. */
export { Access } from '../access.ts';
export { type Grant } from '../authorizer.ts';
export { authorOf, isReserved, NODE_ROLE, type Caller } from '../caller.ts';
export { isAuthError, revokedNode, type AuthReason } from '../errors.ts';
export { localRoot } from '../local-root.ts';
export { RefusalLog } from '../refusal-log.ts';
export { entryAuthor, reportedAuthor } from '../reported-author.ts';
