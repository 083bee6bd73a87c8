/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export {
  isColdChunkIntact,
  readColdChunk,
  replaceColdChunk,
  type ColdChunk,
} from './snapshot/cold-chunks.ts';
export type { ColdSectionWatcher, HeldSnapshot } from './snapshot/held-snapshot.ts';
