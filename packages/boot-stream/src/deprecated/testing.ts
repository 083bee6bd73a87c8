/** The entry point `./testing` of the first release. */
import * as frames from '@pact-journal/rpc-server/testing';

/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export type CallHeaders = frames.CallHeaders;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const CallHeaders = frames.CallHeaders;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const PREFACE = frames.PREFACE;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const dataFrame = frames.dataFrame;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const headersFrames = frames.headersFrames;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const plainField = frames.plainField;
/** @deprecated Import it from `@pact-journal/rpc-server/testing`. */
export const resetFrame = frames.resetFrame;
