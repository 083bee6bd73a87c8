/** Metadata keys of the journal's clients and servers. */

/**
 * The request ID of a unary call that changes something, 1 to 128 characters. A repeated call gets the first answer.
 */
export const REQUEST_ID_KEY = 'x-pact-request-id';

/** In the trailers of a failed call: the reason of the state machine in one word, for example `parentUnknown`. */
export const VALIDATION_CODE_KEY = 'x-pact-validation-code';

/**
 * In the trailers of a failed change: `unknown` if the change may have been made. Then repeat the call only with the
 * same request ID.
 */
export const OUTCOME_KEY = 'x-pact-outcome';

/**
 * The hash of the entry before `from_sequence`. A client that continues a list or a subscription sends the last hash it has
 * seen, because after a restore other entries have the same sequences. A subscription also has it in its response headers.
 */
export const FOLLOWS_KEY = 'x-pact-follows';
