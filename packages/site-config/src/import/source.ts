/** What an imported file declares, independent of its format. */
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import { isTable, refuse, type Table } from '../input/fields/values.ts';
import { nameOfKey } from '../plan/present.ts';

export { isList, isTable, type Table } from '../input/fields/values.ts';

/** The value of an item of the kind `files` is its content, not the hash. */
export interface ImportedItem {
  readonly kind: DeltaKind;
  readonly item: DeltaItem;
  /** The content is no secret, although the journal would take it for one. */
  readonly isPublic?: boolean;
}

/** By `nameOfKey`. */
export type Settings = ReadonlyMap<string, ImportedItem>;

/** Of two items with the same key, the later one wins. */
export const settingsOf = (items: readonly ImportedItem[]): Settings =>
  new Map(items.map((each) => [nameOfKey(each.kind, each.item.key), each]));

export interface SourceNode {
  readonly name: string;
  /** The names of all groups or profiles of the node. */
  readonly groups: readonly string[];
  /** The groups that can be its virtual cluster. */
  readonly candidates: readonly string[];
  /** What it gets from its groups. */
  readonly shared: Settings;
  /** What it must boot with. */
  readonly settings: Settings;
}

export interface Source {
  readonly nodes: readonly SourceNode[];
  /** Templates list the nodes of these groups, so each group must keep all of them. */
  readonly listsGroups?: boolean;
  /** About values that are imported. */
  readonly warnings?: readonly string[];
  /** What each group or profile declares itself. The one whose values win comes last. */
  readonly groups: ReadonlyMap<string, Settings>;
}

/** The names of what is not imported, by reason. Values can be secret, so it has none. */
export class Omissions {
  readonly #names = new Map<string, Set<string>>();

  add(reason: string, ...names: readonly string[]): void {
    for (const name of names)
      this.#names.set(reason, (this.#names.get(reason) ?? new Set<string>()).add(name));
  }

  /** Returns each name once, and the longest list first. */
  get lists(): readonly (readonly [reason: string, names: readonly string[]])[] {
    return Array.from(this.#names, ([reason, names]) => [reason, [...names]] as const).sort(
      ([, a], [, b]) => b.length - a.length,
    );
  }
}

/** YAML files often have keys without a value. */
export const isEmpty = (value: unknown): boolean =>
  (value ?? '') === '' || (Array.isArray(value) && value.length === 0);

/** Returns an empty table if the value is missing, and refuses other types. Errors begin with `where`. */
export function tableOf(value: unknown, where: string): Table {
  if (isTable(value)) return value;
  return isEmpty(value) ? {} : refuse(value, where, 'a table such as {name: value}');
}
