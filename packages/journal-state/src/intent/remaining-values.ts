/**
 * Computes the values that an uncommitted rollout keeps after another change.
 *
 * The invariant: each item of a rollout is the committed item, plus the fields that this rollout still changes. So its commit cannot bring
 * back a replaced value, and its undo cannot take away a newer one.
 */
import { itemDeclaring } from '../config/resolve.ts';
import { Moment } from '../moment/moment.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { partsOf, type ChangePart } from '../parse/change-parts.ts';
import { deltaSize, EMPTY_DELTA, mapKinds } from '../parse/delta.ts';
import { scopeKey, type LayerScope } from '../parse/scope.ts';
import { keysOf } from '../policy/reach.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS, type Change, type DeltaItem, type EntrySeq } from '../types.ts';
import { cellAt, declaredAs, differing, isSame, type ItemFields, type ScopedKey } from '../moment/fields.ts';
import { itemIn, startingValue, type ItemMerge } from '../moment/item-merge.ts';

/** A change with whole items, and what its author meant. */
export interface Intention {
  /** The entry that has accepted it. The higher one is the newer intent. */
  readonly id: EntrySeq;
  readonly change: Change;
  /** It has a TTL, or restores earlier versions. Its fields must then not mix with lasting ones. */
  readonly isWhole: boolean;
  /** Returns the fields that the author has named, or undefined for a whole item. */
  readonly named: (place: ScopedKey) => readonly string[] | undefined;
}

export interface ArrivingChange extends Intention {
  /** `start` and `commit` accept a new change. `complete` commits a rollout, which has replaced older values at its start. */
  readonly event: 'start' | 'commit' | 'complete';
  /** The last entry before this event. */
  readonly before: number;
}

const except = (names: readonly string[], others: readonly string[] = []): readonly string[] =>
  names.filter((name) => !others.includes(name));

export const hasKey = (change: Change, { kind, key }: Omit<ScopedKey, 'scope'>): boolean =>
  keysOf(change).has(`${kind} ${canonicalKey(kind, key)}`);

export function* placesIn(change: Pick<Change, 'values'>): Generator<readonly [ScopedKey, DeltaItem]> {
  for (const { scope, delta } of partsOf(change))
    for (const kind of DELTA_KINDS)
      for (const item of delta[kind]) yield [{ scope, kind, key: item.key }, item];
}

export class RemainingValues {
  /** The items in which the rollout loses something that it would have changed. */
  readonly replaced: ScopedKey[] = [];
  /** The part of `replaced` in which it loses fields that the newer change does not name. A TTL on either side causes that. */
  readonly unnamed: ScopedKey[] = [];
  /** Also true if an item only takes over newly committed fields. */
  isChanged = false;
  readonly #parts = new Map<string, ChangePart>();
  readonly #merge: ItemMerge;
  readonly #open: Intention;
  readonly #arrival: ArrivingChange;
  readonly #before: Moment;
  readonly #after: Moment;

  constructor(tables: Tables, merge: ItemMerge, open: Intention, arrival: ArrivingChange) {
    this.#merge = merge;
    this.#open = open;
    this.#arrival = arrival;
    this.#before = new Moment(tables, arrival.before);
    this.#after = new Moment(tables);
    for (const { scope, delta } of partsOf(open.change)) {
      const rest = mapKinds((kind) =>
        delta[kind].flatMap((item) => this.#restOf({ scope, kind, key: item.key }, item) ?? []),
      );
      if (deltaSize(rest) > 0) this.#parts.set(scopeKey(scope), { scope, delta: rest });
    }
    if (this.replaced.length > 0) this.#trimCopies(tables.entries.get(open.id).change ?? open.change);
    if (arrival.event !== 'start' && !arrival.isWhole && !open.isWhole) this.#followCopies(tables);
  }

  get parts(): Iterable<ChangePart> {
    return this.#parts.values();
  }

  #restOf(place: ScopedKey, item: DeltaItem): DeltaItem | undefined {
    const { change, event } = this.#arrival;
    if (!hasKey(change, place)) return item;
    const newer = event === 'complete' ? undefined : itemIn(change, place);
    const rest = newer === undefined ? this.#rebased(place, item) : this.#without(place, item, newer);
    this.isChanged ||= rest !== item;
    return rest;
  }

