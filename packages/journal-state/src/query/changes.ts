/** Queries about changes of several scopes, and about the values of groups. */
import { retentionDays } from '../apply/archive.ts';
import type { ArchivedRange } from '../archive-types.ts';
import { twoPersonVCluster } from '../apply/approval.ts';
import { changesInputs, entryChangesInputs, protectedReaders } from '../policy/reach.ts';
import { checkSteps } from '../apply/check-steps.ts';
import { keysOf, packParts, type ChangePart } from '../config/change-parts.ts';
import type { ConfigKey } from '../config/cell.ts';
import { mapKinds } from '../config/effective.ts';
import { inherits } from '../config/interface.ts';
import { compareKeys } from '../config/keys.ts';
import type { Layer } from '../config/layer.ts';
import { layersIn, layersOf } from '../config/layers-of.ts';
import { changeItem, deltaOfLast } from '../config/node-delta.ts';
import { resolveKey, resolveKeyAt, sameDeclared, VersionReader } from '../config/resolve.ts';
import { ConfigVersion } from '../effect/version.ts';
import { JournalStateError } from '../errors.ts';
import { lowerBound } from '../log/sorted.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { nodesIn, scopesIn } from '../parse/scope.ts';
import { OPERATION_IDS_MAX } from '../past/layout.ts';
import { RolloutQueries } from '../rollouts/queries.ts';
import { rolloutName } from '../rollouts/table.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  AdminOperation,
  Change,
  CommandResult,
  ComputeNodeId,
  ConfigEntry,
  DeltaKind,
  EntrySeq,
  JournalCommand,
  NodesMove,
  Scope,
  StateDelta,
  VClusterId,
} from '../types.ts';
import type { EffectiveItem, EntryFilterWithMoves, NodeDelta, OperationFilter } from '../view.ts';
import { declarations, itemDeclaring, type Declaration } from './declarations.ts';
import { entrySteps, operationSteps } from './entries.ts';
import { checkSequence, keyChangeSteps, type HistoryFilter, type KeyChange } from './history.ts';
import { InventoryQueries } from './inventory.ts';
import { laterDecisions, type LaterDecision } from './later-decisions.ts';
import { searchEntries, searchOperations } from './search.ts';
import type { EntrySearch, EntrySearchHost, OperationSearch } from './search.ts';
import type { Matches, Shortlist } from './scan.ts';
import { sealedRecords, type SealedRecords } from './sealed.ts';
import { valueChanges, type ValueChange, type ValueSearch } from './value-history.ts';
import { wayBack } from './way-back.ts';

/**
 * Returns the scopes on which a change has an effect, for rights and approvals. A group counts as its nodes, before and after the
 * change. If it has none, it counts as the global scope, because any node can join it.
 */
export function reachOf({ groups }: Pick<Tables, 'groups'>, change: Change): readonly Scope[] {
  const nodes = (names: readonly ComputeNodeId[]): readonly Scope[] => names.map((Node) => ({ Node }));
  const membersOf = (name: string): readonly Scope[] => {
    const all = [
      ...(groups.get(name) ?? []),
      ...(change.groups.find((group) => group.name === name)?.nodes ?? []),
    ];
    return all.length === 0 ? ['Global'] : nodes(all);
  };
  return [
    ...change.values.flatMap(({ scope }) =>
      scope !== 'Global' && 'Group' in scope ? membersOf(scope.Group) : scopesIn(scope),
    ),
    ...change.groups.flatMap(({ name }) => membersOf(name)),
    ...change.moves.flatMap((move) => [
      ...nodes(move.nodes),
      ...[move.from, move.to].flatMap((VCluster) => (VCluster === null ? [] : [{ VCluster }])),
    ]),
  ];
}

/** Returns true if the change has an effect in a virtual cluster that requires a second person. */
export function wantsApproval(tables: Tables, change: Change): boolean {
  return (
    tables.policies.twoPersons.size > 0 &&
    (reachOf(tables, change).some((scope) => twoPersonVCluster(tables, scope) !== undefined) ||
      protectedReaders(tables, () => changesInputs(tables, change)).length > 0)
  );
}

