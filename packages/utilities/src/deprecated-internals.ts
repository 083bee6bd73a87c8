/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export { DEFAULT_DATA_DIR, localSocketPath, makeDirectory } from './directories.ts';
export { cutLongWords } from './long-words.ts';
export { maskPasswords } from './passwords.ts';
export { lowerPriority } from './priority.ts';
export { ignoreMissing, innermostReason, reasonOf, systemCode } from './reason.ts';
export { replaceFile, replaceFileDurably, replaceFileSync, syncDirectory } from './replace-file.ts';
export { endsWithin, inSlices, runSlice } from './run-steps.ts';
export { TimeSlicer } from './time-slicer.ts';
