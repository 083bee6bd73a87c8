/** The view of an entry from which a reader can replay the log. docs/guides/reading-the-log.md has the rule. */
import type {
  ComputeNodeId,
  ConfigEntry,
  Scope,
  VClusterId,
  EntryScope,
  EntrySeq,
  GroupScope,
  NodeMove,
  StateDelta,
} from './types.ts';

/** What an entry has written. The journal derives it when the entry is read, so no hash covers it. */
export interface EntryWrites {
  /** The groups that have these nodes now. A group without nodes no longer exists. */
  readonly groups: readonly {
    /** The name of the group. */
    readonly name: string;
    /** Sorted and without repeats. */
    readonly nodes: readonly ComputeNodeId[];
    /** If groups declare the same key, the one with the higher order wins, and then the later name. */
    readonly order: number;
  }[];
  /** Only in a watch: the lists are empty, because they are too large for a message. List the entry to get them. */
  readonly incomplete?: true;
  /** The nodes that have another virtual cluster now, in the order of their moves. */
  readonly moves: readonly (NodeMove & { readonly nodes: readonly ComputeNodeId[] })[];
  /** For a configuration entry: the previous one. Null for the first one, and for entries of other types. */
  readonly previous: EntrySeq | null;
  /** The new declarations, in the order in which a reader applies them. */
  readonly values: readonly {
    /** The reader first deletes all earlier declarations of this place. */
    readonly replaces?: true;
    /** Each node of a list gets the same items. */
    readonly scope: EntryScope | GroupScope;
    /** The nodes have these values from an open rollout. They are kept apart from the nodes' own values, and override them. */
    readonly staged?: true;
    /** `Add` replaces the item, `Remove` declares that it does not exist, and `Unset` deletes the declaration. */
    readonly state_delta: StateDelta;
  }[];
}

export type WrittenValues = EntryWrites['values'][number];
export type WrittenMove = EntryWrites['moves'][number];
export type WrittenGroup = EntryWrites['groups'][number];

/** What a reader may see who cannot see everything. The global scope is always readable. @internal */
export interface LogRights {
  readsVCluster(id: VClusterId): boolean;
  /** Returns true for a node that the reader can read now. */
  readsNode(id: ComputeNodeId): boolean;
  /** The reader does not learn of the other nodes in its virtual cluster. */
  readonly isOneNode?: boolean;
  /** Returns true if the reader gets the stored entry, or a part of it. Without it, the chain has all configuration entries. */
  readonly readsEntry?: (entry: ConfigEntry) => boolean;
}

/** @internal */
export interface LogReaderOptions {
  readonly rights?: LogRights | undefined;
  /** Leaves out what was written into other scopes. */
  readonly only?: Scope | undefined;
  /** With `only`: leaves out only what was written into other nodes. */
  readonly withWider?: boolean | undefined;
}
