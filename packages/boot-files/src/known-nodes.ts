/** Keeps what was computed for single nodes, so that a commit to many nodes does not repeat that work. */
import type { ComputeNodeId, DeltaItem } from '@pact-journal/journal-state';
import { LRUCache } from 'lru-cache';

const BYTES_MAX = 128 * 1024 * 1024;
/** About the memory of the objects for a node, and for each of its files. */
const OBJECT_BYTES = 400;

export interface KnownNode {
  /** Changes with the node's own declarations, its virtual cluster and its groups. */
  readonly scopes: string;
  readonly classKey: string;
  /** Its own files whose contents can differ within its class. */
  readonly files: readonly DeltaItem[];
  /** What the texts were computed from. */
  readonly revision?: string;
  /** By their purposes. They are texts, because the garbage collector need not look into those. */
  readonly texts?: Readonly<Record<string, string>>;
}

let lastId = 0;

/** For one journal. */
export class KnownNodes extends LRUCache<ComputeNodeId, KnownNode> {
  /** No other instance has it. */
  readonly id = (lastId += 1);

  constructor() {
    super({
      maxSize: BYTES_MAX,
      sizeCalculation: ({ files, texts = {} }) =>
        Object.values(texts).reduce((sum, { length }) => sum + length, OBJECT_BYTES * (1 + files.length)),
    });
  }
}
