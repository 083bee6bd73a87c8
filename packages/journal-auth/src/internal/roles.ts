/** The table of roles, and the targets of requests. These names can change in any release. */
export { vclustersOf, authorize, rowOf } from '../authorizer.ts';
export { ENTRY_ROW, OPERATION_ROW, ROLES } from '../roles.ts';
export { approvalScopes, operationTargets, readingTargets, restoringTargets, changeIn } from '../targets.ts';
