/** The names of a generated site. They are few, so that changes meet. */

/** These nodes have certificates from the start, and the run compares what they receive. */
export const NODES = ['n1', 'n2', 'n3', 'n4'];
export const VCLUSTERS = ['v', 'w'];
export const GROUPS = ['g', 'h'];
/** The people with tokens. */
export const ROLES = {
  ann: 'pact-platform-admin',
  bob: 'pact-platform-admin',
  olga: 'pact-ops-v',
  vera: 'pact-viewer-v',
};
export const ADMINISTRATORS = ['ann', 'bob', 'root'];
/** The folder of the files that the model follows. */
export const FILES = '/etc/soak';

/** Each generated content has its own marker. */
export const markersIn = (text: string): readonly string[] => text.match(/meadow\d+stone/gu) ?? [];
