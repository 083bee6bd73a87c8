/** A short way to write a delta: `{ kernel: { 'vm.swappiness': '10' } }`. */
import { DELTA_KINDS } from '../types.ts';
import type { DeltaItem, DeltaKind, FileSpec, MountSpec, StateDelta } from '../types.ts';
import { canonicalKey } from './canonical-key.ts';
import { EMPTY_DELTA, parseItem } from './delta.ts';
import { isRecord, refuse, refuseField } from './fields.ts';

/** A change of a key, if there is more to say than its value. The `action` is `Add` if it is missing. */
export interface NewValueFields extends Partial<
  Omit<DeltaItem, 'if_missing' | 'key' | 'previous' | 'spec' | 'previous_spec'>
> {
  /** If another value is in effect, the journal refuses the change. `null`: if any value is in effect. */
  readonly previous?: string | null | undefined;
  /** The attributes of a file or a mount. */
  readonly spec?: Partial<MountSpec> | FileSpec;
  /** The attributes before the change. */
  readonly previous_spec?: Partial<MountSpec> | FileSpec;
}

/**
 * New values by kind and key. A text or a whole number is the value. `null` declares that the item does not exist, even
 * if a wider scope has one. `{ action: 'Unset' }` removes the declaration, so that the wider scopes apply again.
 */
export type NewValues = {
  readonly [Kind in DeltaKind]?: Readonly<Record<string, string | number | null | NewValueFields>>;
};

/**
 * Returns the changes as a delta in its normal form, with the usual spelling of each key: `sshd` is `sshd.service`.
 *
 * @throws JournalStateError `malformed` or `tooLarge`, with the field: `changes.kernel["vm.swappiness"]: must be ...`
 */
export function deltaOf(changes: NewValues, path = 'changes'): StateDelta {
  if (!isRecord(changes))
    return refuse(path, "an object such as { kernel: { 'vm.swappiness': '10' } }", changes);
  for (const kind of Object.keys(changes))
    if (!Object.hasOwn(EMPTY_DELTA, kind)) refuseField(path, kind, DELTA_KINDS);
  const kinds = DELTA_KINDS.map((kind) => [kind, itemsOf(kind, changes[kind], `${path}.${kind}`)]);
  return { ...EMPTY_DELTA, ...(Object.fromEntries(kinds) as StateDelta) };
}

function itemsOf(kind: DeltaKind, keys: unknown, path: string): readonly DeltaItem[] {
  if (keys === undefined) return EMPTY_DELTA[kind];
  if (!isRecord(keys)) return refuse(path, 'an object with keys and their values', keys);
  const items = new Map<string, DeltaItem>();
  for (const [given, change] of Object.entries(keys)) {
    const place = JSON.stringify(given);
    const key = canonicalKey(kind, given);
    if (items.has(key)) refuse(`${path}[${place}]`, 'given once', key);
    items.set(key, parseItem(kind, { key, ...fieldsOf(change, `${path}[${place}]`) }, path, place));
  }
  return [...items.values()];
}

function fieldsOf(change: unknown, path: string): object {
  if (change === null) return { action: 'Remove' };
  // A number such as 23.10 would lose its last digit.
  if (typeof change === 'string' || (typeof change === 'number' && Number.isSafeInteger(change)))
    return { action: 'Add', value: String(change) };
  if (isRecord(change)) {
    const { previous, ...fields } = change;
    return { action: 'Add', ...fields, ...(previous === null ? { if_missing: true } : { previous }) };
  }
  return refuse(path, 'a text, a whole number, null or an object', change);
}
