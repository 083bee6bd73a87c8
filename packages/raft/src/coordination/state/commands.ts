/** A value that JSON can express. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue | undefined };

/** A {@link JsonValue}, or an interface whose fields JSON can express. */
export type JsonShape<Value> =
  JsonValue | (object & { readonly [Name in keyof Value]: JsonField<Value[Name]> });

type JsonField<Value> = Value extends JsonValue | undefined
  ? Value
  : Value extends (...args: never) => unknown
    ? never
    : JsonShape<Value>;

/** The version of the rules. A group begins at level 0, where the state ignores the fields of later levels. */
export const LEVEL_NEWEST = 3;
/** Every member can apply this level, so a leader raises its group this far without asking the others. */
export const LEVEL_COMMON = 2;

/** The start of the command `sets` as JSON. */
export const SETS = '{"type":"sets","sets":[';

export const CLOCK_ERROR_MAX_MS = 600_000;

/**
 * A change of the state. None contains a time of day: the state has no clock.
 *
 * Never change the meaning of a command, because a stored log would give another state. Add a level instead. A
 * member that does not know the level stops.
 */
export type Command =
  | OpenCommand
  /** With `isMistimed`, it stands for a claim that the leader has refused. */
  | { readonly type: 'renew'; readonly session: string; readonly isMistimed?: true }
  /** Ends a session. With `renewals`, only if it was not renewed again. */
  | { readonly type: 'end'; readonly session: string; readonly renewals?: number }
  /** Takes a lock, or waits for it. From level 1, a request with `ifFree` does not wait. */
  | ({ readonly type: 'acquire'; readonly ifFree?: boolean } & LockRequest)
  /** From level 1, `isOrdered` means that the request cannot arrive later, so the state need not remember it. */
  | ({ readonly type: 'release'; readonly isOrdered?: boolean } & LockRequest)
  /** Gets the right to run a job that is due at `timeMs`. From level 2, `dropsFuture` first ends much later claims. */
  | { readonly type: 'claim'; readonly job: string; readonly timeMs: number; readonly dropsFuture?: true }
  | { readonly type: 'raise'; readonly level: number }
  | SetCommand
  /** From level 3: writes of different keys, each with its own answer. They get the same version. */
  | { readonly type: 'sets'; readonly sets: readonly SetCommand[] }
  | TransactCommand;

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
  /** From level 1, refuses the change unless all of these requests hold their locks. */
  readonly under?: readonly LockRequest[];
}

/** From level 2: changes several keys if all versions match. */
export interface TransactCommand extends Pick<SetCommand, 'map' | 'maxBytes' | 'under'> {
  readonly type: 'transact';
  readonly versions: readonly (readonly [key: string, version: number])[];
  readonly writes: readonly Pick<SetCommand, 'key' | 'value'>[];
  /** The written keys end with this session. */
  readonly session?: string | undefined;
}

/** The result of a command. `waiting` means that the lock is taken, and `fenced` that a change has lost its lock. */
export type Answer = 'done' | 'refused' | 'waiting' | 'fenced' | 'mistimed';

/** What a command has changed. */
export type StateChange =
  | { readonly type: 'granted'; readonly request: LockRequest; readonly token: number }
  | { readonly type: 'renewed'; readonly session: string }
  | { readonly type: 'ended'; readonly session: string }
  | { readonly type: 'written'; readonly map: string; readonly key: string };
