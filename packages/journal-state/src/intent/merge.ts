/**
 * Merges a change into the state at its commit.
 *
 * An item is partial if it names fields: a `Modify` names those that it contains, and an account or interface those in `intent.fields`. All other
 * fields keep their present value. The change is refused if it would overwrite what an entry after its base has set, or if it would
 * carry an unnamed field past the end of a TTL or past a rollout. The base of a request is the request itself. A superseding
 * command may overlap a rollout, because `replacements.ts` then adapts that rollout.
 */
import { canonicalJson, encodeUtf8, formatHash } from '../canonical.ts';
import type { Declared, KeyCell } from '../config/cell.ts';
import { isNode, layersOf } from '../config/layers-of.ts';
import { VersionReader } from '../config/resolve.ts';
import { JournalStateError } from '../errors.ts';
import { partsOf } from '../parse/change-parts.ts';
import { mapKinds } from '../parse/delta.ts';
import { RULES_FOR_GROUP_COPIES } from '../parse/rules.ts';
import { formatScope, scopesIn, type LayerScope } from '../parse/scope.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { Tables } from '../tables/tables.ts';
import { timestampToMs } from '../timestamp.ts';
import type { Change, DeltaItem, DeltaKind, ScopeChange, StateDelta } from '../types.ts';
import type { Intent } from '../intent-types.ts';
import { conflict, entryBy } from './conflict.ts';
import {
  accountFields,
  accountText,
  cellAt,
  declaredAs,
  differing,
  isAccount,
  isSame,
  itemFields,
  placeName,
  stagedAt,
  type ItemFields,
  type ScopedKey,
} from '../moment/fields.ts';
import { checkPolicyBase } from './policies.ts';
import { byName, isAttributes } from '../parse/interface.ts';

export interface MergeTerms extends Pick<Intent, 'base' | 'fields'> {
  /** How long the change lasts. Null means forever. */
  readonly ttlSeconds: number | null;
  /** The change can replace the values of requests that were made before it. */
  readonly followsRequests?: boolean;
}

/** Returns the value of the narrowest cell that declares one. */
const effective = (cells: readonly KeyCell[], read: (cell: KeyCell) => Declared): Declared =>
  cells.map(read).findLast((each) => each !== undefined);

/** Changes nothing in the tables. All methods throw JournalStateError for a conflict. */
export class Merge {
  /** The merged accounts that the journal must store, by their hashes. */
  readonly contents = new Map<string, Uint8Array>();
  readonly #tables: Tables;
  readonly #terms: MergeTerms;
  readonly #reader: VersionReader;
  readonly #accounts = new Map<string | null, ItemFields | undefined>();

  constructor(tables: Tables, terms: MergeTerms) {
    this.#tables = tables;
    this.#terms = terms;
    this.#reader = new VersionReader(tables.entries);
  }

