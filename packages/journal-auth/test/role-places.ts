/** The usual patterns of where each role may make a call. */

/** The tested scopes. `ml` has node-1, `hpc` has node-2, and node-9 is not assigned. */
export type Place = 'ml' | 'hpc' | 'node-1' | 'node-2' | 'node-9' | 'global' | 'nowhere';
export const PLACES: readonly Place[] = ['ml', 'hpc', 'node-1', 'node-2', 'node-9', 'global', 'nowhere'];

export const inMl: readonly Place[] = ['ml', 'node-1'];
export const own: readonly Place[] = ['node-1'];
const ownAndAround: readonly Place[] = ['ml', 'node-1', 'global'];

/** The scopes in which each role may make a call. */
export interface Expected {
  readonly ops: readonly Place[];
  readonly viewer: readonly Place[];
  readonly node: readonly Place[];
  /** The role of AI agents. */
  readonly ai: readonly Place[];
  /** The role of other programs that watch the journal. */
  readonly agent: readonly Place[];
}
const ofAnyVCluster: readonly Place[] = ['ml', 'hpc', 'node-1', 'node-2', 'global'];
export const READ: Expected = {
  ops: [...inMl, 'global'],
  viewer: [...inMl, 'global'],
  node: ownAndAround,
  ai: ofAnyVCluster,
  agent: [],
};
/** Entries and the states of nodes. */
export const FOLLOW: Expected = { ...READ, agent: [...ofAnyVCluster, 'node-9'] };
export const READ_USERS: Expected = { ...READ, node: [] };
export const WRITE: Expected = { ops: inMl, viewer: [], node: own, ai: [], agent: [] };
export const WRITE_USERS: Expected = { ...WRITE, node: [] };
export const ADMIN: Expected = { ops: [], viewer: [], node: [], ai: [], agent: [] };
export const OBSERVE: Expected = { ops: PLACES, viewer: PLACES, node: [], ai: PLACES, agent: PLACES };
/** Without a scope, a listing contains only what the caller can read. */
export const LIST: Expected = {
  ops: [...READ.ops, 'nowhere'],
  viewer: [...READ.viewer, 'nowhere'],
  node: [...READ.node, 'nowhere'],
  ai: [...READ.ai, 'nowhere'],
  agent: [],
};
export const LOG: Expected = { ...LIST, agent: PLACES };
export const LIST_ALL: Expected = { ops: PLACES, viewer: PLACES, node: [], ai: PLACES, agent: [] };
export const OF_NODES: Expected = {
  ops: ['node-1'],
  viewer: ['node-1'],
  node: own,
  ai: ['node-1', 'node-2'],
  agent: [],
};
/** A node without a virtual cluster can be added to any, but node-2 belongs to `hpc`. */
export const MOVE: Expected = { ...ADMIN, ops: PLACES.filter((place) => place !== 'node-2') };
