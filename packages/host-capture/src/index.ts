/** Capturing a host's real state. */
export { captureHost, completeDelta, type Capture, type CaptureOptions } from './capture.ts';
/** @internal */
export { DEFAULT_ETC_MAX_BYTES } from './capture.ts';
