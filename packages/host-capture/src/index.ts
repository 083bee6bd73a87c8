/** Capturing a host's real state. */
export { captureHost, completeDelta, type Capture, type CaptureOptions } from './capture.ts';
