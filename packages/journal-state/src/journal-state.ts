import { applyEncoded, applyEnvelope, checkCommand } from './apply/apply.ts';
import { proposedType } from './apply/approval.ts';
import { findRequest, requestOf } from './apply/requests.ts';
import { replacingEntry } from './apply/replace.ts';
import { withStoredSpellings } from './apply/spelling.ts';
import { wholeEntry } from './apply/modify.ts';
import type { ApplyOutcome } from './apply/outcome.ts';
import type { Sha256 } from './canonical.ts';
import { EffectiveConfigs } from './config/effective.ts';
import { resolveKey } from './config/resolve.ts';
import { layersIn } from './config/layers-of.ts';
import { narrowDifferences, NodeDeltas } from './config/node-delta.ts';
import { checkSequence, type Moment } from './moment/moment.ts';
import type { EvictOptions } from './past/cold-store.ts';
import { AuditQueries } from './query/audit-queries.ts';
import { verdictOnCommand } from './query/command-verdict.ts';
import { ConfigQueries } from './query/config-queries.ts';
import { declarations, type Declaration } from './query/declarations.ts';
import { findEntries } from './query/entries.ts';
import { GroupQueries } from './query/group-queries.ts';
import { blame, diffConfigs, entryEffect } from './query/history.ts';
import type { BlameLine, HistoryFilter, KeyChange } from './query/history.ts';
import * as status from './query/operations.ts';
import { InventoryQueries } from './query/inventory.ts';
import type { ApprovalStatus, DeviatingNode, EmergencyStatus, StateSummary } from './query/operations.ts';
import { crowdedQuotas, type QuotaUse } from './query/quotas.ts';
import { LevelQueries } from './query/level-queries.ts';
import { NodeReports } from './query/node-reports.ts';
import { nodeSummaries } from './query/node-summaries.ts';
import { nodesReached } from './query/reach.ts';
import { NodeRegistry } from './query/registry.ts';
import { ReviewQueries } from './query/review-queries.ts';
import { SearchQueries } from './query/search-queries.ts';
import { SecretQueries } from './query/secrets.ts';
import { evaluate, type Evaluation, type EvaluationRequest } from './query/evaluate.ts';
import { LogReader } from './query/written/log-reader.ts';
import { RolloutQueries } from './rollouts/queries.ts';
import { captureSnapshot, type JournalSnapshot } from './snapshot/capture.ts';
import { withoutPauses, toEnd } from './steps.ts';
import { isPresent } from './tables/nodes.ts';
import { Tables } from './tables/tables.ts';
import { msToTimestamp } from './timestamp.ts';
import type {
  AdminOperation,
  CommandEnvelope,
  CommandResult,
  ComputeNodeId,
  ConfigEntry,
  ConfigState,
  DeltaKind,
  EntrySeq,
  ExportCursor,
  JournalCommand,
  NewConfigEntry,
  NodeGroup,
  Scope,
  StateDelta,
  Timestamp,
  VClusterId,
  VClusterPolicy,
} from './types.ts';
import type {
  EffectiveConfig,
  EffectiveItem,
  EntryFilterWithMoves,
  JournalView,
  NodeDelta,
  NodeSummary,
  OperationFilter,
  OverlayInput,
  StoredOverlay,
} from './view.ts';
import type { WithNumbers } from './with-numbers.ts';
import type { LogReaderOptions, EntryWrites } from './written-types.ts';
import type { Assignment } from './view.ts';
import { repeatDecisions, type RepeatedDecisions } from './query/repeated-decisions.ts';
import { pauseAfterRestore } from './apply/rollout.ts';
import { ClockQueries } from './query/clock-queries.ts';
import { UnfinishedChanges } from './query/unfinished.ts';
import { originFinder } from './query/declaration-origins.ts';

/** The options of a new `JournalState`. */
export interface JournalStateOptions {
  /** Replaces the SHA-256 of `node:crypto`. */
  readonly sha256?: Sha256;
}

