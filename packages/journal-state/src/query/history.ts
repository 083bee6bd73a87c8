/** Queries about the past: who set a value and when, and what the configuration was. */
import { differingItem } from '../config/node-delta.ts';
import type { EffectiveConfigs } from '../config/effective.ts';
import { originOf, VersionReader } from '../config/resolve.ts';
import { checkSequence, Moment } from '../moment/moment.ts';
import { changesConfiguration } from '../parse/entry.ts';
import type { KeyCell } from '../config/cell.ts';
import { emptyDelta, mapKinds, compareKeys } from '../parse/delta.ts';
import { entrySeq } from '../parse/fields.ts';
import { isNodeList } from '../parse/scope.ts';
import type { Matches } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type {
  ComputeNodeId,
  DeltaItem,
  DeltaKind,
  EntryScope,
  EntrySeq,
  Identity,
  Scope,
  StateDelta,
  Timestamp,
} from '../types.ts';
import type { EffectiveConfig } from '../view.ts';
import { publicScope } from './declarations.ts';
import { newestChanges, scopeOfCohorts, type KeyStep } from './key-steps.ts';

/** A change of a key in a scope. */
export interface KeyChange {
  /** The position of the entry in the journal, from 0. */
  readonly sequence: EntrySeq;
  /** When the leader accepted it, in UTC. */
  readonly timestamp: Timestamp;
  /** The person or program that is responsible. */
  readonly author: Identity;
  /** A list of nodes if one entry changed the key in the same way for several nodes. */
  readonly scope: EntryScope;
  /** Set if the key changed in a group. The scope is then `Global`. */
  readonly group?: string;
  /**
   * `Add` and `Modify`: the scope declares the value. `Remove`: it declares the key as absent. `Unset`: it no longer
   * declares anything.
   */
  readonly action: DeltaItem['action'] | 'Unset';
  /** The value as text, or for a file the hash of its content. */
  readonly value: string | null;
  /** The attributes of a file or a mount. */
  readonly spec?: DeltaItem['spec'];
  /** Set if a rollback or the end of a TTL restored an older item: the entry that first set it. */
  readonly restored_from?: EntrySeq;
}

/** Selects the changes that `keyChanges` returns. */
export interface HistoryFilter {
  /** Selects the changes of this scope. */
  readonly scope?: Scope | undefined;
  /** Returns only the newest n changes. */
  readonly limit?: number | undefined;
}

const CHANGES_PER_READER = 1_000;

/** The origin of a key's present value. */
export interface BlameLine {
  /** The kind of item, such as `files` or `kernel`. */
  readonly kind: DeltaKind;
  /** The name of the item, such as a path or a sysctl. */
  readonly key: string;
  /** The value as text, or for a file the hash of its content. */
  readonly value: string | null;
  /** The attributes of a file or a mount. */
  readonly spec?: DeltaItem['spec'];
  /** The scope that determines the key. */
  readonly scope: Scope;
  /** Set if a group determines the key. The scope is then `Global`. */
  readonly group?: string;
  /** The entry that has set the value. */
  readonly set_by: EntrySeq;
  /** The person or program that is responsible. */
  readonly author: Identity;
  /** When the leader accepted it, in UTC. */
  readonly timestamp: Timestamp;
  /** The reason that the author has given. */
  readonly message: string | null;
  /** The rollback that restored the value, if there is one. */
  readonly restored_by?: EntrySeq;
  /** When the TTL of the value ends, if it has one. */
  readonly expires_at?: Timestamp;
}

/** Returns the items that change one configuration into the other, sorted by key within each kind. */
export function diffConfigs(from: EffectiveConfig, to: EffectiveConfig): StateDelta {
  return mapKinds((kind) => {
    const items: DeltaItem[] = [];
    for (const key of new Set([...from[kind].keys(), ...to[kind].keys()])) {
      const item = differingItem(key, from[kind].get(key), to[kind].get(key));
      if (item !== undefined) items.push(item);
    }
    return items.sort((a, b) => compareKeys(a.key, b.key));
  });
}

