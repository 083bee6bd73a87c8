/**
 * Applies entries to the configuration of their scopes: to the stored layers, or to the drafts of a `Moment`.
 *
 * Commit, AutoConverge and BootConfig set and remove keys in their scope. A Rollback to a parent restores the
 * *effective* configuration that the scope had right after the parent. If a wider scope has changed a key since then,
 * the scope keeps the old value until a wider scope changes the key again. If its delta has Unset items, it only restores
 * their keys. A Rollback that ends a TTL removes the keys that the expired entry still determines.
 */
import { assert } from '../errors.ts';
import type { EntryLog } from '../log/entry-log.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { restoredKeys } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import type { LayerScope } from '../parse/scope.ts';
import type { Endings } from '../past/endings.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ConfigEntry, DeltaItem, DeltaKind, EntrySeq, Scope, StateDelta } from '../types.ts';
import type { ConfigKey } from './cell.ts';
import { UNSET } from './cell.ts';
import type { Declared, KeyCell, KeyVersion } from './cell.ts';
import { partsOf, temporaryPartOf } from '../parse/change-parts.ts';
import type { KeyTable } from './keys.ts';
import type { Layer, LayerView } from './layer.ts';
import { layersOf, type LayerTables, isNode } from './layers-of.ts';
import {
  coveredBy,
  declaredBy,
  isFromRollback,
  isPartial,
  overriding,
  resolveKey,
  sameDeclared,
  VersionReader,
} from './resolve.ts';
import type { ScopeTable } from './scopes.ts';
import {
  entryOfKept,
  lostBetween,
  sameLayers,
  valueAtTarget,
  type LostValue,
  type RollbackContext,
} from './lost-values.ts';

/** The fields of an entry that affect the configuration. */
export type FoldEntry = Pick<
  ConfigEntry,
  | 'sequence'
  | 'entry_type'
  | 'scope'
  | 'state_delta'
  | 'parent'
  | 'expires'
  | 'keeps_origins'
  | 'keeps_until_changed'
>;

/** A stored layer, or a draft that copies on write. */
export type FoldLayer = LayerView & Pick<Layer, 'rememberKept' | 'set'>;

/** Applies one entry to one layer. `delta`: the items of the entry for that scope. */
export type LayerWriter = (layer: FoldLayer, delta: StateDelta | null, sequence: EntrySeq) => void;

/** Replaces the stored keys and layers, for entries that are not in the log. @internal */
export interface FoldDraft {
  readonly keys: Pick<KeyTable, 'find' | 'intern'>;
  widerLayers(scope: LayerScope): readonly LayerView[];
}

/**
 * A kept value ends when a wider scope sets the key. Returns what follows the version `kept` of a cell, or undefined if it stays.
 * `wider`: the versions of the key in wider scopes. Only those after the entry `since` count.
 */
export function afterKept(
  cell: KeyCell,
  wider: readonly (KeyVersion | undefined)[],
  since = UNSET,
  kept: KeyVersion = cell,
): readonly [KeyVersion, Declared] | undefined {
  const seq = Math.max(...wider.map((version) => version?.seq ?? UNSET));
  if (kept.isKept !== true || seq <= since) return undefined;
  const own = coveredBy(kept.setBy, cell);
  return [{ seq, setBy: own?.set_by ?? UNSET }, own];
}

export class ConfigFold {
  readonly #entries: EntryLog;
  readonly #scopes: ScopeTable;
  readonly #tables: LayerTables;
  /** Maps entries whose TTL has ended to the entry that ended it. */
  readonly #endedBy: Endings;
  readonly #draft: FoldDraft | undefined;
  readonly #keys: FoldDraft['keys'];

  /** With a `draft`, use only `writerOf`. */
  constructor(entries: EntryLog, tables: LayerTables, endedBy: Endings, draft?: FoldDraft) {
    this.#draft = draft;
    this.#keys = (draft ?? tables.scopes).keys;
    this.#endedBy = endedBy;
    this.#entries = entries;
    this.#scopes = tables.scopes;
    this.#tables = tables;
  }

  /** Returns the Rollback that ended the TTL of this entry. */
  endedBy(sequence: number): EntrySeq | undefined {
    const ended = this.#endedBy.get(sequence);
    return ended === undefined ? undefined : entrySeq(ended);
  }