let adopt: (journal: JournalState, tables: Tables, wave?: Moment) => void;

/** Creates a journal with these tables. It is not public, because no command could create some tables. */
export function journalFrom(tables: Tables, wave?: Moment): JournalState {
  const journal = new JournalState();
  adopt(journal, tables, wave);
  return journal;
}

/**
 * The journal: entries and operations in order, and the state that follows from them. Members that apply the same
 * commands in the same order have the same state, answers and digest. It does not matter how the commands were batched,
 * or whether a member was restored from a snapshot. The caller must store the commands and snapshots.
 */
export class JournalState implements JournalView {
  #tables: Tables;
  #configs: EffectiveConfigs;
  #deltas: NodeDeltas;
  /** Set in a `stagedJournal`. */
  #wave: Moment | undefined;
  #digest: string | undefined;

  /** Creates an empty journal. Use `RestoreBuilder` to restore one from a snapshot. */
  constructor(options: JournalStateOptions = {}) {
    this.#tables = new Tables(options.sha256);
    this.#configs = new EffectiveConfigs(this.#tables);
    this.#deltas = new NodeDeltas(this.#configs);
  }

  static {
    adopt = (journal, tables, wave) => {
      journal.#wave = wave;
      journal.#tables = tables;
      journal.#configs = new EffectiveConfigs(tables, wave && ((scope) => wave.presentLayers(scope)));
      journal.#deltas = new NodeDeltas(journal.#configs);
    };
  }

  // -- writing --------------------------------------------------------------------------------------------------