/** Returns the change that restores all keys, nodes and groups that an entry has changed. @throws JournalStateError `parentUnknown` */
export function inverseOf(tables: Tables, undoes: EntrySeq): Change {
  const steps = inverseSteps(tables, undoes);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Like `inverseOf`, with a step per scope. Later entries do not change the earlier values that the steps read. */
function* inverseSteps(tables: Tables, undoes: EntrySeq): Generator<void, Change, undefined> {
  const entry = undoes < tables.entries.length ? tables.entries.get(undoes) : undefined;
  if (entry !== undefined) checkNoStep(tables, entry);
  const change = entry && changeOf(entry);
  if (change === undefined)
    throw new JournalStateError(
      'parentUnknown',
      `change.undoes: entry ${String(undoes)} is not a commit of values, moves or groups`,
    );
  const before = undoes - 1;
  const reader = new VersionReader(tables.entries);
  const parts: ChangePart[] = [];
  for (const { scope, delta } of keysOf(change)) {
    const layer = tables.scopes.find(scope);
    const restored = mapKinds((kind) =>
      delta[kind].length === 0
        ? delta[kind]
        : delta[kind].map(({ key }) => {
            const of = tables.scopes.keys.find(kind, key);
            const cell = of && layer?.cell(of);
            return itemDeclaring(key, cell && reader.read(cell, cell.versionAt(before)));
          }),
    );
    parts.push({ scope, delta: restored });
    yield;
  }
  const groups = tables.groups.setBy(undoes).map((name) => {
    const { nodes, order } = tables.groups.at(name, before);
    return { name, nodes: nodes.length === 0 ? null : nodes, order };
  });
  return {
    groups,
    moves: change.moves.flatMap((move) => movesBack(tables, move)),
    undoes,
    values: packParts(parts),
  };
}

/** Only the last entry of a complete rollout commits something. @throws JournalStateError `parentUnknown` */
function checkNoStep({ entries, rollouts }: Tables, { rollout, sequence }: ConfigEntry): void {
  if (rollout === undefined || rollout.step === 'complete') return;
  const record = rollouts.all.get(rollout.step === 'start' ? sequence : rollout.id);
  if (record === undefined) return;
  const [name, { end }] = [rolloutName(record.id), record];
  const advice =
    end === undefined
      ? `has not ended: undo it with "pact-journal rollout abort ${name}"`
      : entries.typeOf(end) === 'Commit'
        ? `was committed as entry ${String(end)}: undo that one`
        : `entry ${String(end)} has undone already`;
  throw new JournalStateError(
    'parentUnknown',
    `change.undoes: entry ${String(sequence)} belongs to ${name}, which ${advice}`,
  );
}

/** Returns what an entry has changed, or undefined if it has no effect or its items do not show it. */
function changeOf({
  assignment,
  change,
  entry_type,
  group,
  scope,
  state_delta,
}: ConfigEntry): Change | undefined {
  if (group !== undefined) return { groups: [group], moves: [], values: [] };
  if (!changesConfiguration(entry_type)) return undefined;
  if (change !== undefined || entry_type === 'Rollback') return change;
  const moves =
    assignment === undefined ? [] : [{ from: assignment.from, nodes: nodesIn(scope), to: assignment.to }];
  return { groups: [], moves, values: state_delta === null ? [] : [{ scope, state_delta }] };
}

function movesBack(tables: Tables, { from: to, nodes }: NodesMove): readonly NodesMove[] {
  const byPresent = new Map<VClusterId | null, ComputeNodeId[]>();
  for (const id of nodes) {
    const from = tables.nodes.assignment(id);
    const alike = byPresent.get(from) ?? [];
    alike.push(id);
    if (from !== to) byPresent.set(from, alike);
  }
  return Array.from(byPresent, ([from, moved]) => ({ from, nodes: moved, to }));
}

export class ChangeQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  get rollouts(): RolloutQueries {
    return new RolloutQueries(this.#tables);
  }

  /** Returns the protective decisions that an earlier state of this journal lacks. It reads all files and nodes. */
  decisionsSince(earlier: ChangeQueries): readonly LaterDecision[] {
    return laterDecisions(earlier.#tables, this.#tables);
  }

  get inventory(): InventoryQueries {
    return new InventoryQueries(this.#tables);
  }

  /**
   * Returns a function for the items that turn the present configuration of a scope into the one right after an entry. It
   * keeps the entries that it has read, so use it for one query. @throws JournalStateError `unknownSequence`
   * @internal
   */
  wayBack(sequence: EntrySeq): (scope: Scope) => StateDelta {
    return wayBack(this.#tables, sequence);
  }

  /** Calls `check` with parts of the command, with pauses. The command must be well-formed. @internal */
  checkSteps(
    command: JournalCommand,
    check: (command: JournalCommand) => CommandResult | undefined,
  ): Generator<void, CommandResult | undefined, undefined> {
    return checkSteps(this.#tables, command, check);
  }

  /** See `ConfigVersion.after`. @throws JournalStateError `unknownSequence` */
  versionAfter(sequence?: number): Generator<void, ConfigVersion, undefined> {
    if (sequence !== undefined) checkSequence(this.#tables, sequence);
    return ConfigVersion.after(this.#tables, sequence);
  }

  versionBefore(entry: ConfigEntry): Generator<void, ConfigVersion, undefined> {
    return ConfigVersion.before(this.#tables, entry);
  }

  /** Returns the entry that has decided on a request. */
  decisionOn(request: EntrySeq): ConfigEntry | undefined {
    const sequence = this.#tables.approvals.decidedBy(request);
    return sequence === undefined ? undefined : this.#tables.entries.get(sequence);
  }

  /** True if an entry names several nodes, or there has been a group. */
  get hasNodeLists(): boolean {
    return this.#tables.entries.hasNodeLists || this.#tables.groups.hasChanged;
  }

  /** See `reachOf`. */
  reach(change: Change): readonly Scope[] {
    return reachOf(this.#tables, change);
  }

  /** Returns the virtual clusters that require a second person, and see a pending request through a global template. */
  readersOf(pending: EntrySeq): readonly VClusterId[] {
    const tables = this.#tables;
    const entry_type = tables.approvals.get(pending)?.entry_type;
    if (entry_type === undefined) return [];
    return protectedReaders(tables, () =>
      entryChangesInputs(tables, { ...tables.entries.get(pending), entry_type }),
    );
  }

  wantsApproval(change: Change): boolean {
    return wantsApproval(this.#tables, change);
  }

  /** See `inverseOf`. */
  inverse(sequence: EntrySeq): Change {
    return inverseOf(this.#tables, sequence);
  }

  inverseSteps(sequence: EntrySeq): Generator<void, Change, undefined> {
    return inverseSteps(this.#tables, sequence);
  }

  /** Returns the entries with a `change`, starting at a sequence. */
  *entries(from: number): Generator<ConfigEntry, void, undefined> {
    const { entries } = this.#tables;
    for (let at = lowerBound(entries.changes, from); at < entries.changes.length; at += 1)
      yield entries.get(entries.changes.at(at));
  }

  /** @internal */
  searchEntries(
    search: EntrySearch,
    isAllowed: EntrySearchHost['isAllowed'],
    shortlist?: Shortlist,
  ): Matches<ConfigEntry> {
    const effect = (at: EntrySeq, scope: Scope): StateDelta =>
      nodesIn(scope).map((id) => this.rollouts.effect(at, id, null))[0] ?? this.effect(at, scope);
    return searchEntries(this.#tables, search, { effect, isAllowed }, shortlist);
  }

  /** Like `JournalState.entries`, with pauses. @internal */
  entrySteps(filter: EntryFilterWithMoves): Matches<ConfigEntry> {
    return entrySteps(this.#tables, filter);
  }

  /** Like `JournalState.operations`, with pauses. @internal */
  operationSteps(filter: OperationFilter): Matches<AdminOperation> {
    return operationSteps(this.#tables, filter);
  }

  /** Like `JournalState.keyChanges`, with pauses. @internal */
  keyChangeSteps(kind: DeltaKind, key: string, filter: HistoryFilter): Matches<KeyChange> {
    return keyChangeSteps(this.#tables, kind, key, filter);
  }

  /** @internal */
  sealed(log: 'entries' | 'operations'): SealedRecords {
    return sealedRecords(this.#tables[log]);
  }

  /** From feature level 7 on, `apply` does not compare the ID of an operation with the records before this position. @internal */
  get recentOperationsStart(): number {
    return Math.max(0, this.#tables.operations.length - OPERATION_IDS_MAX);
  }

  /** The audit records that have left the journal, the oldest first. @internal */
  get archive(): readonly ArchivedRange[] {
    return this.#tables.archive;
  }

  /** The readable names of authors. @internal */
  get names(): Pick<Tables['names'], 'capturePresent' | 'get' | 'principalsOf' | 'shown'> {
    return this.#tables.names;
  }

  /** For how many days audit records stay before they can be archived. @internal */
  get auditRetentionDays(): number {
    return retentionDays(this.#tables);
  }

  /** @internal */
  searchOperations(
    search: OperationSearch,
    isAllowed: (found: AdminOperation) => boolean,
    shortlist?: Shortlist,
  ): Matches<AdminOperation> {
    return searchOperations(this.#tables, search, isAllowed, shortlist);
  }

  /** @internal */
  valueChanges(search: ValueSearch): Matches<ValueChange> {
    return valueChanges(this.#tables, search);
  }

  /** Returns the groups of a node. The one whose values win comes last. */
  groupsOf(nodeId: ComputeNodeId): readonly string[] {
    return this.#tables.groups.of(nodeId);
  }

  /** Returns the nodes of a group, or none. */
  nodesOf(group: string): readonly ComputeNodeId[] {
    return this.#tables.groups.get(group) ?? [];
  }

  /** Returns a function for the `policy_ref` of the entry that has last set the nodes of a group. The removal of a node does not count. */
  groupOwners(): (group: string) => string | undefined {
    const { entries, groups } = this.#tables;
    // One large entry can set all groups.
    const known = new Map<number, Pick<ConfigEntry, 'policy_ref'> & { readonly isRemoval: boolean }>();
    return (group) => {
      for (const sequence of groups.changesOf(group)) {
        if (!known.has(sequence)) {
          const { assignment, policy_ref } = entries.get(sequence);
          known.set(sequence, { policy_ref, isRemoval: assignment?.removed === true });
        }
        const found = known.get(sequence);
        if (found?.isRemoval === false) return found.policy_ref ?? undefined;
      }
      return undefined;
    };
  }

  /** Returns the groups with values that some of these nodes have left since an entry. */
  leftSince(sequence: number, nodeIds: readonly ComputeNodeId[]): readonly string[] {
    const { groups, scopes } = this.#tables;
    return [...scopes.groups.keys()].filter((name) => {
      if (groups.at(name).sequence <= sequence) return false;
      const [then, now] = [new Set(groups.at(name, sequence).nodes), new Set(groups.get(name))];
      return nodeIds.some((id) => then.has(id) && !now.has(id));
    });
  }

  /** Returns what the groups declare, sorted by their names. */
  groupDeclarations(): Iterable<Declaration> {
    return declarations(
      this.#tables,
      [...this.#tables.scopes.groups.keys()].sort().map((Group) => ({ Group })),
    );
  }

  /** Returns the item that a scope would have if it declared nothing for the key. */
  inherited(scope: Scope, kind: DeltaKind, key: string): EffectiveItem | undefined {
    const { scopes } = this.#tables;
    const [of, own] = [scopes.keys.find(kind, key), scopes.find(scope)];
    return (
      (of &&
        resolveKey(
          layersOf(this.#tables, scope).filter((layer) => layer !== own),
          of,
        )) ??
      undefined
    );
  }

  /** Returns true if a layer of the scope has an interface that inherits attributes. */
  inheritsAttributes(scope: Scope): boolean {
    return layersOf(this.#tables, scope).some((layer) =>
      layer.cells('network').some(({ declared }) => inherits(declared?.value)),
    );
  }

  /** Like `nodeDelta`, but without the values of the node's groups. */
  ownDelta(node_id: ComputeNodeId): NodeDelta {
    const own = this.#tables.scopes.findNode(node_id);
    return {
      node_id,
      version: own?.version ?? -1,
      delta: deltaOfLast(layersOf(this.#tables, { Node: node_id }), own === undefined ? 0 : 1),
    };
  }

  /** Returns how an entry changed the configuration of a scope. `vclusterId`: for a node without an assignment. */
  effect(sequence: EntrySeq, scope: Scope, vclusterId: VClusterId | null = null): StateDelta {
    const tables = this.#tables;
    const [node = ''] = nodesIn(scope);
    const layersAt = (at: number): readonly Layer[] =>
      layersIn(tables, scope, tables.nodes.assignmentAt(node, at) ?? vclusterId, at);
    const [before, after] = [layersAt(sequence - 1), layersAt(sequence)];
    const keys = new Set<ConfigKey>();
    for (const layer of new Set([...before, ...after])) {
      const isInPlace = before.indexOf(layer) === after.indexOf(layer);
      if (isInPlace && layer.version < sequence) continue;
      for (const cell of layer.allCells())
        if (!isInPlace || (cell.seq >= sequence && cell.versionAt(sequence)?.seq === sequence))
          keys.add(cell.of);
    }
    const sorted = [...keys].sort((a, b) => compareKeys(a.key, b.key));
    const reader = new VersionReader(tables.entries);
    return mapKinds((kind) =>
      sorted
        .filter((of) => of.kind === kind)
        .flatMap((of) => {
          const [from, to] = [
            resolveKeyAt(before, of, sequence - 1, reader),
            resolveKeyAt(after, of, sequence, reader),
          ];
          return sameDeclared(from, to) ? [] : (changeItem(of.key, from ?? undefined, to ?? undefined) ?? []);
        }),
    );
  }
}