  /** Applies an entry that is already in the log to the layers of its scope: one, or one per node of a list. */
  apply(entry: FoldEntry, layers: readonly Layer[]): void {
    if (!changesConfiguration(entry.entry_type)) return;
    if (entry.entry_type !== 'Rollback')
      for (const layer of layers) this.#declare(entry.state_delta, entry.sequence, layer);
    else if (entry.expires !== undefined) this.#expire(entry, entry.expires, layers);
    else {
      const write = this.#rollingBack(
        entry,
        entry.keeps_until_changed === true,
        entry.keeps_origins === true,
      );
      for (const layer of layers) write(layer, null, entry.sequence);
    }
    for (const layer of layers) layer.version = entry.sequence;
  }

  /** Applies the values of a change. */
  applyChange(change: Change, sequence: EntrySeq): void {
    const write = this.#changing(change);
    for (const { scope, delta } of partsOf(change)) {
      const layer = this.#scopes.layer(scope);
      layer.version = sequence;
      write(layer, delta, sequence);
    }
  }

  /** Returns the writer for an entry that is not in the log. @internal */
  writerOf(
    entry: Pick<ConfigEntry, 'change' | 'entry_type' | 'parent' | 'state_delta'>,
    keepsOrigins: boolean,
  ): LayerWriter {
    const { change, entry_type } = entry;
    return change === undefined && entry_type === 'Rollback'
      ? this.#rollingBack(entry, true, keepsOrigins)
      : this.#changing(change);
  }

  /** A change that undoes an entry restores the earlier versions, as a rollback does. */
  #changing({ restores, undoes }: Pick<Change, 'restores' | 'undoes'> = {}): LayerWriter {
    if (undoes === undefined && restores !== undefined) return this.#restoring(restores);
    if (undoes === undefined) return (layer, delta, sequence) => this.#declare(delta, sequence, layer);
    const reader = new VersionReader(this.#entries);
    return (layer, delta, sequence) => {
      const keys = DELTA_KINDS.flatMap(
        (kind) => delta?.[kind].flatMap(({ key }) => this.#keys.find(kind, key) ?? []) ?? [],
      );
      for (const cell of keys.flatMap((of) => layer.cell(of) ?? []))
        this.#restore(layer, cell, undoes - 1, sequence, reader);
    };
  }

  #declare(delta: StateDelta | null, sequence: EntrySeq, layer: FoldLayer): void {
    if (delta === null) return;
    // One line per kind is faster than a loop over the names, which matters for a million entries.
    this.#declareItems('mounts', delta.mounts, sequence, layer);
    this.#declareItems('files', delta.files, sequence, layer);
    this.#declareItems('network', delta.network, sequence, layer);
    this.#declareItems('services', delta.services, sequence, layer);
    this.#declareItems('kernel', delta.kernel, sequence, layer);
    this.#declareItems('packages', delta.packages, sequence, layer);
    this.#declareItems('gpu', delta.gpu, sequence, layer);
  }

  #declareItems(kind: DeltaKind, items: readonly DeltaItem[], sequence: EntrySeq, layer: FoldLayer): void {
    // Most kinds have no items, and an iterator for each would cost time in a million entries.
    if (items.length === 0) return;
    const version = { seq: sequence, setBy: sequence };
    for (const item of items) {
      if (item.action === 'Unset') this.#unset(this.#keys.find(kind, item.key), sequence, layer);
      else this.#set(layer, this.#keys.intern(kind, item.key), version, declaredBy(item, sequence));
    }
  }

  #unset(of: ConfigKey | undefined, sequence: number, layer: FoldLayer): void {
    if (of === undefined || (layer.cell(of)?.isUnset ?? true)) return;
    this.#set(layer, of, { seq: sequence, setBy: UNSET }, undefined);
  }

  /** Sets the declaration of a key in the layer. Narrower scopes stop keeping an old value of this key. */
  #set(layer: FoldLayer, of: ConfigKey, version: KeyVersion, declared: Declared): void {
    const isInLog = this.#draft === undefined || version.setBy !== version.seq;
    layer.set(of, version, declared, declared === null && isInLog && isFromRollback(this.#entries, version));
    // A draft calls `afterKept` when it reads a cell, so it never visits all nodes.
    if (of.kept === 0 || isNode(layer.scope) || this.#draft !== undefined) return;
    for (const cell of of.cells) {
      const narrower = cell.isKept ? this.#scopes.find(cell.scope) : undefined;
      if (narrower === undefined) continue;
      const isWider = this.#widerLayers(narrower.scope, version.seq).includes(layer);
      const next = afterKept(cell, isWider ? [version] : []);
      if (next === undefined) continue;
      narrower.set(of, ...next);
      narrower.version = version.seq;
    }
  }

  // -- rollback -------------------------------------------------------------------------------------------------

  #rollingBack(
    entry: Pick<FoldEntry, 'parent' | 'state_delta'>,
    isKept: boolean,
    keepsOrigins: boolean,
  ): LayerWriter {
    const target = entry.parent;
    assert(target !== null, 'a rollback names what to go back to');
    const context = this.#contextOf(target, keepsOrigins);
    const { reader } = context;
    const isRestored = this.#restoredBy(entry.state_delta);
    const lost = this.#lostValues(context, isRestored);
    return (layer, _, sequence) => {
      for (const cell of layer.allCells())
        if (cell.seq > target && isRestored(cell.of)) this.#restore(layer, cell, target, sequence, reader);
      this.#keep(lost(layer.scope, sequence), sequence, isKept, layer, context);
    };
  }

  /** A rollback in waves lists its results. The scope keeps those that it did not declare itself at the target. */
  #restoring(target: EntrySeq): LayerWriter {
    const context = this.#contextOf(target, true);
    return (layer, delta, sequence) => {
      const wider = this.#widerLayers(layer.scope, target);
      for (const kind of DELTA_KINDS)
        for (const item of delta?.[kind] ?? []) {
          const of = this.#keys.intern(kind, item.key);
          const cell = layer.cell(of);
          if (cell !== undefined) this.#restore(layer, cell, target, sequence, context.reader);
          const [own, wanted] = [layer.cell(of)?.declared, declaredBy(item, sequence)];
          if (wanted !== undefined && (own === undefined || !sameDeclared(own, wanted)))
            this.#keep([valueAtTarget(context, wider, of)], sequence, true, layer, context);
        }
    };
  }

  #contextOf(target: number, keepsOrigins: boolean): RollbackContext {
    const entries = this.#entries;
    return { entries, scopes: this.#scopes, reader: new VersionReader(entries), target, keepsOrigins };
  }

  #restore(layer: FoldLayer, cell: KeyCell, target: number, seq: number, reader: VersionReader): void {
    const version = cell.versionAt(target);
    const { setBy, isKept = false } = version ?? { setBy: UNSET };
    if (setBy !== cell.setBy || isKept !== cell.isKept)
      this.#set(layer, cell.of, { seq, setBy, isKept }, reader.read(cell, version));
  }

  /** Returns a function that tells if a rollback with this delta restores a key. */
  #restoredBy(delta: StateDelta | null): (of: ConfigKey) => boolean {
    const keys = restoredKeys(delta);
    if (keys === undefined) return () => true;
    const named = new Set(keys.map(({ kind, key }) => this.#keys.find(kind, key)));
    return (of) => named.has(of);
  }

  /** If wider scopes have changed since the target, the rolled back scope keeps the old values. */
  #keep(
    lost: readonly LostValue[],
    seq: EntrySeq,
    isKept: boolean,
    layer: FoldLayer,
    context: RollbackContext,
  ): void {
    for (const value of lost) {
      const { of, wanted } = value;
      const own = layer.cell(of);
      if (own?.isUnset === false) {
        if (isKept) this.#keepAttributes(own, wanted, seq, layer, context.reader);
        continue;
      }
      const setBy = entryOfKept(context, layer, value) ?? seq;
      this.#set(layer, of, { seq, setBy, isKept }, wanted ?? null);
      const isMissingInEntry = setBy === seq ? Boolean(wanted) : this.#entries.isChange(setBy);
      if (of.kind === 'network' || isMissingInEntry) layer.rememberKept(of);
    }
  }

  /** An interface that inherits also keeps its old attributes, unless it ends with a TTL. */
  #keepAttributes(
    cell: KeyCell,
    wider: Declared,
    seq: EntrySeq,
    layer: FoldLayer,
    reader: VersionReader,
  ): void {
    const { of, declared: own } = cell;
    if (!own || !isPartial(of, own) || reader.hasTtl(own.set_by)) return;
    const wanted = overriding(wider, own);
    if (sameDeclared(wanted, resolveKey([...this.#presentWider(layer.scope, seq), layer], of))) return;
    this.#set(layer, of, { seq, setBy: seq, isKept: true }, wanted);
    layer.rememberKept(of, own);
  }

  /**
   * Returns a function for the values that a scope had from wider scopes right after the target, and no longer gets from
   * them. Nodes that moved in the same way share the result.
   */
  #lostValues(
    context: RollbackContext,
    isRestored: (of: ConfigKey) => boolean,
  ): (scope: LayerScope, sequence: number) => readonly LostValue[] {
    const known = new Map<string, readonly LostValue[]>();
    let last:
      { then: readonly LayerView[]; now: readonly LayerView[]; lost: readonly LostValue[] } | undefined;
    return (scope, sequence) => {
      const then = this.#widerLayers(scope, context.target);
      const now = this.#presentWider(scope, sequence);
      if (last && sameLayers(last.then, then) && sameLayers(last.now, now)) return last.lost;
      const key = [then, now].map((layers) => layers.map(({ number }) => number).join()).join(' ');
      const lost = known.get(key) ?? lostBetween(context, then, now).filter(({ of }) => isRestored(of));
      known.set(key, lost);
      last = { then, now, lost };
      return lost;
    };
  }

  /** Returns an upper limit for the number of items that a rollback of these scopes changes. */
  rollbackSize(
    scopes: readonly Scope[],
    target: number,
    delta: StateDelta | null,
    keepsOrigins = false,
  ): number {
    const isRestored = this.#restoredBy(delta);
    const lost = this.#lostValues(this.#contextOf(target, keepsOrigins), isRestored);
    let size = 0;
    for (const scope of scopes) {
      for (const { of, seq } of this.#scopes.find(scope)?.allCells() ?? [])
        if (seq > target && isRestored(of)) size += 1;
      size += lost(scope, this.#entries.length).length;
    }
    return size;
  }

  /** Returns the layers that are wider than this scope, as of right after `sequence`. The widest comes first. */
  #widerLayers(scope: LayerScope, sequence: number): readonly LayerView[] {
    const own = this.#scopes.find(scope);
    return layersOf(this.#tables, scope, sequence).filter((layer) => layer !== own);
  }

  /** Like `#widerLayers`, for the entry that is being applied. */
  #presentWider(scope: LayerScope, sequence: number): readonly LayerView[] {
    return this.#draft?.widerLayers(scope) ?? this.#widerLayers(scope, sequence);
  }

  // -- the end of a ttl -----------------------------------------------------------------------------------------

  #expire(entry: FoldEntry, expired: number, layers: readonly Layer[]): void {
    this.#endedBy.end(expired, entry.sequence);
    const delta = temporaryPartOf(this.#entries.get(expired)).state_delta;
    if (delta === null) return;
    const reader = new VersionReader(this.#entries);
    for (const kind of DELTA_KINDS) {
      for (const { key } of delta[kind]) {
        const of = this.#keys.intern(kind, key);
        for (const layer of layers) {
          const cell = layer.cell(of);
          if (cell === undefined || cell.setBy !== expired) continue;
          const previous = this.#uncovered(cell, entry.sequence);
          const { setBy, isKept = false } = previous ?? { setBy: UNSET };
          this.#set(layer, of, { seq: entry.sequence, setBy, isKept }, reader.read(cell, previous));
        }
      }
    }
  }

  /** Returns the version that follows the end of a TTL. A kept value can have ended in the meantime. */
  #uncovered(cell: KeyCell, sequence: number): KeyVersion | undefined {
    const standing = this.#newestStanding(cell);
    if (standing?.isKept !== true) return standing;
    const wider = this.#widerLayers(cell.scope, sequence).map((layer) => layer.cell(cell.of));
    const [next] = afterKept(cell, wider, standing.seq, standing) ?? [];
    return next === undefined ? standing : { seq: next.setBy, setBy: next.setBy };
  }

  /** Returns what a cell will declare when all TTLs have ended. `expires`: returns true for an entry whose TTL still runs. */
  lasting(cell: KeyCell, expires: (sequence: number) => boolean, reader: VersionReader): Declared {
    const version = this.#newestStanding(cell, expires);
    return version?.isKept === true ? coveredBy(version.setBy, cell) : reader.read(cell, version);
  }

  /** Returns the newest version whose TTL has not ended. */
  #newestStanding(cell: KeyCell, isSkipped?: (sequence: number) => boolean): KeyVersion | undefined {
    for (const version of cell.versions()) {
      if (isSkipped?.(version.setBy) === true) continue;
      const ended = this.#endedBy.get(version.setBy);
      if (ended === undefined || version.seq > ended) return version;
    }
    return undefined;
  }
}
