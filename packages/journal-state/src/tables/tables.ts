/** The whole state of the journal, and how an entry changes the tables that follow from it. */
import type { ArchivedRange } from '../archive-types.ts';
import type { ClockNotice } from '../clock-types.ts';
import { RULES_FOR_LONG_HISTORIES, RULES_NEWEST, RULES_WITH_LEVELS } from '../parse/rules.ts';
import { sizeLimits } from '../parse/sizes.ts';
import { canonicalJson, encodeUtf8, formatHash } from '../canonical.ts';
import { nativeSha256 } from '../sha256.ts';
import type { Sha256 } from '../canonical.ts';
import { keysOf } from '../parse/change-parts.ts';
import { ConfigFold } from '../config/fold.ts';
import type { FoldEntry } from '../config/fold.ts';
import type { Layer } from '../config/layer.ts';
import { ScopeTable } from '../config/scopes.ts';
import { EntryLog } from '../log/entry-log.ts';
import { QUOTA_ALARM_SHARE, SCOPE_ITEMS_MAX, SCOPE_KEYS_MAX } from '../limits.ts';
import { OperationLog } from '../log/operation-log.ts';
import type { Allocate } from '../past/segment-log.ts';
import { deltaSize } from '../parse/delta.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { isNodeList, nodesIn, singleScope } from '../parse/scope.ts';
import type { EvictOptions, HistoryReadError } from '../past/cold-store.ts';
import { Endings } from '../past/endings.ts';
import { Past } from '../past/past.ts';
import { ContentUsage } from './content-usage.ts';
import { RolloutTable } from './rollouts.ts';
import { msToTimestamp, timestampToMs } from '../timestamp.ts';
import { DELTA_KINDS, NO_VCLUSTER } from '../types.ts';
import type {
  Change,
  ConfigEntry,
  ConfigState,
  ComputeNodeId,
  EntrySeq,
  Timestamp,
  VClusterId,
} from '../types.ts';
import { entrySeq } from '../parse/fields.ts';
import { ApprovalTable } from './approvals.ts';
import { NameTable } from './author-names.ts';
import { AuthorityTable } from './authorities.ts';
import { ClockHistory } from './clock-history.ts';
import { ContentTable } from './contents.ts';
import { CursorTable } from './cursors.ts';
import { EmergencyTable } from './emergencies.ts';
import { restoredVersions } from '../config/restored-versions.ts';
import type { RolloutMark } from '../rollout-types.ts';
import { ExpirationQueue } from './expirations.ts';
import { GroupTable } from './groups.ts';
import { HistoryUsage, payerOf } from './history-usage.ts';
import { MoveTable } from './moves.ts';
import { NodeTable, assignedTo } from './nodes.ts';
import type { PresentNode } from './nodes.ts';
import { OverlayTable } from './overlays.ts';
import { PolicyTable } from './policies.ts';
import { RequestTable } from './requests.ts';
import type { DeliveryOptions } from '../submission-types.ts';

/** The time of a journal without commands. */
export const FIRST_TIME: Timestamp = '0000-01-01T00:00:00.000Z';

export class Tables {
  readonly sha256: Sha256;
  readonly past = new Past();
  readonly entries: EntryLog;
  readonly operations: OperationLog;
  readonly scopes = new ScopeTable(this.past);
  readonly nodes: NodeTable;
  readonly policies = new PolicyTable(this.past);
  readonly groups = new GroupTable(this.past);
  readonly overlays = new OverlayTable();
  readonly approvals = new ApprovalTable(this.past);
  readonly rollouts = new RolloutTable();
  readonly moves = new MoveTable(this.past);
  readonly emergencies = new EmergencyTable();
  readonly expirations = new ExpirationQueue();
  readonly endedTtls = new Endings(this.past);
  /** @internal */
  readonly clockHistory = new ClockHistory();
  readonly requests = new RequestTable();
  readonly cursors = new CursorTable();
  readonly authorities = new AuthorityTable();
  /** The names of users whose certificates are invalid, the oldest revocation first. */
  readonly revokedUsers = new Set<string>();
  readonly contents = new ContentTable();
  readonly contentUsage = new ContentUsage();
  readonly history = new HistoryUsage();
  readonly names: NameTable = new NameTable((principal) => this.entries.findAuthor(principal) !== undefined);
  /** Scopes that came close to their limit of items. */
  readonly crowded = new Set<Layer>();
  readonly fold: ConfigFold;
  /** The version of the rules for the present command. Outside of `apply`, the newest one. */
  rules: number = RULES_NEWEST;
  /** The present command replaces what it overlaps in rollouts. @internal */
  supersedes = false;
  /** The options that the present command stores if it needs an approval. @internal */
  deliveryOptions: DeliveryOptions | undefined;
  /** See `levelOfRules`. It never decreases. */
  featureLevel = 0;
  /** The latest time of a command. Only `SetClockBack` gives later records an earlier time. */
  clock: Timestamp = FIRST_TIME;
  formerClusters: readonly string[] = [];
  /** The operations that have left the journal, the oldest first. */
  archive: readonly ArchivedRange[] = [];
  /** Set if a command may have been applied in part. */
  failure: HistoryReadError | undefined;

