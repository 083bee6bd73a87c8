import { assert } from './errors.ts';

const KiB = 1024;
const MiB = 1024 * KiB;

/** ND1: at least 15 minutes. A shorter TTL would expire before anyone has looked at the change. */
export const TTL_SECONDS_MIN = 900;
/** ND2: at most 10 days. Declare what you need for longer without a TTL. */
export const TTL_SECONDS_MAX = 864_000;

/** How long a second person has to approve a change, in seconds. */
export const APPROVAL_WINDOW_SECONDS = 1_800;

/** UTF-8 bytes. A Linux path (PATH_MAX) fits. */
export const KEY_SIZE_BYTES_MAX = 4 * KiB;
/** UTF-8 bytes of an item's value. */
export const VALUE_SIZE_BYTES_MAX = MiB;
/** UTF-8 bytes of the ID of a node or virtual cluster. A DNS name (253 bytes) fits. */
export const ID_SIZE_BYTES_MAX = 256;
/** UTF-8 bytes of a principal, and of a role. */
export const IDENTITY_SIZE_BYTES_MAX = KiB;
/** UTF-8 bytes of a message, a policy reference, an emergency reason or the owner of a file. */
export const TEXT_SIZE_BYTES_MAX = 64 * KiB;
/** Code units of a request ID. */
export const REQUEST_ID_LENGTH_MAX = 128;
/** UTF-8 bytes of an operation's `operation_id`. */
export const OPERATION_ID_SIZE_BYTES_MAX = 256;

/** UTF-8 bytes of the host list of an operation on several nodes. @internal */
export const HOST_LIST_SIZE_BYTES_MAX = 256 * KiB;

/** The number of exporters' cursors. */
export const CURSORS_MAX = 16;
/** UTF-8 bytes of a cursor's name. */
export const CURSOR_NAME_SIZE_BYTES_MAX = 64;
/** UTF-8 bytes of a cursor's detail. */
export const CURSOR_DETAIL_SIZE_BYTES_MAX = KiB;

/** Nodes that one entry can change at every feature level. It can change 100,000 at level 6, and 250,000 from level 7 on. */
export const LISTED_NODES_MAX = 20_000;
/**
 * Nodes times changed items, for an entry that changes several nodes. It protects the memory, because each node stores
 * its items. It also limits the time for which a member does nothing else. From feature level 6 on, the limit is 500,000.
 */
export const LISTED_ITEMS_MAX = 200_000;

/** Differences that a node can report. */
export const REPORTED_ITEMS_MAX = 100;
/** UTF-8 bytes of all keys that a node can report. */
export const REPORTED_KEYS_SIZE_BYTES_MAX = 16 * KiB;

/** Items of one kind in a delta. */
export const DELTA_ITEMS_MAX = 100_000;

/**
 * The canonical JSON of an entry or operation, with `hash`. By default, gRPC clients refuse messages above 4 MiB. The
 * difference is for the rest of the message.
 */
export const ENTRY_SIZE_BYTES_MAX = 3.5 * MiB;

/** The content of a file at every feature level, and the output of a template without Liquid. A file can have 8 MiB from level 6 on, and 16 MiB from level 7 on. */
export const FILE_CONTENT_SIZE_BYTES_MAX = MiB;
/** Below feature level 7: the contents of all files, as the journal stores them. In base64, they need a third more than the files. */
export const FILE_CONTENTS_SIZE_BYTES_MAX = 256 * MiB;
/** From feature level 7 on: the contents that are in use. @internal */
export const USED_CONTENTS_SIZE_BYTES_MAX = 4096 * MiB;
/** What encryption adds to a content: a nonce and a tag. @internal */
export const SEAL_BYTES = 28;

/** The decoded data of an overlay. */
export const OVERLAY_SIZE_BYTES_MAX = 10 * MiB;

