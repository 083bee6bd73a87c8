/**
 * Derives what each entry has written, for one reader. Begin here. docs/guides/reading-the-log.md has the reader's side.
 *
 * Invariant: a reader who applies the results has the configuration of each of its nodes after each entry. This holds if it
 * reads all entries, and also if it reads only the chain of configuration entries. So a configuration entry repeats what
 * the entries of other types have written since the previous one.
 */
import type { ConfigKey } from '../../config/cell.ts';
import { isNode } from '../../config/layers-of.ts';
import { VersionReader } from '../../config/resolve.ts';
import { changesConfiguration, ENTRY_TYPES } from '../../parse/entry.ts';
import { entrySeq } from '../../parse/fields.ts';
import { nodesIn, scopeKey, type LayerScope } from '../../parse/scope.ts';
import { lowerBound } from '../../past/sorted.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ComputeNodeId, ConfigEntry, EntrySeq, Scope, VClusterId } from '../../types.ts';
import type {
  LogReaderOptions,
  EntryWrites,
  WrittenGroup,
  WrittenMove,
  WrittenValues,
} from '../../written-types.ts';
import { declarationsOf, keysIn, restoresVersions, ValueList, wholeDelta } from './declarations.ts';
import { KeptEnds } from './kept-ends.ts';
import { StagedValues } from './staged-values.ts';
import { UnloggedMoves } from './unlogged-moves.ts';

const CONFIGURATION_TYPES = ENTRY_TYPES.filter(changesConfiguration);
/** After so many entries of other types, a search in the index of types is faster. */
const SCANNED_ENTRIES_MAX = 32;
const ENTRIES_PER_STEP = 1_024;

/** What all readers of a journal share. */
interface Indexes {
  readonly keptEnds: KeptEnds;
  readonly moves: UnloggedMoves;
  readonly staged: StagedValues;
}

const indexes = new WeakMap<Tables, Indexes>();

function indexesOf(tables: Tables): Indexes {
  const known = indexes.get(tables) ?? {
    keptEnds: new KeptEnds(tables),
    moves: new UnloggedMoves(tables),
    staged: new StagedValues(tables),
  };
  indexes.set(tables, known);
  return known;
}

export class LogReader {
  readonly #tables: Tables;
  readonly #indexes: Indexes;
  readonly #options: LogReaderOptions;
  /** The last configuration entry that was read, which is the next link in a listing. */
  #lastLink = -1;

  constructor(tables: Tables, options: LogReaderOptions = {}) {
    this.#tables = tables;
    this.#indexes = indexesOf(tables);
    this.#options = options;
  }