  /** `nodes`: the table of another journal, for a replay that only reads it. */
  constructor(sha256: Sha256 = nativeSha256, allocate?: Allocate, nodes?: NodeTable) {
    this.nodes = nodes ?? new NodeTable(this.past);
    this.sha256 = sha256;
    this.entries = new EntryLog(this.past, sha256, allocate, () => sizeLimits(this.rules).changeBytes);
    this.operations = new OperationLog(this.past, sha256);
    this.past.log('contents', this.contents.segments);
    this.fold = new ConfigFold(this.entries, this, this.endedTtls);
  }

  /** True if the feature level lets the history leave the memory. */
  get canEvict(): boolean {
    return this.featureLevel >= RULES_FOR_LONG_HISTORIES;
  }

  setFeatureLevel(level: number): void {
    this.featureLevel = level;
    if (!this.canEvict) return;
    this.entries.foldLists();
    this.operations.forgetOldIds();
    this.nodes.shortenRecords();
  }

  evict(options: EvictOptions): void {
    if (!this.canEvict) return;
    this.past.cold.attach(options);
    this.past.cold.evict(options.has);
  }

  /** Applies a new entry of the log to the configuration. `layers`: one, or one per node of a list. */
  followConfig(entry: FoldEntry, layers: readonly Layer[]): void {
    if (layers.length > 1) this.entries.linkNodes(entry.sequence, layers);
    for (const layer of layers) {
      layer.list(entry.sequence);
      if (entry.entry_type === 'DriftDetected') layer.newestDrift = entry.sequence;
    }
    this.fold.apply(entry, layers);
    // A node that waits to drain can still have a temporary value that a commit has replaced.
    if (entry.expires !== undefined && this.rollouts.catchingUp.size > 0)
      for (const layer of layers) layer.invalidate();
    for (const layer of layers) if (isCrowded(layer)) this.crowded.add(layer);
  }

  /** Applies a new entry of the log to all tables that follow from the entries. */
  follow(entry: ConfigEntry, layers: readonly Layer[]): void {
    if (entry.change === undefined) this.followConfig(entry, layers);
    else this.#followChange(entry, entry.change, layers);
    this.history.add(payerOf(entry.author), entry.timestamp, this.entries.segments.newestSizeBytes);
    if (entry.entry_type === 'DriftDetected') this.#shareCost(entry);
    this.contentUsage.follow(this.contents, entry);
    if (entry.entry_type === 'EmergencyStart') this.emergencies.start(entry);
    else if (entry.entry_type === 'EmergencyEnd') this.emergencies.end(singleScope(entry.scope));
    if (entry.expires !== undefined) this.expirations.remove(entry.expires);
    if (entry.policy !== undefined && entry.entry_type === 'PolicyUpdate')
      this.policies.set(entry.policy, entry.sequence);
    if (entry.group !== undefined) this.groups.set(entry.group, entry.sequence);
    if (entry.clock !== undefined) this.#followClock(entry, entry.clock);
    if (entry.assignment?.removed === true && entry.proposal === undefined)
      this.groups.forget(nodesIn(entry.scope), entry.sequence);
    if (entry.rollout?.step === 'acknowledge') return;
    // A rejection contains only the sequence of the request.
    const move = entry.assignment ?? this.approvals.get(entry.decision?.pending ?? -1)?.assignment;
    if (move !== undefined) this.moves.add(move, entry.sequence);
    if (entry.proposal !== undefined) this.approvals.ask(entry, entry.proposal);
    else this.rollouts.follow(entry);
    if (entry.decision !== undefined) this.approvals.decide(entry.decision, entry.sequence);
    if (entry.rollout !== undefined && entry.proposal === undefined)
      this.#followDeadline(entry, entry.rollout);
    else if (entry.ttl_seconds !== null && runsOut(entry)) this.#beginTtl(entry.sequence, endOfTtl(entry));
  }

