export { isColdChunkIntact, replaceColdChunk, type ColdChunk } from '../snapshot/cold-chunks.ts';
export type { HeldSnapshot } from '../snapshot/held-snapshot.ts';