  /** Returns what a stored entry has written. `shownType`: the type with which the reader gets it, which decides if it is a link. */
  *written(entry: ConfigEntry, shownType = entry.entry_type): Steps<EntryWrites> {
    const { sequence } = entry;
    if (!changesConfiguration(shownType))
      return { ...(yield* this.#written(entry, sequence - 1)), previous: null };
    const previous = yield* this.#previous(sequence);
    return { ...(yield* this.#written(entry, previous ?? -1)), previous };
  }

  /**
   * Returns the link of an entry that has written only its own delta into its own scope, or that is no configuration entry and
   * has written nothing. It takes little time, and returns undefined if only `written` can tell.
   */
  linkIfPlain(entry: ConfigEntry): EntryWrites['previous'] | undefined {
    const { entry_type, sequence } = entry;
    if (!changesConfiguration(entry_type)) return this.#isPlain(entry, sequence - 1) ? null : undefined;
    const at = this.#configurationBefore(sequence);
    if (at !== this.#lastLink && this.#options.rights?.readsEntry !== undefined) return undefined;
    if (!this.#isPlain(entry, at)) return undefined;
    this.#lastLink = sequence;
    return at < 0 ? null : entrySeq(at);
  }

  /**
   * Returns true if an entry that the reader does not get has still written something for it: for example a group of
   * its nodes, or an unlogged move. Most entries need no parsing.
   */
  *isConcernedBy(sequence: number): Steps<boolean> {
    const { entries, scopes } = this.#tables;
    const { moves, staged } = this.#indexes;
    if (!moves.knows(sequence)) yield* moves.read(sequence);
    const isPossible =
      entries.scopeNumberOf(sequence) === scopes.global.number ||
      entries.isShared(sequence) ||
      moves.between(sequence - 1, sequence).length > 0 ||
      staged.openBetween(sequence - 1, sequence).some((record) => staged.reachesAllKeys(record));
    if (!isPossible) return false;
    yield* entries.prepare(sequence);
    return !isEmpty(yield* this.#written(entries.get(sequence), sequence - 1));
  }

  /** Returns the entries of wider scopes that have written into a scope, in ascending order. */
  *widerEntries(scope: Scope): Steps<readonly number[]> {
    const { entries, scopes } = this.#tables;
    const layer = scopes.find(scope);
    if (layer === undefined) return [];
    const sequences = yield* this.#indexes.keptEnds.ofLayer(layer);
    return sequences.filter((at) => !entries.isOfScope(at, layer.number) && this.#isWanted(scope, at));
  }

  /** `since`: the oldest entry that the reader can have applied last. */
  *#written(entry: ConfigEntry, since: number): Steps<Omit<EntryWrites, 'previous'>> {
    const { sequence } = entry;
    const isWanted = (scope: LayerScope): boolean => this.#isWanted(scope, sequence);
    yield* this.#indexes.moves.read(sequence);
    const declared = yield* declarationsOf(this.#tables, this.#indexes.keptEnds, entry, memoized(isWanted));
    const moves = [...this.#indexes.moves.between(since, sequence), ...movesIn(entry)];
    const regrouped = this.#groupsSetBy(entry);
    const arrived = this.#arrivals(moves, sequence);
    const groups = yield* this.#groups(
      sequence,
      [...regrouped, ...this.#firstUsed(declared.values, sequence)],
      arrived,
    );
    const rearranged = [
      ...moves.flatMap(({ nodes }) => nodes),
      ...regrouped.flatMap((name) => [sequence - 1, sequence].flatMap((at) => this.#nodesOf(name, at))),
    ];
    const cause = { sequence, since, keys: declared.keys, rearranged, arrived };
    const staged = yield* this.#indexes.staged.changedBy(cause, (Node) => isWanted({ Node }));
    const unseen = yield* this.#unseen(groups, arrived, sequence);
    const values = [...declared.values, ...unseen, ...staged];
    return { groups, moves: this.#wantedMoves(moves, sequence), values };
  }

  #isPlain(entry: ConfigEntry, since: number): boolean {
    const { assignment, change, entry_type, group, scope, sequence, state_delta } = entry;
    const { keptEnds, moves, staged } = this.#indexes;
    if ((assignment ?? change ?? group) !== undefined || restoresVersions(entry)) return false;
    if (!moves.knows(sequence) || moves.between(since, sequence).length > 0) return false;
    if (this.#options.rights && !nodesIn(scope).every((id) => this.#readsNode(id, sequence))) return false;
    const declares = state_delta !== null && changesConfiguration(entry_type);
    const keys: readonly ConfigKey[] = declares ? keysIn(this.#tables, state_delta) : [];
    const isWide = scope === 'Global' || 'VCluster' in scope;
    if (isWide && !keys.every((of) => keptEnds.hasNone(of, sequence))) return false;
    return !staged
      .openBetween(since, sequence)
      .some(
        (record) =>
          staged.stepsOf(record, since, sequence).length > 0 ||
          staged.isTouched(record, { keys, sequence, since }),
      );
  }

  // -- the chain ------------------------------------------------------------------------------------------------

  *#previous(sequence: number): Steps<EntrySeq | null> {
    let at = this.#configurationBefore(sequence);
    for (let count = 1; at >= 0 && at !== this.#lastLink && !(yield* this.#isLink(at)); count += 1) {
      at = this.#configurationBefore(at);
      if (count % ENTRIES_PER_STEP === 0) yield;
    }
    this.#lastLink = sequence;
    return at < 0 ? null : entrySeq(at);
  }

  /** Returns -1 if there is none. */
  #configurationBefore(sequence: number): number {
    const { entries } = this.#tables;
    for (let at = sequence - 1; at >= Math.max(0, sequence - SCANNED_ENTRIES_MAX); at -= 1)
      if (changesConfiguration(entries.typeOf(at))) return at;
    const newest = CONFIGURATION_TYPES.map((type) => {
      const list = entries.ofType(type);
      const position = lowerBound(list, sequence);
      return position === 0 ? -1 : (list.at(position - 1) ?? -1);
    });
    return Math.max(...newest);
  }

  /** An entry with several scopes is a link if it concerns the reader, even if the reader does not get its stored form. */
  *#isLink(sequence: number): Steps<boolean> {
    const { entries, nodes, scopes } = this.#tables;
    const { rights } = this.#options;
    if (rights?.readsEntry === undefined) return true;
    const scope = scopes.numbered[entries.scopeNumberOf(sequence)]?.scope;
    if (scope !== undefined && scope !== 'Global' && 'VCluster' in scope)
      return rights.readsVCluster(scope.VCluster);
    if (scope !== undefined && isNode(scope) && !rights.readsNode(scope.Node)) {
      // Its move can still be readable.
      const wasOwn = nodes
        .assignmentsOf(scope.Node)
        .some(({ vcluster_id }) => this.#readsVCluster(vcluster_id));
      if (!wasOwn) return false;
    }
    yield* entries.prepare(sequence);
    if (rights.readsEntry(entries.get(sequence))) return true;
    return (
      entries.isShared(sequence) && (yield* new LogReader(this.#tables, { rights }).isConcernedBy(sequence))
    );
  }

  // -- what the reader gets -------------------------------------------------------------------------------------

  #readsVCluster(id: VClusterId | null): boolean {
    return id !== null && this.#options.rights?.readsVCluster(id) !== false;
  }

  /** What a node had in another virtual cluster can contain the values of that one. */
  #readsNode(id: ComputeNodeId, sequence: number): boolean {
    const { rights } = this.#options;
    if (rights === undefined) return true;
    if (!rights.readsNode(id)) return false;
    const then = this.#tables.nodes.assignmentAt(id, sequence);
    return then === null || rights.readsVCluster(then);
  }

  #isWanted(scope: LayerScope, sequence: number): boolean {
    const { only, rights, withWider } = this.#options;
    if (only !== undefined && (withWider !== true || isNode(scope)) && scopeKey(scope) !== scopeKey(only))
      return false;
    if (rights === undefined || scope === 'Global') return true;
    if ('VCluster' in scope) return rights.readsVCluster(scope.VCluster);
    if ('Node' in scope) return this.#readsNode(scope.Node, sequence);
    return this.#nodesOf(scope.Group, sequence).some((id) => this.#readsNode(id, sequence));
  }

  #wantedMoves(moves: readonly WrittenMove[], sequence: number): readonly WrittenMove[] {
    const { only, rights } = this.#options;
    return moves.flatMap((move) => {
      const { from, to } = move;
      if (
        only === 'Global' ||
        (only !== undefined && 'VCluster' in only && ![from, to].includes(only.VCluster))
      )
        return [];
      const isOwn = rights?.isOneNode !== true && (this.#readsVCluster(from) || this.#readsVCluster(to));
      const nodes = move.nodes.filter(
        (id) =>
          (only === undefined || !('Node' in only) || id === only.Node) &&
          (isOwn || this.#readsNode(id, sequence)),
      );
      return nodes.length === 0 ? [] : [{ ...move, nodes }];
    });
  }

  // -- groups, and nodes that come from another tenant ----------------------------------------------------------

  #nodesOf(group: string, sequence: number): readonly ComputeNodeId[] {
    return this.#tables.groups.at(group, sequence).nodes;
  }

  #groupsSetBy(entry: ConfigEntry): readonly string[] {
    const { assignment, change, group, sequence } = entry;
    if (group !== undefined) return [group.name];
    if (!isCommitted(entry)) return [];
    if (assignment?.removed === true) return this.#tables.groups.setBy(sequence);
    return change?.groups.map(({ name }) => name) ?? [];
  }

  /** Returns the groups that get their first values. Until then, no configuration entry needs to set their nodes. */
  #firstUsed(values: readonly WrittenValues[], sequence: number): readonly string[] {
    const { scopes } = this.#tables;
    return values
      .flatMap(({ scope }) => (scope !== 'Global' && 'Group' in scope ? [scope.Group] : []))
      .filter(
        (name) =>
          scopes.groups
            .get(name)
            ?.allCells()[0]
            ?.versionAt(sequence - 1) === undefined,
      );
  }

  /** Returns the nodes that a limited reader could not read before these moves. */
  #arrivals(moves: readonly WrittenMove[], sequence: number): readonly ComputeNodeId[] {
    if (this.#options.rights === undefined) return [];
    const nodes = moves.flatMap((move) => (this.#readsVCluster(move.from) ? [] : move.nodes));
    return [...new Set(nodes)].filter((Node) => this.#isWanted({ Node }, sequence));
  }

  /** Returns the named groups and the groups of the new nodes, each with the nodes that the reader can read. */
  *#groups(
    sequence: number,
    names: readonly string[],
    arrived: readonly ComputeNodeId[],
  ): Steps<readonly WrittenGroup[]> {
    const { groups } = this.#tables;
    const { only, rights } = this.#options;
    if (only !== undefined) return [];
    const isNew = new Set(arrived);
    const returning = this.#returning(arrived, sequence);
    const found: WrittenGroup[] = [];
    for (const name of [...new Set([...names, ...(isNew.size > 0 ? groups.names() : [])])].sort()) {
      const { nodes: all, order } = groups.at(name, sequence);
      const nodes = all.filter((id) => this.#readsNode(id, sequence));
      const isConcerned = names.includes(name)
        ? rights === undefined ||
          nodes.length > 0 ||
          this.#nodesOf(name, sequence - 1).some((id) => this.#readsNode(id, sequence))
        : nodes.some((id) => isNew.has(id)) || (yield* this.#hadOneOf(name, returning, sequence));
      if (isConcerned) found.push({ name, nodes, order });
      yield;
    }
    return found;
  }

  /** Returns true if the reader can have seen one of these nodes in a group. It has not seen the node leave it. */
  *#hadOneOf(
    name: string,
    returning: ReadonlyMap<ComputeNodeId, readonly number[]>,
    sequence: number,
  ): Steps<boolean> {
    for (let end = sequence; end > 0 && returning.size > 0;) {
      const { nodes, sequence: start } = this.#tables.groups.at(name, end - 1);
      const wasSeen = (id: ComputeNodeId): boolean =>
        this.#readsNode(id, start) || returning.get(id)?.some((at) => at >= start && at < end) === true;
      if (nodes.some((id) => returning.has(id) && wasSeen(id))) return true;
      end = start;
      yield;
    }
    return false;
  }

  /** Returns the nodes that the reader has had before, each with the entries at which it has got them. */
  #returning(
    arrived: readonly ComputeNodeId[],
    sequence: number,
  ): ReadonlyMap<ComputeNodeId, readonly number[]> {
    const returning = new Map<ComputeNodeId, readonly number[]>();
    for (const id of arrived) {
      const own = this.#tables.nodes
        .assignmentsOf(id)
        .filter(({ at, vcluster_id }) => at < sequence && this.#readsVCluster(vcluster_id));
      if (own.length > 0)
        returning.set(
          id,
          own.map(({ at }) => at),
        );
    }
    return returning;
  }

  /** Returns the whole declarations of the groups and nodes whose earlier entries a limited reader might not have got. */
  *#unseen(
    groups: readonly WrittenGroup[],
    arrived: readonly ComputeNodeId[],
    sequence: number,
  ): Steps<readonly WrittenValues[]> {
    if (this.#options.rights === undefined) return [];
    const read = new VersionReader(this.#tables.entries).at(sequence);
    const scopes = [
      ...groups.flatMap(({ name, nodes }) => (nodes.length > 0 ? [{ Group: name }] : [])),
      ...arrived.map((Node) => ({ Node })),
    ];
    const list = new ValueList();
    for (const scope of scopes) {
      list.add({ scope, delta: yield* wholeDelta(this.#tables, scope, read) });
      yield;
    }
    return list.values({ replaces: true });
  }
}

export const isEmpty = ({ groups, moves, values }: Omit<EntryWrites, 'previous'>): boolean =>
  groups.length + moves.length + values.length === 0;

/** Returns false for a request, and for the steps of a rollout before its commit. */
const isCommitted = ({ entry_type, rollout }: ConfigEntry): boolean =>
  changesConfiguration(entry_type) && (rollout === undefined || rollout.step === 'complete');

function movesIn(entry: ConfigEntry): readonly WrittenMove[] {
  const { assignment, change, scope } = entry;
  if (!isCommitted(entry)) return [];
  return assignment === undefined ? (change?.moves ?? []) : [{ ...assignment, nodes: nodesIn(scope) }];
}

/** The answer for a group can take long, and each of its keys asks for it. */
function memoized(isWanted: (scope: LayerScope) => boolean): (scope: LayerScope) => boolean {
  const known = new Map<string, boolean>();
  return (scope) => {
    if (scope === 'Global' || !('Group' in scope)) return isWanted(scope);
    const answer = known.get(scope.Group) ?? isWanted(scope);
    known.set(scope.Group, answer);
    return answer;
  };
}
