/** Only for the packages of pact-journal. These names can change in any release. */
export { sizeBytesMaxOf } from '../apply/commands.ts';
export { addedInVersion5, addedInVersion7, missingFeature } from '../apply/features.ts';
export { exceedsSmallLimits } from '../apply/large.ts';
export { decodeBase64, decodeBase64With } from '../base64.ts';
export * from '../limits.ts';
export { parseChange } from '../parse/change.ts';
export * from '../parse/change-parts.ts';
export { AUDIT_CURSOR } from '../parse/features.ts';
export { fileFieldsWith, hasSiteFields, reactionsOf } from '../parse/file-spec.ts';
export * from '../parse/rules.ts';
export { sizeLimits } from '../parse/sizes.ts';
export { fileTargets, type FilePlan, type FileTarget } from '../query/file-targets.ts';
export { filePlanOf } from '../query/secrecy.ts';
export type { Decrypt, SecretCommand } from '../secret-types.ts';