  change(change: Change): Change {
    const { base } = this.#terms;
    if (base !== undefined) {
      for (const policy of change.policies ?? []) checkPolicyBase(this.#tables, policy, base);
      for (const { name } of change.groups) {
        const { sequence } = this.#tables.groups.at(name);
        if (sequence > base) throw conflict(this.#tables, `group ${name}`, sequence);
      }
    }
    const values = change.values.map((value) => {
      if (value.node_values === undefined)
        return { ...value, state_delta: this.delta(value.scope, value.state_delta) };
      for (const { scope, delta } of partsOf({ values: [value] }))
        if (canonicalJson(this.delta(scope, delta)) !== canonicalJson(delta))
          throw differs(formatScope(scope));
      return value;
    });
    return { ...change, values };
  }

  delta(scope: ScopeChange['scope'], delta: StateDelta): StateDelta {
    const scopes = scope !== 'Global' && 'Group' in scope ? [scope] : scopesIn(scope);
    // The hash of an entry depends on the order of its keys, which the first spread keeps.
    return { ...delta, ...mapKinds((kind) => delta[kind].map((item) => this.#item(scopes, kind, item))) };
  }

  #item(scopes: readonly LayerScope[], kind: DeltaKind, item: DeltaItem): DeltaItem {
    const places = scopes.map((scope) => ({ scope, kind, key: item.key }));
    const { fields } = this.#terms;
    if (fields !== undefined && item.action === 'Add' && isAccount(kind, item.key))
      return this.#account(places, item, fields);
    if (fields !== undefined && kind === 'network' && item.value !== null)
      return this.#interface(places, item, fields);
    const wanted = itemFields(item);
    const named = namedBy(kind, item);
    for (const place of places)
      if (isPartial(kind, item))
        this.#checkFields(place, this.#cellsOf(place), named, wanted, (each) =>
          each ? itemFields(each) : {},
        );
      else this.#checkWhole(place, item);
    return item;
  }

  #account(places: readonly ScopedKey[], item: DeltaItem, named: readonly string[]): DeltaItem {
    const read = (hash: string | null): ItemFields | undefined => {
      if (!this.#accounts.has(hash)) this.#accounts.set(hash, accountFields(this.#tables, hash));
      return this.#accounts.get(hash);
    };
    // A dry run has not stored its content, so it gets only the checks.
    const wanted = read(item.value);
    const texts = new Set<string>();
    for (const place of places)
      for (const { cells, heir } of this.#sourcesOf(place)) {
        const fieldsOf = (declared: Declared): ItemFields =>
          declared ? (read(declared.value) ?? { absent: true }) : {};
        const present = this.#checkFields(place, cells, named, wanted ?? {}, fieldsOf, heir);
        if (present['absent'] === true) throw conflict(this.#tables, placeName(place), newestOf(cells));
        texts.add(
          accountText({ ...present, ...Object.fromEntries(named.map((name) => [name, wanted?.[name]])) }),
        );
        if (texts.size > 1) throw differs(placeName(place));
      }
    const [text] = texts;
    if (wanted === undefined || text === undefined) return item;
    const bytes = encodeUtf8(text);
    const value = formatHash(this.#tables.sha256(bytes));
    if (this.#tables.contents.access(value) === undefined) this.contents.set(value, bytes);
    return { ...item, value };
  }

  /** An interface inherits attribute by attribute, so only the scope's own value matters. */
  #interface(places: readonly ScopedKey[], item: DeltaItem, named: readonly string[]): DeltaItem {
    const wanted = byName(item.value ?? '');
    const fieldsOf = (declared: Declared): ItemFields => ({
      ...Object.fromEntries(byName(declared?.value ?? '')),
      inherit: null,
    });
    const values = new Set<string | null>();
    for (const place of places) {
      const cell = cellAt(this.#tables, place);
      const present = cell?.declared?.value ?? '';
      if (cell !== undefined && isAttributes(present)) {
        this.#checkFields(place, [cell], named, Object.fromEntries(wanted), fieldsOf);
        const attributes = new Map([
          ...byName(present),
          ...named.map((name) => [name, wanted.get(name) ?? []] as const),
        ]);
        values.add(
          cell.seq > (this.#terms.base ?? Infinity) ? [...attributes.values()].flat().join(' ') : item.value,
        );
      } else {
        this.#checkFields(place, [], named, {}, fieldsOf);
        this.#checkWhole(place, { ...item, previous: null });
        values.add(item.value);
      }
      if (values.size > 1) throw differs(placeName(place));
    }
    return { ...item, value: [...values][0] ?? item.value };
  }

  /** A group without its own item starts from the items of its nodes. */
  #sourcesOf(
    place: ScopedKey,
  ): readonly { readonly cells: readonly KeyCell[]; readonly heir?: LayerScope }[] {
    const { scope } = place;
    if (scope === 'Global' || !('Group' in scope)) return [{ cells: this.#cellsOf(place) }];
    const [own, nodes] = [cellAt(this.#tables, place), this.#tables.groups.get(scope.Group)];
    if (own?.isUnset === false || nodes === undefined) return [{ cells: own ? [own] : [] }];
    return nodes.map((Node) => ({ cells: this.#cellsOf({ ...place, scope: { Node } }), heir: { Node } }));
  }

  #cellsOf({ scope, kind, key }: ScopedKey): readonly KeyCell[] {
    const of = this.#tables.scopes.keys.find(kind, key);
    return of === undefined ? [] : layersOf(this.#tables, scope).flatMap((layer) => layer.cell(of) ?? []);
  }

  /** Returns what rollouts will declare in the scopes from which a place inherits its fields. A copy of the old ones would hide that. */
  #stagedWider(place: ScopedKey, cells: readonly KeyCell[], heir: LayerScope): ReturnType<typeof stagedAt> {
    const source = cells.findLast((cell) => !cell.isUnset);
    if (source === undefined || this.#tables.rollouts.active.size === 0) return [];
    const layers = layersOf(this.#tables, this.#tables.rules < RULES_FOR_GROUP_COPIES ? place.scope : heir);
    const at = layers.findIndex((layer) => layer.cell(source.of) === source);
    // Under the older rules, the item that a group copies need not be in these layers. No copy hides a node's own item.
    const hidden = at < 0 ? [] : layers.slice(at + 1).filter(({ scope }) => !isNode(scope));
    return [source, ...hidden].flatMap(({ scope }) => stagedAt(this.#tables, { ...place, scope }));
  }

  #checkWhole(place: ScopedKey, item: DeltaItem): void {
    const { base } = this.#terms;
    if (base === undefined) return;
    const [staged] = stagedAt(this.#tables, place);
    if (staged && staged.seq > base && !isSame(staged.declared, declaredAs(item)))
      throw conflict(this.#tables, placeName(place), staged.seq);
    // An item with `previous` was derived from the value in effect, which can be inherited.
    const cells = item.previous === null ? [cellAt(this.#tables, place) ?? []].flat() : this.#cellsOf(place);
    const now = effective(cells, (cell) => cell.declared);
    if (isSame(now, declaredAs(item)) || isSame(now, effective(cells, this.#reader.at(base)))) return;
    if (item.previous !== null || !this.#canReplace(place, newestOf(cells)))
      throw conflict(this.#tables, placeName(place), newestOf(cells));
  }

  /** Clients build accounts and interfaces from the present value, so these never replace a value that their author has not seen. */
  #canReplace(place: ScopedKey, sequence: number): boolean {
    const [{ kind, key }, { base = -1, followsRequests = false }] = [place, this.#terms];
    if (this.#tables.supersedes && this.#hasOnlyOlderIntents(place, sequence, base)) return true;
    if (!followsRequests || kind === 'network' || isAccount(kind, key)) return false;
    const { decision, expires } = this.#tables.entries.get(sequence);
    return (decision?.pending ?? expires ?? Infinity) < base;
  }

  /** Returns true if each commit of the item after `base` has completed a rollout that was already open then. */
  #hasOnlyOlderIntents(place: ScopedKey, newest: number, base: number): boolean {
    const cell = cellAt(this.#tables, place);
    if (cell?.seq !== newest) return false;
    for (const { seq } of cell.versions()) {
      if (seq <= base) break;
      const { rollout } = this.#tables.entries.get(seq);
      if (rollout?.step !== 'complete' || rollout.id > base) return false;
    }
    return true;
  }

  /** Returns the present fields. `heir` is the scope that gets `cells`: for a group, it can be one of its nodes. */
  #checkFields(
    place: ScopedKey,
    cells: readonly KeyCell[],
    named: readonly string[],
    wanted: ItemFields,
    fieldsOf: (declared: Declared) => ItemFields,
    heir = place.scope,
  ): ItemFields {
    const [tables, { base, ttlSeconds }] = [this.#tables, this.#terms];
    const now = effective(cells, (cell) => cell.declared);
    const present = fieldsOf(now);
    if (base !== undefined) {
      const then = effective(cells, this.#reader.at(base));
      const changes = differing(present, wanted).filter((name) => named.includes(name));
      const isLost =
        (then && !now) || differing(fieldsOf(then), present).some((name) => changes.includes(name));
      if (isLost && !this.#canReplace(place, newestOf(cells)))
        throw conflict(tables, placeName(place), newestOf(cells));
    }
    const unnamed = (other: Declared): string =>
      differing(present, fieldsOf(other))
        .filter((name) => !named.includes(name))
        .join(', ');
    const inherited = this.#stagedWider(place, cells, heir).filter(
      ({ declared }) => unnamed(declared) !== '',
    );
    const isOverwritten = (declared: Declared): boolean =>
      differing(present, fieldsOf(declared)).some(
        (name) => named.includes(name) && differing(wanted, fieldsOf(declared)).includes(name),
      );
    for (const { declared, seq } of tables.supersedes ? stagedAt(tables, place) : [])
      if (seq > (base ?? Infinity) && isOverwritten(declared)) throw conflict(tables, placeName(place), seq);
    for (const { declared, seq } of tables.supersedes ? [] : [...stagedAt(tables, place), ...inherited])
      if (unnamed(declared) !== '' || seq > (base ?? Infinity))
        throw new JournalStateError(
          'rolloutActive',
          `this change overlaps ${rolloutName(seq)} (${entryBy(tables, seq)}), which also changes ${placeName(place)}: wait for its end, or undo it with "pact-journal rollout abort ${rolloutName(seq)}"` +
            (unnamed(declared) === '' ? '' : `; to queue this change, pass ${unnamed(declared)} too`),
        );
    const endMs = (timestampToMs(tables.clock) ?? 0) + (ttlSeconds ?? Infinity) * 1000;
    const endsEarlier = (sequence: number): boolean =>
      (tables.expirations.dueMs(sequence) ?? Infinity) < endMs;
    // A change without any field only gives the item a new TTL.
    if (!now || !endsEarlier(now.set_by) || (named.length === 0 && ttlSeconds !== null)) return present;
    const temporary = unnamed(
      effective(cells, (cell) =>
        endsEarlier(cell.setBy) && !cell.isKept
          ? tables.fold.lasting(cell, endsEarlier, this.#reader)
          : cell.declared,
      ),
    );
    if (temporary === '') return present;
    throw new JournalStateError(
      'previousChanged',
      `${placeName(place)}: ${entryBy(tables, now.set_by)} has set ${temporary} with a TTL until ${tables.expiryOf(now.set_by) ?? ''}, and this change would extend that: pass ${temporary} too, or a --ttl that ends earlier`,
    );
  }
}

/** Returns the fields that a partial file or mount names. The form of a file belongs to its content. */
export function namedBy(kind: DeltaKind, item: DeltaItem): readonly string[] {
  const wanted = itemFields(item);
  const hasContent = kind === 'files' && (item.value !== null || 'type' in wanted);
  return [
    ...Object.keys(wanted),
    ...(item.cleared ?? []),
    ...(hasContent ? ['value', 'syntax', 'template', 'type', 'target'] : []),
  ];
}

/** A link or an absent path keeps neither the content nor the mode of a file. */
export const isPartial = (kind: DeltaKind, { action, spec = {} }: DeltaItem): boolean =>
  action === 'Modify' &&
  (kind === 'files' || kind === 'mounts') &&
  (!('type' in spec) || spec.type === 'directory');

/** Returns the newest entry that has decided the value in effect. */
const newestOf = (cells: readonly KeyCell[]): number =>
  Math.max(
    ...cells
      .slice(
        Math.max(
          0,
          cells.findLastIndex((cell) => !cell.isUnset),
        ),
      )
      .map(({ seq }) => seq),
  );

const differs = (what: string): JournalStateError =>
  new JournalStateError(
    'nothingToModify',
    `${what}: the other fields differ between the nodes of this change: change the nodes separately`,
  );
