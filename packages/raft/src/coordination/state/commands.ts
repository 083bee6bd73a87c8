/** A value that JSON can express. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue | undefined };

/**
 * A change of the state. None contains a time of day: the state has no clock.
 *
 * Never change the meaning of a command, because an older member would get another state. Add a new type instead. A
 * member that does not know it stops.
 */
export type Command =
  | OpenCommand
  | { readonly type: 'renew'; readonly session: string }
  /** Ends a session. With `renewals`, only if it was not renewed again. */
  | { readonly type: 'end'; readonly session: string; readonly renewals?: number }
  /** Takes a lock, or waits for it. */
  | ({ readonly type: 'acquire' } & LockRequest)
  | ({ readonly type: 'release' } & LockRequest)
  /** Gets the right to run a job that is due at `timeMs`. */
  | { readonly type: 'claim'; readonly job: string; readonly timeMs: number }
  | SetCommand;

/** Begins a session, and ends all earlier ones of the same data directory, because their processes have ended. */
export interface OpenCommand {
  readonly type: 'open';
  readonly session: string;
  /** The random name of the data directory. */
  readonly directory: string;
  readonly ttlMs: number;
  /** The command arrives late, and is refused, if the directory has a session from an entry after this index. */
  readonly after: number;
}

/** Identifies one use of a lock. */
export interface LockRequest {
  readonly lock: string;
  readonly session: string;
  /** Unique in the session. */
  readonly request: number;
}

/** Writes or deletes a value. */
export interface SetCommand {
  readonly type: 'set';
  readonly map: string;
  readonly key: string;
  /** Undefined deletes the value. */
  readonly value?: JsonValue | undefined;
  /** Refuses the change if the value has another version; 0 if there must be no value. */
  readonly version?: number | undefined;
  /** Deletes the values that were written first, until the map has at most this size. */
  readonly maxBytes?: number | undefined;
}

/** The result of a command. `waiting` means that the lock is taken. */
export type Answer = 'done' | 'refused' | 'waiting';

/** What a command has changed. */
export type StateChange =
  | { readonly type: 'granted'; readonly request: LockRequest; readonly token: number }
  | { readonly type: 'renewed'; readonly session: string }
  | { readonly type: 'ended'; readonly session: string }
  | { readonly type: 'written'; readonly map: string; readonly key: string };
