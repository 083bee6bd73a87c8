export { deniedAccess, userName, type DeniedAccess } from '../denied-access.ts';
export { DEFAULT_DATA_DIR, localSocketPath, makeDirectory } from '../directories.ts';
export { listDirectory } from '../list-directory.ts';
export { lowerPriority } from '../priority.ts';
export { ignoreMissing, innermostReason, reasonOf, systemCode } from '../reason.ts';
export { replaceFile, replaceFileDurably, replaceFileSync, syncDirectory } from '../replace-file.ts';
