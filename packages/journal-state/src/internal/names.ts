export { foldSteps } from '../parse/fold-names.ts';
export { hasFoldedLists, withListLengths } from '../parse/folded-lists.ts';
export { mistakeInNodeNames } from '../parse/node-names.ts';
export { hostListOf, NodeSet, nodeSetOf } from '../parse/node-set.ts';
export * from '../principals.ts';
export type { EnrollmentProof, IssuedCertificate } from '../registry-types.ts';
