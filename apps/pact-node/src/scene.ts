/** What the parts of a run work on. */
import type { BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from './bundle/bundle.ts';
import type { InEffect } from './state/in-effect.ts';
import type { NodeRecords } from './state/records.ts';
import type { Host } from './system/host.ts';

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
  /** The whole bundle takes back the entries from this one on. */
  readonly undoes?: number | undefined;
  /** The values of `--accept-loss`, from the entries and from the command line. */
  readonly acceptedLosses?: readonly string[];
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
