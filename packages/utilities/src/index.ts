/** @internal */
export { DEFAULT_DATA_DIR, localSocketPath, makeDirectory } from './directories.ts';
/** @internal */
export { cutLongWords } from './long-words.ts';
/** @internal */
export { maskPasswords } from './passwords.ts';
/** @internal */
export { lowerPriority } from './priority.ts';
/** @internal */
export { ignoreMissing, innermostReason, reasonOf, systemCode } from './reason.ts';
/** @internal */
export { replaceFile, replaceFileDurably, replaceFileSync, syncDirectory } from './replace-file.ts';
/** @internal */
export { endsWithin, inSlices, runSlice } from './run-steps.ts';
/** @internal */
export { TimeSlicer } from './time-slicer.ts';
