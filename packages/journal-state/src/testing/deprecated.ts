/** Names of the first release. */
import * as properties from '../properties/index.ts';

/** @deprecated Import it from `@pact-journal/journal-state/properties`. */
export const PROPERTY_SCOPES = properties.PROPERTY_SCOPES;

/** @deprecated Import it from `@pact-journal/journal-state/properties`. */
export const aimed = properties.aimed;

/** @deprecated Import it from `@pact-journal/journal-state/properties`. */
export const commandLogs = properties.commandLogs;

/** @deprecated Import it from `@pact-journal/journal-state/properties`. */
export const deltas = properties.deltas;