  /** A newer change of the same item takes the fields that it names. */
  #without(place: ScopedKey, item: DeltaItem, newer: DeltaItem): DeltaItem | undefined {
    const [merge, arrival] = [this.#merge, this.#arrival];
    const named = arrival.isWhole || this.#open.isWhole ? undefined : arrival.named(place);
    const [base, own] = [this.#fieldsAt(this.#before, place), merge.fieldsOfItem(place, item)];
    const committed = arrival.event === 'commit' ? merge.fieldsOfItem(place, newer) : base;
    const changed = base && own ? differing(base, own) : [];
    const left = except(changed, named);
    const rest =
      named && committed && left.length > 0 ? merge.withFields(place, item, committed, named) : undefined;
    if (rest === undefined || left.length < changed.length) this.replaced.push(place);
    if (named === undefined) this.#noteUnnamed(place, changed);
    return rest;
  }

  #noteUnnamed(place: ScopedKey, lost: readonly string[]): void {
    const named = this.#arrival.named(place);
    if (named !== undefined && except(lost, named).length > 0) this.unnamed.push(place);
  }

  /** A commit has changed the value from which the item starts, so the fields that it has only copied follow. */
  #rebased(place: ScopedKey, item: DeltaItem): DeltaItem | undefined {
    const [arrival, open] = [this.#arrival, this.#open];
    const isOlder = open.id < arrival.id;
    if (isOlder && this.#endsKeptValue(place, item)) {
      this.replaced.push(place);
      return this.#after.layer(place.scope).get(place.kind, place.key) === undefined
        ? undefined
        : itemDeclaring(item.key, undefined);
    }
    if ((open.named(place) ?? (isOlder ? arrival.named(place) : undefined)) === undefined) return item;
    const isRemoved = startingValue(this.#before, place) && !startingValue(this.#after, place);
    const [base, committed] = [
      this.#fieldsAt(this.#before, place),
      isRemoved ? undefined : this.#fieldsAt(this.#after, place),
    ];
    const own = this.#merge.fieldsOfItem(place, item);
    if (own === undefined || base === undefined) return item;
    const copied =
      committed && except(except(differing(base, committed), differing(base, own)), open.named(place));
    if (copied?.length === 0) return item;
    const canMix = !arrival.isWhole && open.change.restores === undefined;
    const rest =
      committed && copied && canMix ? this.#merge.withFields(place, item, committed, copied) : undefined;
    if (rest !== undefined || !isOlder) return rest ?? item;
    this.replaced.push(place);
    if (committed !== undefined) this.#noteUnnamed(place, differing(base, own));
    return undefined;
  }

  /** A rollback keeps an inherited value only until a wider scope changes it. */
  #endsKeptValue(place: ScopedKey, { action }: DeltaItem): boolean {
    const [{ restores }, { change, event }] = [this.#open.change, this.#arrival];
    if (restores === undefined || event === 'start' || action === 'Unset') return false;
    const own = cellAt(this.#after.tables, place)?.versionAt(restores);
    const isInherited = own === undefined || own.setBy < 0 || own.isKept === true;
    return (
      isInherited &&
      this.#after.widerLayers(place.scope).some(({ scope }) => itemIn(change, { ...place, scope }))
    );
  }

  /** A change of single fields copies an inherited item into a narrower scope. The rollout then changes that copy too, which would hide it. */
  #followCopies(tables: Tables): void {
    const [arrival, { change, id }] = [this.#arrival, this.#open];
    const proposed = {
      change,
      entry_type: 'Commit',
      parent: null,
      scope: 'Global',
      sequence: id,
      state_delta: null,
    } as const;
    const staged = new Moment(tables, arrival.before, proposed);
    for (const [place, copy] of placesIn(arrival.change)) {
      const [{ scope, kind, key }, named] = [place, arrival.named(place)];
      if (named === undefined || !hasKey(change, place) || itemIn(change, place) !== undefined) continue;
      if (this.#before.layer(scope).get(kind, key) !== undefined) continue;
      for (const heir of this.#heirsOf(place, staged)) {
        const wanted = startingValue(staged, heir);
        const [base, fields] = [
          this.#fieldsAt(this.#before, heir),
          wanted && this.#merge.fieldsOf(heir, wanted),
        ];
        const whole = itemDeclaring(key, declaredAs(copy));
        const item = fields
          ? this.#merge.withFields(heir, whole, fields, except(differing(base ?? {}, fields), named))
          : itemDeclaring(key, wanted);
        if (item !== undefined && item !== whole) this.#put(heir, item);
      }
    }
  }

  /** An item that `#followCopies` has added changes only the fields that the author's own items still change. */
  #trimCopies(original: Change): void {
    const changedBy = (place: ScopedKey, item: DeltaItem): readonly string[] =>
      differing(this.#fieldsAt(this.#after, place) ?? {}, this.#merge.fieldsOfItem(place, item) ?? {});
    const keys = new Set(this.replaced.map(({ key }) => key));
    const values = Array.from(this.#parts.values(), ({ scope, delta }) => ({ scope, state_delta: delta }));
    const left = [...placesIn({ values })].filter(([{ key }]) => keys.has(key));
    const own = left.filter(([place]) => itemIn(original, place) !== undefined);
    for (const [place, item] of left.filter(([each]) => itemIn(original, each) === undefined)) {
      const changed = changedBy(place, item);
      const lost = except(
        except(changed, this.#repeatedIn(place, item)),
        own.flatMap(([each, source]) => (each.key === place.key ? changedBy(each, source) : [])),
      );
      if (lost.length === 0) continue;
      const committed = this.#fieldsAt(this.#after, place);
      this.#put(
        place,
        committed && lost.length < changed.length
          ? this.#merge.withFields(place, item, committed, lost)
          : undefined,
      );
      this.replaced.push(place);
    }
  }

  /** Returns the fields of an item that the newer change asks for too. If a lock is repeated, its copies must still get it. */
  #repeatedIn(place: ScopedKey, item: DeltaItem): readonly string[] {
    const fields = this.#merge.fieldsOfItem(place, item) ?? {};
    const committed = this.#fieldsAt(this.#after, place) ?? {};
    return this.replaced.flatMap((each) => {
      const newer = each.key === place.key ? itemIn(this.#arrival.change, each) : undefined;
      return newer
        ? except(differing(committed, fields), differing(fields, this.#merge.fieldsOfItem(each, newer) ?? {}))
        : [];
    });
  }

  /** Returns the scopes in which a copy hides the rollout. A group can have nodes that the rollout does not reach. */
  #heirsOf(place: ScopedKey, staged: Moment): readonly ScopedKey[] {
    const { scope, kind, key } = place;
    const members =
      scope !== 'Global' && 'Group' in scope ? staged.tables.groups.get(scope.Group) : undefined;
    const scopes: readonly LayerScope[] = members?.map((Node) => ({ Node })) ?? [scope];
    const heirs = scopes
      .filter((each) => staged.layer(each).get(kind, key) === undefined)
      .map((each) => ({ ...place, scope: each }));
    const hidden = heirs.filter(
      (heir) => !isSame(startingValue(staged, heir), startingValue(this.#before, heir)),
    );
    const isAlike =
      hidden.length > 0 &&
      heirs.every((heir) => isSame(startingValue(staged, heir), startingValue(staged, place)));
    return isAlike ? [place] : hidden;
  }

  #put({ scope, kind, key }: ScopedKey, item: DeltaItem | undefined): void {
    const before = this.#parts.get(scopeKey(scope))?.delta ?? EMPTY_DELTA;
    const delta = {
      ...before,
      [kind]: [...before[kind].filter((each) => each.key !== key), ...(item ? [item] : [])],
    };
    if (deltaSize(delta) === 0) this.#parts.delete(scopeKey(scope));
    else this.#parts.set(scopeKey(scope), { scope, delta });
    this.isChanged = true;
  }

  #fieldsAt(moment: Moment, place: ScopedKey): ItemFields | undefined {
    return this.#merge.fieldsOf(place, startingValue(moment, place));
  }
}
