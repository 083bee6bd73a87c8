/**
 * Applies a change to the spelling of its key that the journal has stored. `sshd` and `sshd.service` are the same unit,
 * but different keys, so a change of one would otherwise leave the other one in effect.
 */
import type { ConfigKey } from '../config/cell.ts';
import { resolveKey } from '../config/resolve.ts';
import type { Layer } from '../config/layer.ts';
import { layersOf } from '../config/layers-of.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { scopesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { DeltaItem, DeltaKind, NewConfigEntry, StateDelta } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { wholeItem } from './modify.ts';
import { RULES_WITH_LEVELS } from '../parse/rules.ts';

/** The layers of a scope that an entry changes. */
interface Place {
  readonly all: readonly Layer[];
  readonly wider: readonly Layer[];
}

/** Returns the entry with the stored spellings of its keys, or the same entry if there are no others. */
export function withStoredSpellings(tables: Tables, entry: NewConfigEntry): NewConfigEntry {
  const { entry_type, state_delta } = entry;
  const changes = changesConfiguration(entry_type) || entry_type === 'PendingApproval';
  if (tables.rules < RULES_WITH_LEVELS || state_delta === null || !changes) return entry;
  const { keys } = tables.scopes;
  let delta: StateDelta = state_delta;
  for (const kind of DELTA_KINDS) {
    const items = state_delta[kind];
    if (items.length === 0 || !items.some(({ key }) => keys.otherSpellings(kind, key).length > 0)) continue;
    delta = { ...delta, [kind]: respelled(tables, entry, kind, items) };
  }
  return delta === state_delta ? entry : { ...entry, state_delta: delta };
}

function respelled(
  tables: Tables,
  entry: NewConfigEntry,
  kind: DeltaKind,
  items: readonly DeltaItem[],
): readonly DeltaItem[] {
  const { keys } = tables.scopes;
  const places = scopesIn(entry.scope).map((scope): Place => {
    const all = layersOf(tables, scope);
    return { all, wider: all.filter((layer) => layer !== tables.scopes.find(scope)) };
  });
  const counts = new Map<string, number>();
  for (const { key } of items) {
    const name = canonicalKey(kind, key);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return items.flatMap((item) => {
    // A delta with several spellings of a key says exactly what happens to each of them.
    if (counts.get(canonicalKey(kind, item.key)) !== 1) return [item];
    const others = keys.otherSpellings(kind, item.key);
    if (entry.entry_type === 'Rollback')
      return item.action === 'Unset' ? [item, ...others.map(({ key }) => ({ ...item, key }))] : [item];
    const own = keys.find(kind, item.key);
    return others.length === 0
      ? [item]
      : itemsFor(kind, item, own === undefined ? others : [own, ...others], places);
  });
}

/** Returns the item under the spelling that is in use, and items that end the other spellings in this scope. */
function itemsFor(
  kind: DeltaKind,
  item: DeltaItem,
  spellings: readonly ConfigKey[],
  places: readonly Place[],
): readonly DeltaItem[] {
  const declared = spellings.filter((of) => places.some(({ all }) => resolveKey(all, of) !== undefined));
  const inEffect = declared.filter((of) => places.some(({ all }) => resolveKey(all, of)));
  const affected = item.action === 'Unset' || inEffect.length === 0 ? declared : inEffect;
  const used = affected[0] ?? spellings.find(({ cells }) => cells.some(({ isUnset }) => !isUnset));
  if (used === undefined) return [item];
  const present = resolveKey(places[0]?.all ?? [], used) ?? undefined;
  const changed = (kind === 'files' ? underNormalPath(item, present) : undefined) ?? {
    ...item,
    key: used.key,
  };
  const endings = affected
    .filter((of) => of.key !== changed.key && (item.action === 'Unset' || inEffect.includes(of)))
    .map((of): DeltaItem => {
      const isInherited = item.action !== 'Unset' && places.some(({ wider }) => resolveKey(wider, of));
      const action = isInherited || item.action === 'Remove' ? 'Remove' : 'Unset';
      return { action, key: of.key, previous: null, value: null };
    });
  return [changed, ...endings];
}

/**
 * Nodes get only files with a normal path, so a new value keeps that path, and takes over the attributes of the other
 * spelling. Returns undefined for other items, and for a condition that the stored spelling must refuse.
 */
function underNormalPath(item: DeltaItem, present: EffectiveItem | undefined): DeltaItem | undefined {
  const { action, if_missing, key, previous } = item;
  if (action === 'Remove' || action === 'Unset' || key !== canonicalKey('files', key)) return undefined;
  if (present === undefined) return item;
  if (if_missing === true || (previous !== null && previous !== present.value)) return undefined;
  return action === 'Add' ? item : wholeItem('files', item, present);
}
