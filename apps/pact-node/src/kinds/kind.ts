/** A kind of item reads the real state and changes it. It can read the node's records, but knows nothing of order or reports. */
import type { Bundle, BundleItem } from '../bundle/bundle.ts';
import type { InEffect } from '../state/in-effect.ts';
import type { NodeRecords } from '../state/records.ts';
import type { Host } from '../system/host.ts';

/** Returns true if one of these nodes declares the item, and undefined if the journal cannot tell. Rejects if no member answers. */
export type AskJournal = (item: BundleItem, nodes: readonly string[]) => Promise<boolean | undefined>;

/** The node during one observation, and the steps that follow from it. */
export interface Scene {
  readonly host: Host;
  readonly bundle: Bundle;
  readonly state: NodeRecords;
  readonly inEffect: InEffect;
  /** The units that this run has stopped, and will start again. */
  readonly pausedUnits: ReadonlySet<string>;
  /** The node is cut off, so it can change its interfaces without a reboot. */
  readonly isRescue: boolean;
  readonly askJournal?: AskJournal | undefined;
}

/** Returns a function that reads only once per scene or bundle. */
export function cached<Key extends object, Value>(read: (key: Key) => Value): (key: Key) => Value {
  const values = new WeakMap<Key, Value>();
  return (key) => {
    if (!values.has(key)) values.set(key, read(key));
    return values.get(key) as Value;
  };
}

export function groupedBy<Value, Key>(
  values: readonly Value[],
  keyOf: (value: Value) => Key,
): ReadonlyMap<Key, readonly Value[]> {
  const groups = new Map<Key, Value[]>();
  for (const value of values)
    if (groups.get(keyOf(value))?.push(value) === undefined) groups.set(keyOf(value), [value]);
  return groups;
}

/** One comparison per declared field. It returns how the node differs, or undefined. The first difference is reported. */
export type Comparisons<Declared, Observed> = {
  readonly [Field in keyof Declared]-?: (declared: Declared[Field], observed: Observed) => string | undefined;
};

export function differenceOf<Declared, Observed>(
  fields: Comparisons<Declared, Observed>,
  declared: Declared,
  observed: Observed,
): string | undefined {
  for (const field in fields) {
    const difference = fields[field](declared[field], observed);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

export const unless = (isRight: boolean, difference: string): string | undefined =>
  isRight ? undefined : difference;

export const NEEDS_REBOOT = 'needs reboot';
/** An obstacle that is no difference: the running system finishes the item. */
export const LATER = 'later';

/** Its message is the whole reason. The reason of any other error begins with `failed: `. */
export class NotApplied extends Error {
  /** A part of the step is done, so its jobs must run. */
  readonly hasChanged: boolean;

  constructor(reason: string, hasChanged = false) {
    super(reason);
    this.hasChanged = hasChanged;
  }
}

/** What the plan needs to know about an item, besides its difference. */
export interface Circumstances<Original = unknown> {
  /** The present state of everything that `put` changes, by its subject. */
  readonly present?: readonly (readonly [subject: string, Original])[];
  /** Why the item can be neither compared nor changed now. */
  readonly obstacle?: string;
  /** The folders that `put` creates. */
  readonly newFolders?: readonly string[];
  /** The jobs of `put`, besides the declared ones. */
  readonly jobs?: readonly string[];
  /** The system is about to change it. */
  readonly isSettling?: boolean;
  /** The node cannot change it, so it does not try to correct it. */
  readonly isOnlyCompared?: boolean;
}

/** Gives each wanted field a subject, for things of which only some fields are declared. */
export const presentFields = <Fields extends object>(
  subject: string,
  wanted: Fields,
  present: Fields,
): readonly (readonly [string, Fields])[] =>
  Object.entries(present).flatMap(([field, value]: [string, unknown]) =>
    wanted[field as keyof Fields] === undefined
      ? []
      : [[`field ${field} of ${subject}`, { [field]: value } as Fields]],
  );

/** Returns the originals of the fields that any version of the item has declared. */
export function formerFields<Fields extends object>({ state }: Scene, { id }: BundleItem): Partial<Fields> {
  const subjects = state.records.get(id)?.subjects.filter((subject) => subject.startsWith('field ')) ?? [];
  return Object.assign({}, ...subjects.map((subject) => state.originals.get(subject))) as Partial<Fields>;
}

export interface Sight<Declared, Observed> {
  readonly item: BundleItem;
  readonly declared: Declared;
  readonly observed: Observed;
  readonly scene: Scene;
}

type Eventually<Value> = Value | Promise<Value>;

/** `put` and `restore` are idempotent, and throw if they fail. An original is stored as JSON. */
export interface ItemKind<Declared, Observed, Original = never> {
  declare(item: BundleItem, scene: Scene): Declared;
  /** Runs the programs that all items need, and returns the reader for one item. It changes nothing. */
  observer(
    scene: Scene,
    all: readonly Declared[],
  ): Eventually<(declared: Declared, item: BundleItem) => Observed>;
  readonly fields: Comparisons<Declared, Observed>;
  /** Returns false if this system lacks the facts, as an image lacks a kernel. */
  isComparable?(scene: Scene, item: BundleItem): boolean;
  circumstances?(sight: Sight<Declared, Observed>): Circumstances<Original>;
  /** Completes a present state before it becomes the original. */
  keep?(sight: Sight<Declared, Observed>, present: Original, isAsDeclared: boolean): Eventually<Original>;
  /** Brings the record of an item up to date before the plan, and returns true if it has changed. */
  adopt?(sight: Sight<Declared, Observed>): Promise<boolean>;
  /** Makes all changes of a stage at once, before their `put` or `restore`. Returns the reasons of failures by the IDs of the items. */
  changeTogether?(
    sights: readonly Sight<Declared, Observed>[],
  ): Promise<ReadonlyMap<string, string | undefined>>;
  put(sight: Sight<Declared, Observed>): Eventually<void>;
  /** Returns what the system shows after `put`, if that can differ from the declaration. */
  printed?(sight: Sight<Declared, Observed>): string;
  /** Takes the place of `put` if the node is already as declared. */
  accept?(sight: Sight<Declared, Observed>): void;
  /** `originals` lacks those that another item still needs. Without this method, the end has no effect. */
  restore?(sight: Sight<Declared, Observed>, originals: readonly Original[]): Eventually<void>;
  /** Returns the jobs of `restore`. It reads nothing. */
  restoreJobs?(sight: Sight<Declared, Observed>, originals: readonly Original[]): readonly string[];
}
