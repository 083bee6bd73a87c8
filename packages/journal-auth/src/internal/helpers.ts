/** Only for the packages of pact-journal. These names can change in any release. */
export { authenticates, isLoopback, TOKEN_DEFAULTS } from '../options.ts';
export { innermostReason, UNKNOWN_AUTHORITY } from '../reason.ts';
export { RepeatLog } from '../repeat-log.ts';
