/** Only for the packages of pact-journal. These names can change in any release. */
export { DEFAULT_DATA_DIR, localSocketPath, makeDirectory } from '../host/directories.ts';
export { lowerPriority } from '../host/priority.ts';
export { reasonOf, systemCode } from '../host/reason.ts';
export { replaceFile, replaceFileDurably, replaceFileSync } from '../host/replace-file.ts';