/** The limits that depend on the feature level. @internal */
export interface SizeLimits {
  /** See `LISTED_NODES_MAX`. */
  readonly listedNodes: number;
  /** See `LISTED_ITEMS_MAX`. */
  readonly listedItems: number;
  /** The canonical JSON of an entry with a change of several scopes. Other entries have `ENTRY_SIZE_BYTES_MAX`. */
  readonly changeBytes: number;
  /** The content of a file. */
  readonly contentBytes: number;
}

/** The largest command that the members send to each other. @internal */
export const COMMAND_SIZE_BYTES_MAX = 23 * MiB;

/** The limits of the newest feature level. @internal */
export const SIZE_LIMITS: SizeLimits = {
  listedNodes: 250_000,
  listedItems: 500_000,
  changeBytes: 15 * MiB,
  contentBytes: 16 * MiB,
};

/** A quota is reported as nearly used up when this part of it is used. */
export const QUOTA_ALARM_SHARE = 0.8;
/** Items of all kinds that apply to a node, a virtual cluster or the global scope. Items of wider scopes count. */
export const SCOPE_ITEMS_MAX = 100_000;
/** Keys of all kinds that a scope sets or removes. Below feature level 7, keys that it has unset count too. */
export const SCOPE_KEYS_MAX = 200_000;
/** Compute nodes. Below feature level 7, removed ones count too. */
export const NODES_MAX = 500_000;
/** Virtual clusters with nodes, values or a policy. Below feature level 7, all earlier ones count too. */
export const VCLUSTERS_MAX = 10_000;
/** Groups of nodes that exist at the same time. */
export const GROUPS_MAX = 1_000;
/** Groups with nodes or values. Below feature level 7, all that a change has ever named count. @internal */
export const GROUP_SCOPES_MAX = 10_000;
/** Authorities for certificates of nodes that are trusted at the same time. */
export const NODE_AUTHORITIES_MAX = 64;
/** UTF-8 bytes of an authority's certificate in PEM. */
export const NODE_AUTHORITY_SIZE_BYTES_MAX = 4 * KiB;
/** UTF-8 bytes of each text in the hardware identity of a node. */
export const HARDWARE_TEXT_SIZE_BYTES_MAX = 256;
/** Extra facts in the hardware identity of a node. */
export const HARDWARE_FACTS_MAX = 16;
/** Changes of one person that wait for approval. */
export const PENDING_APPROVALS_MAX = 1_000;
/** Entries and operations that a compute node can add per month. */
export const NODE_HISTORY_SIZE_BYTES_MAX = 64 * MiB;
/** Entries and operations that a user or a service can add per month. */
export const HISTORY_SIZE_BYTES_MAX = 4096 * MiB;

/** Request IDs that are stored per caller. */
export const REQUEST_IDS_MAX = 65_536;
/** Request IDs that are stored in total. If there are more, the caller with the most IDs loses its oldest one. */
export const REQUEST_IDS_TOTAL_MAX = 2 * REQUEST_IDS_MAX;

/** A segment of the history is full when it has this many records. */
export const SEGMENT_RECORDS_MAX = 4096;
/** A segment of the history is full before it would exceed this size. */
export const SEGMENT_SIZE_BYTES_MAX = MiB;

/** Permission bits of a file: rwx for three classes, set-user-ID, set-group-ID and sticky. */
export const FILE_MODE_MAX = 0o7777;
/** The largest number that a `uint32` field of a message can hold. */
export const UINT32_MAX = 0xffff_ffff;

assert(VALUE_SIZE_BYTES_MAX < ENTRY_SIZE_BYTES_MAX, 'one value fits in an entry');
assert(ENTRY_SIZE_BYTES_MAX < 4 * MiB, 'an entry fits in a gRPC message');
assert(SIZE_LIMITS.changeBytes < COMMAND_SIZE_BYTES_MAX, 'a change fits in a command');
assert(SIZE_LIMITS.contentBytes * 1.4 < COMMAND_SIZE_BYTES_MAX, 'a content in base64 fits in a command');