  /**
   * Applies a command. Never throws. A refused command changes only the clock and the stored request IDs. A repeated
   * request ID gets the first answer, even if that was a refusal.
   *
   * All members get the same result, except for the code `rulesUnsupported`: the command has newer rules than this package. It
   * changes nothing here, but a newer version can accept it. So apply no further command of that log.
   */
  apply(envelope: CommandEnvelope): ApplyOutcome {
    this.#digest = undefined;
    return applyEnvelope(this.#tables, envelope, undefined);
  }

  /** Applies the bytes of `encodeCommand`. Bytes that are not JSON are refused as `malformed`. */
  applyBytes(bytes: Uint8Array): ApplyOutcome {
    this.#digest = undefined;
    return applyEncoded(this.#tables, bytes);
  }

  /**
   * Returns the refusal that a command would get now, or undefined if it would be accepted. Changes nothing. The answer
   * can change before the command is applied, and the entry can still be too large. `now`: the time of the command, if
   * it is later than the journal's clock.
   */
  check(command: JournalCommand, now: Timestamp = this.clock): CommandResult | undefined {
    const { clock } = this;
    this.#tables.clock = now > clock ? now : clock;
    try {
      return checkCommand(this.#tables, command);
    } finally {
      this.#tables.clock = clock;
    }
  }

  /**
   * Runs the validator of the server's `submit` on a command, and changes nothing. `mistake` describes the first item that no node can
   * use, such as the sysctl `vm swappiness`. `warnings` name the items that `pact-node` does not get, and Liquid templates, which
   * are not checked here. `apply` accepts such items, so call this before you propose a command. `check` predicts the refusals of `apply`.
   */
  validate(command: JournalCommand): { readonly mistake?: string; readonly warnings: readonly string[] } {
    return verdictOnCommand(this, command);
  }

  /**
   * Returns the entry as it would be appended now, with complete Modify items. @throws JournalStateError
   * `nothingToModify` if a Modify has no value to change
   */
  wholeEntry(entry: NewConfigEntry): NewConfigEntry {
    return wholeEntry(this.#tables, withStoredSpellings(this.#tables, entry));
  }

  /** Returns the entry with what it unsets if it replaces all that its scope declares for its kinds. */
  replacingEntry(entry: NewConfigEntry): NewConfigEntry {
    return replacingEntry(this.#tables, withStoredSpellings(this.#tables, entry));
  }

  /** Queries about the configuration at any moment. @internal */
  get config(): ConfigQueries {
    return new ConfigQueries(this.#tables);
  }

  /** Searches in the entries and the audit records. @internal */
  get search(): SearchQueries {
    return new SearchQueries(this.#tables);
  }

  /** Queries about the audit log. @internal */
  get audit(): AuditQueries {
    return new AuditQueries(this.#tables);
  }

  /** @internal */
  get review(): ReviewQueries {
    return new ReviewQueries(this.#tables);
  }

  /** Queries about groups of nodes. @internal */
  get nodeGroups(): GroupQueries {
    return new GroupQueries(this.#tables);
  }

  /** Queries about staged rollouts. @internal */
  get rollouts(): RolloutQueries {
    return new RolloutQueries(this.#tables);
  }

  /** The nodes and values that templates can read. @internal */
  get inventory(): InventoryQueries {
    return new InventoryQueries(this.#tables, this.#wave);
  }

  /** The times of entries after a clock was wrong. @internal */
  get times(): ClockQueries {
    return new ClockQueries(this.#tables);
  }

  /** The feature level, and what follows from it. @internal */
  get level(): LevelQueries {
    return new LevelQueries(this.#tables);
  }

  /** Returns true if the request ID of a command is stored. The command then gets the earlier answer. */
  knowsRequest(envelope: CommandEnvelope): boolean {
    const request = requestOf({ ...envelope }, envelope.command);
    return request !== undefined && findRequest(this.#tables, request, envelope.command) !== undefined;
  }

  /** Returns true if the entry would now need approval by a second person. */
  wantsApproval(entry: NewConfigEntry): boolean {
    return proposedType(this.#tables, entry) !== undefined;
  }

  /**
   * Returns `sha256:<hex>` of the whole state. Members with the same commands have the same digest, so a difference
   * shows a member with a wrong state. Takes a few microseconds after a change.
   */
  digest(): string {
    this.#digest ??= this.#tables.digest();
    return this.#digest;
  }

  /** Captures the state in a few milliseconds. Later commands do not change it. Its records are read on demand. */
  snapshot(): JournalSnapshot {
    return captureSnapshot(this.#tables, this.digest());
  }

  /** Drops each cold section that the source has from memory. Does nothing below feature level 7. @internal */
  evict(options: EvictOptions): void {
    this.#tables.evict(options);
  }

  /** The memory of the cold sections that were not evicted yet. 0 below feature level 7. @internal */
  get evictableBytes(): number {
    return this.#tables.canEvict ? this.#tables.past.cold.heldBytes : 0;
  }

  // -- entries and operations -----------------------------------------------------------------------------------

  get entryCount(): number {
    return this.#tables.entries.length;
  }

  get headHash(): string {
    return this.#tables.entries.headHash;
  }

  /** The time of the newest command. Later entries have an earlier time only after the command `SetClockBack`. */
  get clock(): Timestamp {
    return this.#tables.clock;
  }

  /** The IDs of clusters from which this journal was restored. */
  get formerClusters(): readonly string[] {
    return this.#tables.formerClusters;
  }

  /**
   * Adds the ID of a cluster from which this journal was restored. This is not a command. Call it before the new
   * cluster exists, so that all members start from a snapshot with this ID.
   */
  addFormerCluster(clusterId: string): void {
    const { formerClusters } = this.#tables;
    if (!formerClusters.includes(clusterId)) this.#tables.formerClusters = [...formerClusters, clusterId];
  }

  /** The changes that outlive their commands. @internal */
  get unfinished(): UnfinishedChanges {
    return new UnfinishedChanges(this.#tables);
  }

  /** Appends a pause for each unfinished rollout. Like `addFormerCluster`, this is only for a cluster that does not exist yet. @internal */
  pauseAfterRestore(): void {
    this.#digest = undefined;
    for (const { id } of this.unfinished.rollouts) pauseAfterRestore(this.#tables, id);
  }

  /** Appends the decisions of a later state that only remove access or data. It is also only for a restore. @internal */
  repeatDecisionsOf(later: JournalState): RepeatedDecisions {
    this.#digest = undefined;
    return repeatDecisions(this.#tables, later.#tables);
  }

  /** Returns a function that adds its `origin` to a declaration. @internal */
  originFinder(): (declaration: Declaration) => Declaration {
    return originFinder(this.#tables);
  }

  entry(sequence: number): ConfigEntry | undefined {
    const exists = Number.isSafeInteger(sequence) && sequence >= 0 && sequence < this.entryCount;
    return exists ? this.#tables.entries.get(sequence) : undefined;
  }

  entries(filter: EntryFilterWithMoves | WithNumbers<EntryFilterWithMoves> = {}): Iterable<ConfigEntry> {
    return findEntries(this.#tables, filter as EntryFilterWithMoves);
  }

  /**
   * Returns what an entry has written, as a server shows it to an administrator. Applying the results of all entries gives the
   * configuration of each node. @throws JournalStateError `unknownSequence`
   */
  written(sequence: number): EntryWrites {
    checkSequence(this.#tables, sequence);
    return toEnd(this.logReader().written(this.#tables.entries.get(sequence)));
  }

  /** Like `written`, in steps and for a reader with limited rights. @internal */
  logReader(options?: LogReaderOptions): LogReader {
    return new LogReader(this.#tables, options);
  }

  get operationCount(): number {
    return this.#tables.operations.length;
  }

  /** The hash of the newest operation, or the hash of nothing. */
  get operationHeadHash(): string {
    return this.#tables.operations.headHash;
  }

  operations(filter: OperationFilter = {}): Iterable<AdminOperation> {
    return withoutPauses(this.search.operationSteps(filter));
  }

  /** Returns how far an exporter has come, or undefined if it has not stored a position. */
  cursor(name: string): ExportCursor | undefined {
    return this.#tables.cursors.get(name);
  }

  // -- configuration --------------------------------------------------------------------------------------------

  effectiveConfig(scope: Scope): EffectiveConfig {
    return this.#configs.get(scope);
  }

  /** Returns the present value of one key. Reads no other keys. */
  effectiveItem(scope: Scope, kind: DeltaKind, key: string): EffectiveItem | undefined {
    const of = this.#tables.scopes.keys.find(kind, key);
    return (of && resolveKey(this.#configs.layers(scope), of)) ?? undefined;
  }

  /**
   * Returns the configuration of a scope right after the entry `sequence`. Uses the virtual cluster to which a node
   * belonged then. @throws JournalStateError `unknownSequence`
   */
  effectiveConfigAt(scope: Scope, sequence: number): EffectiveConfig {
    return toEnd(this.effectiveConfigSteps(scope, sequence));
  }

  /**
   * Like `effectiveConfigAt`, in steps of about a millisecond. You can apply commands between the steps. @throws
   * JournalStateError `unknownSequence`
   */
  effectiveConfigSteps(scope: Scope, sequence: number): Generator<void, EffectiveConfig, undefined> {
    checkSequence(this.#tables, sequence);
    return this.#configs.stepsAt(scope, sequence);
  }

  /**
   * Returns what changed in the configuration of a scope between the entries `from` and `to`. Default for `to`: the
   * newest entry. @throws JournalStateError `unknownSequence`
   */
  diff(scope: Scope, from: number, to?: number): StateDelta {
    const after = to === undefined ? this.effectiveConfig(scope) : this.effectiveConfigAt(scope, to);
    return diffConfigs(this.effectiveConfigAt(scope, from), after);
  }

  /** Returns all changes of a key, the oldest first. Without a `scope`, it searches all scopes. */
  history(kind: DeltaKind, key: string, scope?: Scope): readonly KeyChange[] {
    return [...this.keyChanges(kind, key, { scope })];
  }

  /** Returns the changes of a key that match the filter. Each one is read on demand. */
  keyChanges(kind: DeltaKind, key: string, filter: HistoryFilter = {}): Iterable<KeyChange> {
    return withoutPauses(this.search.keyChangeSteps(kind, key, filter));
  }

  /** Returns, for each key of a scope, the scope that determines it, and the entry, author and time that set it. */
  blame(scope: Scope): Iterable<BlameLine> {
    return blame(this.#tables, this.#configs, scope);
  }

  /**
   * Returns what an entry changed in the configuration of its scope. If it has several nodes, returns the change of
   * `nodeId`, or else of the first one. @throws JournalStateError `unknownSequence`
   */
  effectOf(sequence: number, nodeId?: ComputeNodeId): StateDelta {
    return entryEffect(this.#tables, sequence as EntrySeq, nodeId);
  }

  /** Returns what a scope declares itself, without inherited values. Without a `scope`, returns this for all scopes. */
  declarations(scope?: Scope): Iterable<Declaration> {
    return declarations(this.#tables, scope && [scope]);
  }

  /** Returns the content with this hash (`sha256:<hex>`), or undefined if it is not stored. Each call decodes it again. */
  fileContent(hash: string): Uint8Array | undefined {
    return this.#tables.contents.get(hash);
  }

  /** Returns undefined if the content is not stored. Only administrators, and nodes with this file, can read a secret one. */
  contentAccess(hash: string): 'public' | 'secret' | undefined {
    return this.#tables.contents.access(hash);
  }

  /** Changes when a content is stored, becomes secret or is erased. */
  get contentRevision(): number {
    return this.#tables.contents.revision;
  }

  /** Queries about secret contents. @internal */
  get secrets(): SecretQueries {
    return new SecretQueries(this.#tables);
  }

  nodeDelta(nodeId: ComputeNodeId): NodeDelta {
    return this.#deltas.get(nodeId);
  }

  /**
   * Returns the values of a node that would differ from a virtual cluster if the node belonged to it. Each item contains
   * the value of the virtual cluster as `previous`. If `vclusterId` is null, compares with the global scope.
   */
  nodeDifferences(nodeId: ComputeNodeId, vclusterId: VClusterId | null): StateDelta {
    return narrowDifferences(layersIn(this.#tables, { Node: nodeId }, vclusterId));
  }

  /**
   * Returns the commands that end the TTLs and pending approvals that have expired by `now`, in the order of their
   * time. The leader proposes them. Applying one twice has no further effect.
   */
  dueExpirations(now: Timestamp, limit = 1000): readonly JournalCommand[] {
    return status.dueExpirations(this.#tables, now, limit);
  }

  /** When the next TTL or approval expires, or undefined if there is none. */
  get nextExpiration(): Timestamp | undefined {
    const { expirations, approvals } = this.#tables;
    const due = Math.min(expirations.nextDueMs ?? Infinity, approvals.nextDueMs ?? Infinity);
    return due === Infinity ? undefined : msToTimestamp(due);
  }

  /** Returns when the TTL of an entry expires, or undefined if it has none or it has ended. */
  expiresAt(sequence: number): Timestamp | undefined {
    return this.#tables.expiryOf(sequence);
  }

  // -- nodes ----------------------------------------------------------------------------------------------------

  /** Returns undefined for a node that is unknown or was removed. */
  nodeState(nodeId: ComputeNodeId): ConfigState | undefined {
    const node = this.#tables.nodes.get(nodeId);
    return isPresent(node) ? this.#tables.stateOf(node) : undefined;
  }

  assignment(nodeId: ComputeNodeId): VClusterId | undefined {
    return (this.#wave ?? this.#tables.nodes).assignment(nodeId) ?? undefined;
  }

  assignments(nodeId: ComputeNodeId): readonly Assignment[] {
    return this.#tables.nodes.assignmentsOf(nodeId);
  }

  /** Returns the nodes of one virtual cluster, or of all. `hasName` skips others before their summary is created. */
  nodes(vcluster?: VClusterId, hasName = (_id: ComputeNodeId): boolean => true): Generator<NodeSummary> {
    return nodeSummaries(this.#tables, this.#deltas, vcluster, hasName);
  }

  /** What nodes have reported after their boot. */
  get reports(): NodeReports {
    return new NodeReports(this.#tables);
  }

  /** The nodes that can get certificates from the journal. */
  get registry(): NodeRegistry {
    return new NodeRegistry(this.#tables);
  }

  /** Returns the groups of nodes, sorted by name. */
  groups(): readonly (NodeGroup & { readonly nodes: readonly ComputeNodeId[] })[] {
    return this.#tables.groups.all();
  }

  /** The number of nodes that the journal has ever contained. */
  get nodeCount(): number {
    return this.#tables.nodes.size;
  }

  /** Returns the nodes of a virtual cluster, in any order. */
  *nodesOf(vclusterId: VClusterId): Generator<ComputeNodeId, void, undefined> {
    for (const node of this.#tables.nodes.membersOf(vclusterId)) yield node.node_id;
  }

  /** Returns the nodes whose configuration differs from their virtual cluster. */
  deviatingNodes(vclusterId?: VClusterId): Iterable<DeviatingNode> {
    return status.deviatingNodes(this.#tables, this.#deltas, vclusterId);
  }

  /**
   * Returns the number of nodes whose configuration changes if these keys of the scope change. A node is not affected
   * if it, or its virtual cluster, declares the key itself.
   */
  nodesReached(scope: Scope, delta: StateDelta): number {
    return nodesReached(this.#tables, scope, delta);
  }

  /** Returns the number of nodes per state and virtual cluster. Reads every node. */
  stateSummaries(): readonly StateSummary[] {
    return status.stateSummaries(this.#tables);
  }

  /** Returns the quotas that are nearly used up. */
  crowdedQuotas(now: Timestamp): readonly QuotaUse[] {
    return crowdedQuotas(this.#tables, now);
  }

  /** Returns the active emergencies. Those past their time limit at `now` are marked as stale. */
  emergencies(now: Timestamp): readonly EmergencyStatus[] {
    return status.emergencies(this.#tables, now);
  }

  // -- vClusters ------------------------------------------------------------------------------------------------

  knowsVCluster(vclusterId: VClusterId): boolean {
    return this.#tables.knowsVCluster(vclusterId);
  }

  /** Returns the IDs in ascending order. */
  vclusters(): Iterable<VClusterId> {
    return [...this.#tables.vclusterIds()].sort();
  }

  vclusterVersion(vclusterId: VClusterId): EntrySeq | undefined {
    return this.#tables.vclusterVersion(vclusterId);
  }

  policy(vclusterId: VClusterId): VClusterPolicy {
    return this.#tables.policies.get(vclusterId);
  }

  /**
   * Returns the sequences of the entries that set the policy of the virtual cluster, in ascending order. Each entry
   * contains its policy.
   */
  policyHistory(vclusterId: VClusterId): readonly EntrySeq[] {
    return this.#tables.policies.history(vclusterId);
  }

  /** Returns the changes that wait for a second person, the oldest first, and whether each has expired at `now`. */
  approvals(now: Timestamp): readonly ApprovalStatus[] {
    return status.pendingApprovals(this.#tables, now);
  }

  /** Returns whether an author may do something under the present policy. Changes nothing. */
  evaluate(request: EvaluationRequest): Evaluation {
    return evaluate(this.#tables, request);
  }

  overlay(vclusterId: VClusterId): StoredOverlay | undefined {
    return this.#tables.overlays.get(vclusterId);
  }

  overlayInput(vclusterId: VClusterId): OverlayInput | undefined {
    const version = this.vclusterVersion(vclusterId);
    if (version === undefined) return undefined;
    const config = this.effectiveConfig({ VCluster: vclusterId });
    return { vcluster_id: vclusterId, version, config, policy: this.policy(vclusterId) };
  }
}
