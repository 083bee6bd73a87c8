/** A kind of item reads the real state and changes it. It states its rules, and the engine orders the steps and reports. */
import {
  textOf,
  type BundleHeader,
  type BundleItem,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import type { DerivedItem } from '../bundle/derived.ts';
import type { Scene } from '../scene.ts';
import type { Job } from '../state/records.ts';
import type { Host } from '../system/host.ts';
import type { PathChange } from '../system/outlook.ts';

/** The node is observed again after each stage. Packages need their sources and fixed IDs, and bring groups and files. They can be slow. */
export const STAGES = {
  endings: 0,
  sources: 1,
  groups: 2,
  users: 3,
  logins: 4,
  packages: 5,
  otherUsers: 6,
  members: 7,
  paths: 8,
  modules: 9,
  system: 10,
  units: 11,
  last: 12,
} as const;

/**
 * One comparison per declared field. It returns how the node differs, or undefined. A text is the detail of the code `differs`.
 * The first difference is reported.
 */
export type Comparisons<Declared, Observed> = {
  readonly [Field in keyof Declared]-?: (
    declared: Declared[Field],
    observed: Observed,
  ) => Reason | string | undefined;
};

export const asReason = (difference: Reason | string | undefined): Reason | undefined =>
  typeof difference === 'string' ? { code: 'differs', detail: difference } : difference;

export function differenceOf<Declared, Observed>(
  fields: Comparisons<Declared, Observed>,
  declared: Declared,
  observed: Observed,
): Reason | undefined {
  for (const field in fields) {
    const difference = fields[field](declared[field], observed);
    if (difference !== undefined) return asReason(difference);
  }
  return undefined;
}

export const unless = <Difference extends Reason | string>(
  isRight: boolean,
  difference: Difference,
): Difference | undefined => (isRight ? undefined : difference);

export const NEEDS_REBOOT: Reason = { code: 'needsReboot' };
/** An obstacle that is no difference: the running system finishes the item. */
export const LATER = 'later';

/** Any other error gets the code `failed`. */
export class NotApplied extends Error {
  readonly reason: Reason;
  /** A part of the step is done, so its jobs must run. */
  readonly hasChanged: boolean;

  constructor(reason: Reason, hasChanged = false) {
    super(textOf(reason));
    this.reason = reason;
    this.hasChanged = hasChanged;
  }
}

/** What the plan needs to know about an item, besides its difference. */
export interface Circumstances<Original = unknown> {
  /** The present state of everything that `put` changes, by its subject. */
  readonly present?: readonly (readonly [subject: string, Original])[];
  /** Why the item can be neither compared nor changed now. */
  readonly obstacle?: Reason | typeof LATER;
  /** The folders that `put` creates. */
  readonly newFolders?: readonly string[];
  /** The paths at and below this one wait for its step. */
  readonly awaitedBelow?: string;
  /** Its difference is no manual change, so each run corrects it. */
  readonly isOverdue?: boolean;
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

export interface Sight<Declared, Observed, Item extends BundleItem = BundleItem> {
  readonly item: Item;
  readonly declared: Declared;
  readonly observed: Observed;
  readonly scene: Scene;
}

type Eventually<Value> = Value | Promise<Value>;

/** What the engine must know to order the items of a kind. A kind of the stage `paths` has paths as its keys. */
export interface KindRules<Item extends BundleItem = BundleItem> {
  readonly format: { readonly type: string; read(item: BundleItem): Item | undefined };
  readonly stage: number;
  /** Returns the stage of one item, if that can differ from `stage`. */
  stageOf?(item: BundleItem, scene: Scene): number;
  /** Its items also end in `stage`. Others end before all stages. */
  readonly endsInStage?: boolean;
  /** Its items come before the others of their stage. */
  readonly comesFirst?: boolean;
  /** A change can affect any other item, so all are observed again. */
  readonly affectsAll?: boolean;
  /** After these actions, the paths below its key lead to another place. */
  readonly redirects?: readonly ('put' | 'restore')[];
  /** How it owns its path, unless it replaces the path as a whole. */
  readonly owns?: 'folder' | 'part' | 'absence';
  /** Its item only reports a problem. A new message is no new version of the item. */
  readonly isProblem?: boolean;
  /** Its item says that the declaration with the same name has no usable value. */
  readonly leavesOut?: boolean;
  /** Returns true if the item stays while its declaration is left out. The last output of a broken template is better than none. */
  staysIfLeftOut?(item: BundleItem): boolean;
  /** Returns true if an unprivileged user can cause this difference. The reason can belong to another item with the same name. */
  canUserCause?(item: BundleItem, reason: Reason, host: Host): boolean;
  /** Its key is a unit, which a rollout of the item watches. */
  readonly namesUnit?: boolean;
  /** Returns the entry that has declared the item, if the node only compares it. No later change is blamed for its difference. */
  comparedSince?(item: BundleItem, header: BundleHeader): number | undefined;
}

/** The work of a kind that belongs to a whole run, in the order of the calls. */
export interface KindHooks {
  /** Adds the records that the node has forgotten, and returns true if there is one. */
  recall?(scene: Scene): Promise<boolean>;
  /** Combines declared items, before any kind derives from them. */
  join?(scene: Scene): Bundle;
  /** Returns the bundle with the items that follow from the declared ones on this node. */
  derive?(scene: Scene): Eventually<Bundle>;
  /** Like `derive`, for items that depend on the result of the run. The run is repeated until they stay the same. */
  deriveFromResult?(scene: Scene): Promise<readonly DerivedItem[]>;
  /** Gets the complete bundle, and returns the items of the run. */
  arrange?(scene: Scene): Bundle;
  /** Returns the items that must end, although they have no record. */
  leftOver?(scene: Scene, canWrite: boolean): readonly BundleItem[];
  /** Returns the items that `recall` or `leftOver` has skipped, because it could not check them. */
  unchecked?(scene: Scene): readonly UncheckedItem[];
  /** Runs before a wave, and changes no item. Returns a text for each thing that an undo of the next bundle could not restore. */
  findLosses?(host: Host, stored: Bundle, next: Bundle): Promise<readonly string[]>;
  afterEndings?(scene: Scene): void;
  /** Runs its own ones among the jobs that concern no single unit. */
  runJobs?(scene: Scene, jobs: readonly Job[]): Promise<void>;
  /** In an image, it runs again after the records are stored. */
  afterSteps?(host: Host): Promise<void>;
}

/** `put` and `restore` are idempotent, and throw if they fail. An original is stored as JSON. */
export interface ItemKind<Declared, Observed, Original = never, Item extends BundleItem = BundleItem>
  extends KindRules<Item>, KindHooks {
  declare(item: Item, scene: Scene): Declared;
  /** Runs the programs that all items need, and returns the reader for one item. It changes nothing. */
  observer(scene: Scene, all: readonly Declared[]): Eventually<(declared: Declared, item: Item) => Observed>;
  readonly fields: Comparisons<Declared, Observed>;
  /** Returns false if this system lacks the facts, as an image lacks a kernel. */
  isComparable?(scene: Scene, item: Item): boolean;
  circumstances?(sight: Sight<Declared, Observed, Item>): Circumstances<Original>;
  /** Returns true if a cheap look shows that an item that was right earlier in this run is still right. */
  isAsSeen?(sight: Sight<Declared, Observed, Item>): boolean;
  /** Completes a present state before it becomes the original. */
  keep?(
    sight: Sight<Declared, Observed, Item>,
    present: Original,
    isAsDeclared: boolean,
  ): Eventually<Original>;
  /** Makes the copies that originals other than null need, for all items at once. Returns the errors by the subjects. */
  readonly keepTogether?: (host: Host, subjects: readonly string[]) => Promise<ReadonlyMap<string, string>>;
  /** Brings the record of an item up to date before the plan, and returns true if it has changed. */
  adopt?(sight: Sight<Declared, Observed, Item>): false | Promise<boolean>;
  /** Makes all changes of a stage at once, before their `put` or `restore`. Returns the reasons of failures by the IDs of the items. */
  changeTogether?(
    sights: readonly Sight<Declared, Observed, Item>[],
  ): Promise<ReadonlyMap<string, Reason | undefined>>;
  put(sight: Sight<Declared, Observed, Item>): Eventually<void>;
  /** Returns what the system shows after `put`, if that can differ from the declaration. */
  printed?(sight: Sight<Declared, Observed, Item>): string;
  /** Takes the place of `put` if the node is already as declared. */
  accept?(sight: Sight<Declared, Observed, Item>): void;
  /** `originals` lacks those that another item still needs. Without this method, the end has no effect. */
  restore?(sight: Sight<Declared, Observed, Item>, originals: readonly Original[]): Eventually<void>;
  /** Return what `put` and `restore` would do to files and links, so that a guard can refuse them in advance. */
  foreseePut?(sight: Sight<Declared, Observed, Item>): readonly PathChange[];
  foreseeRestore?(
    sight: Sight<Declared, Observed, Item>,
    originals: readonly Original[],
  ): readonly PathChange[];
  /** Returns the jobs of `restore`. It reads nothing. */
  restoreJobs?(sight: Sight<Declared, Observed, Item>, originals: readonly Original[]): readonly string[];
}

export interface UncheckedItem {
  readonly name: string;
  readonly reason: Reason;
}
