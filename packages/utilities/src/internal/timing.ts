export { endsWithin, inSlices, runSlice } from '../run-steps.ts';
export { TimeSlicer } from '../time-slicer.ts';
export { backoffMs, doubled, pause, untilAborted } from '../waiting.ts';