/**
 * Returns the newest `limit` changes of a key, in any spelling, in one scope or in all, the oldest first. Each one is
 * read from the journal on demand.
 * Later entries are not included.
 */
export function* keyChangeSteps(
  tables: Tables,
  kind: DeltaKind,
  key: string,
  { scope, limit = Infinity }: HistoryFilter,
): Matches<KeyChange> {
  const { keys } = tables.scopes;
  const layer = scope === undefined ? undefined : tables.scopes.find(scope);
  const cells = [keys.find(kind, key) ?? [], keys.otherSpellings(kind, key)]
    .flat()
    .reduce<KeyCell[]>((all, of) => all.concat(scope === undefined ? of.cells : (layer?.cell(of) ?? [])), []);
  let reader = new VersionReader(tables.entries);
  for (const [at, change] of (yield* newestChanges(tables, cells, limit)).entries()) {
    // The reader keeps all entries that it has read, so it is replaced regularly.
    if (at % CHANGES_PER_READER === 0) reader = new VersionReader(tables.entries);
    const nodes = yield* scopeOfCohorts(change.cohorts);
    yield undefined;
    const found = keyChange(tables, change, reader);
    yield undefined;
    yield nodes === undefined ? found : { ...found, scope: nodes };
  }
}

function keyChange(tables: Tables, { cell, version }: KeyStep, reader: VersionReader): KeyChange {
  const entry = tables.entries.get(version.seq);
  const declared = reader.read(cell, version);
  const before = reader.read(cell, cell.versionAt(version.seq - 1));
  const restored = version.setBy >= 0 && version.setBy !== version.seq;
  const held = before === undefined || before === null ? 'Add' : 'Modify';
  return {
    sequence: entry.sequence,
    timestamp: entry.timestamp,
    author: entry.author,
    ...publicScope(cell.scope),
    action: declared === undefined ? 'Unset' : declared === null ? 'Remove' : held,
    value: declared?.value ?? null,
    ...(declared?.spec === undefined ? {} : { spec: declared.spec }),
    ...(restored ? { restored_from: entrySeq(version.setBy) } : {}),
  };
}

/**
 * Returns, for each key of a scope's configuration, the scope that determines it, and the entry, author and time that
 * set it.
 */
export function* blame(
  tables: Tables,
  configs: EffectiveConfigs,
  scope: Scope,
): Generator<BlameLine, void, undefined> {
  const layers = configs.layers(scope);
  const config = configs.get(scope);
  for (const kind of DELTA_KINDS) {
    for (const [key, item] of config[kind]) {
      const cell = originOf(layers, tables.scopes.keys.find(kind, key));
      if (cell === undefined) continue;
      const entry = tables.entries.get(item.set_by);
      const due = tables.expiryOf(item.set_by);
      yield {
        kind,
        key,
        value: item.value,
        ...(item.spec === undefined ? {} : { spec: item.spec }),
        ...publicScope(cell.scope),
        set_by: item.set_by,
        author: entry.author,
        timestamp: entry.timestamp,
        message: entry.message ?? null,
        ...(cell.seq === cell.setBy ? {} : { restored_by: entrySeq(cell.seq) }),
        ...(due === undefined ? {} : { expires_at: due }),
      };
    }
  }
}

/**
 * Returns what an entry changed in the configuration of its scope. If it has several nodes, returns the change of
 * `nodeId`, or else of the first one.
 */
export function entryEffect(tables: Tables, sequence: EntrySeq, nodeId?: ComputeNodeId): StateDelta {
  checkSequence(tables, sequence);
  const { change, entry_type, scope: all } = tables.entries.get(sequence);
  if (!changesConfiguration(entry_type)) return emptyDelta();
  const named = change !== undefined && nodeId !== undefined ? { Node: nodeId } : all;
  const scope = isNodeList(named) ? { Node: nodeId ?? named.Nodes[0] ?? '' } : named;
  return new Moment(tables, sequence - 1).difference(new Moment(tables, sequence), scope);
}