  #followClock(entry: ConfigEntry, notice: ClockNotice): void {
    const step = this.clockHistory.follow(entry, notice);
    if (step === undefined) return;
    this.expirations.moveBack(step.first, step.by_ms);
    this.approvals.moveBack(step);
    this.emergencies.moveBack(step);
    this.rollouts.moveBack(step);
  }

  #beginTtl(sequence: EntrySeq, dueMs: number): void {
    this.endedTtls.begin(sequence);
    this.expirations.add(sequence, dueMs);
  }

  /** A rollout expires with its first temporary value, as long as a node can have its uncommitted change. Its commit takes the TTL over. */
  #followDeadline(entry: ConfigEntry, mark: RolloutMark): void {
    const { change, sequence, ttl_seconds } = entry;
    if (mark.step === 'start') {
      let dueMs = endOfTtl(entry);
      if (change?.restores !== undefined)
        for (const [, { setBy }] of restoredVersions(this.scopes, change, change.restores))
          dueMs = Math.min(dueMs, this.expirations.dueMs(setBy) ?? Infinity);
      if (dueMs < Infinity) this.expirations.add(sequence, dueMs);
      return;
    }
    const dueMs = this.expirations.dueMs(mark.id);
    if (dueMs === undefined || this.rollouts.uncommitted.some(({ id }) => id === mark.id)) return;
    this.expirations.remove(mark.id);
    if (ttl_seconds !== null) this.#beginTtl(sequence, dueMs);
  }

  /** Returns the layers under which an entry is listed. Creates those that are new. Call it before `follow`. */
  layersFor({ change, scope }: Pick<ConfigEntry, 'change' | 'scope'>): readonly Layer[] {
    if (change === undefined) return this.scopes.layersFor(scope);
    const scopes = [
      ...Array.from(keysOf(change), (part) => part.scope),
      ...(change.policies ?? []).map(({ vcluster_id }) => ({ VCluster: vcluster_id })),
      ...change.groups.map(({ name }) => ({ Group: name })),
      ...change.moves.flatMap(({ from, to }) =>
        [from, to].flatMap((VCluster) => (VCluster === null ? [] : [{ VCluster }])),
      ),
      ...this.#rearrangedBy(change).map((Node) => ({ Node })),
    ];
    return [...new Set(scopes.map((each) => this.scopes.layer(each)))];
  }

  /** Returns the nodes that get other layers. */
  #rearrangedBy({ groups, moves }: Change): readonly ComputeNodeId[] {
    return [
      ...moves.flatMap(({ nodes }) => nodes),
      ...groups.flatMap((group) => this.groups.changedBy(group)),
    ];
  }

  #followChange(
    { proposal, rollout, sequence }: ConfigEntry,
    change: Change,
    layers: readonly Layer[],
  ): void {
    this.entries.changes.push(sequence);
    this.entries.linkNodes(sequence, layers);
    for (const layer of layers) layer.list(sequence);
    if (proposal !== undefined) return;
    if (rollout !== undefined && rollout.step !== 'complete') {
      // The waves look up the keys of the change before a layer has them.
      for (const { state_delta } of change.values)
        for (const kind of DELTA_KINDS)
          for (const { key } of state_delta[kind]) this.scopes.keys.intern(kind, key);
      return;
    }
    for (const Node of this.#rearrangedBy(change)) this.scopes.layer({ Node }).version = sequence;
    for (const group of change.groups) this.groups.set(group, sequence);
    this.fold.applyChange(change, sequence);
    for (const layer of layers) if (isCrowded(layer)) this.crowded.add(layer);
  }

  /** Charges each node of a common report a part of the size of the entry. */
  #shareCost({ scope, timestamp }: ConfigEntry): void {
    if (!isNodeList(scope)) return;
    const sizeBytes = Math.ceil(this.entries.segments.newestSizeBytes / scope.Nodes.length);
    for (const name of scope.Nodes) this.history.add(`node:${name}`, timestamp, sizeBytes);
  }

  /** Returns true if the entry is or was a request for approval. The entry must exist. */
  asksForApproval(sequence: number): boolean {
    return (
      this.entries.typeOf(sequence) === 'PendingApproval' && this.entries.get(sequence).proposal !== undefined
    );
  }

  /** Returns the state of a node: `Emergency` during an emergency, otherwise the last reported one. */
  stateOf(node: PresentNode): ConfigState {
    return this.emergencies.size > 0 && this.inEmergency(node.node_id, assignedTo(node))
      ? 'Emergency'
      : node.state;
  }

  inEmergency(nodeId: ComputeNodeId, vclusterId: VClusterId | null): boolean {
    const { emergencies } = this;
    return (
      emergencies.get('Global') !== undefined ||
      emergencies.get({ Node: nodeId }) !== undefined ||
      (vclusterId !== null && emergencies.get({ VCluster: vclusterId }) !== undefined)
    );
  }

  knowsVCluster(vclusterId: VClusterId): boolean {
    return (
      vclusterId === NO_VCLUSTER ||
      this.scopes.findVCluster(vclusterId) !== undefined ||
      this.nodes.wasAssigned(vclusterId)
    );
  }

  /** Returns all virtual clusters that an entry or an assignment has used. */
  vclusterIds(): ReadonlySet<VClusterId> {
    return new Set([...this.scopes.vclusterIds(), ...this.nodes.assignedVClusters()]);
  }

  vclusterVersion(vclusterId: VClusterId): EntrySeq | undefined {
    if (!this.knowsVCluster(vclusterId)) return undefined;
    const own = this.scopes.findVCluster(vclusterId)?.version ?? -1;
    const latest = Math.max(this.scopes.global.version, own, this.policies.version(vclusterId) ?? -1);
    return latest < 0 ? undefined : entrySeq(latest);
  }

  /** Returns when the TTL of an entry ends, or undefined if it has none or it has ended. */
  expiryOf(sequence: number): Timestamp | undefined {
    const due = this.expirations.dueMs(sequence);
    return due === undefined ? undefined : msToTimestamp(due);
  }

  /** Returns the totals for the summary of a snapshot. */
  counts(): { entries: number; nodes: number; operations: number; overlays: number; digest: string } {
    return {
      entries: this.entries.length,
      nodes: this.nodes.size,
      operations: this.operations.length,
      overlays: this.overlays.size,
      digest: this.digest(),
    };
  }

  /** Returns the digest of the whole state. Members that applied the same commands have the same digest. */
  digest(): string {
    const summary = {
      ...(this.archive.length === 0 ? {} : { archive: this.archive }),
      ...(this.authorities.size === 0 ? {} : { authorities: this.authorities.all() }),
      clock: this.clock,
      config: this.scopes.digest.toString(),
      // Authorities, contents and cursors are omitted if there are none, so that the digest of such a journal does not change with the
      // version.
      ...(this.cursors.size === 0 ? {} : { cursors: this.cursors.capture() }),
      ...(this.contents.size === 0
        ? {}
        : { contents: { count: this.contents.size, digest: this.contents.digest.toString() } }),
      entries: { count: this.entries.length, head: this.entries.headHash },
      ...(this.featureLevel < RULES_WITH_LEVELS ? {} : { feature_level: this.featureLevel }),
      ...(this.names.size === 0 ? {} : { names: this.names.capturePresent() }),
      nodes: { changes: this.nodes.changes, count: this.nodes.size, digest: this.nodes.digest.toString() },
      operations: { count: this.operations.length, head: this.operations.headHash },
      overlays: { count: this.overlays.size, digest: this.overlays.digest.toString() },
      requests: { digest: this.requests.digest.toString(), total: this.requests.total },
      // The entries contain the names.
      ...(this.revokedUsers.size === 0 ? {} : { revoked_users: this.revokedUsers.size }),
    };
    return formatHash(this.sha256(encodeUtf8(canonicalJson(summary))));
  }
}

/** In milliseconds since 1970. Infinity without a TTL. */
const endOfTtl = ({ timestamp, ttl_seconds }: ConfigEntry): number =>
  (timestampToMs(timestamp) ?? 0) + (ttl_seconds ?? Infinity) * 1000;

/** Returns true if the end of the TTL changes something. */
function runsOut(entry: ConfigEntry): boolean {
  return (
    changesConfiguration(entry.entry_type) && entry.state_delta !== null && deltaSize(entry.state_delta) > 0
  );
}

/** Returns true if the scope has used most of its quota. */
const isCrowded = (layer: Layer): boolean =>
  layer.itemCount >= QUOTA_ALARM_SHARE * SCOPE_ITEMS_MAX ||
  layer.allCells().length >= QUOTA_ALARM_SHARE * SCOPE_KEYS_MAX;
