export { endsWithin, inSlices, runSlice } from '../run-steps.ts';
export { TimeSlicer } from '../time-slicer.ts';
export { backoffMs, doubled, orAfter, pause, Sleepers, untilAborted } from '../waiting.ts';
