/** What an imported file declares, independent of its format. */
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import { isTable, refuse, type Table } from '../input/fields/values.ts';

export { isList, isTable, type Table } from '../input/fields/values.ts';

export interface ImportedItem {
  readonly kind: DeltaKind;
  readonly item: DeltaItem;
}

/**
 * Settings by the variable that contains them. If a group and a node have the same variable, the node's variable
 * replaces all settings of the group's one.
 */
export type Variables = ReadonlyMap<string, readonly ImportedItem[]>;

export interface SourceNode {
  readonly name: string;
  /** The names of all groups or profiles of the node. */
  readonly groups: readonly string[];
  /** The groups that can be its virtual cluster. */
  readonly candidates: readonly string[];
  /** The variables of its groups. Nodes with the same groups share this object. */
  readonly shared: Variables;
  readonly own: Variables;
}

export interface Source {
  /** `Warewulf` or `Ansible`. */
  readonly system: string;
  readonly nodes: readonly SourceNode[];
}

/** Counts what is not imported, by reason. */
export class Omissions {
  readonly #counts = new Map<string, number>();

  add(reason: string, count = 1): void {
    if (count > 0) this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + count);
  }

  /** Returns the counts, the largest first. */
  get counts(): readonly (readonly [reason: string, count: number])[] {
    return [...this.#counts].sort(([, a], [, b]) => b - a);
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
