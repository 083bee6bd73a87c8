import {
  configStateFromWire,
  entryTypeToWire,
  journal,
  fromJson,
  newOperationToWire,
  nodeDetailFromWire,
  nodeFromWire,
  scopeToWire,
  toJson,
} from '@pact-journal/journal-proto';
import type { BlamedItem, NodeDetail } from '@pact-journal/journal-proto';
import { canonicalJson, entrySeq, parseNewEntry } from '@pact-journal/journal-state';
import type {
  AdminOperation,
  NewValues,
  ComputeNodeId,
  ConfigEntry,
  ConfigState,
  Declaration,
  DeltaKind,
  EmergencyStatus,
  EntryFilter,
  EntrySeq,
  HistoryFilter,
  NewAdminOperation,
  NewConfigEntry,
  NodeSummary,
  Scope,
  StateDelta,
  VClusterId,
  EntryWrites,
} from '@pact-journal/journal-state';
import { operationsIn, type ArchiveListener } from './operation-pages.ts';
import { Appender } from './append/appender.ts';
import { Calls } from './calls.ts';
import { Endpoints } from './endpoints.ts';
import { isJournalClientError, JournalClientError } from './errors.ts';
import { asClientError } from './failures.ts';
import {
  assignReceiptFromWire,
  moveToWire,
  optionalScope,
  previewFromWire,
  receiptFromWire,
  nodeFilterToWire,
} from './mapping.ts';
import { configurationOf, newCommit, warnOfItems } from './commit.ts';
import type { Configuration } from './commit.ts';
import { PolicyCalls } from './policies.ts';
import { resolveOptions } from './options.ts';
import { scopeOf, subscriptionOf } from './target.ts';
import type { CommitTarget, ConfigTarget, WatchTarget } from './target.ts';
import { followChanges } from './watch.ts';
import type { WatchedChange, WatchStart } from './watch.ts';
import type {
  AppendOptions,
  CommitOptions,
  ConfigOptions,
  PreviewOptions,
  AssignOptions,
  CallOptions,
  JournalClientOptions,
  WatchOptions,
  WriteOptions,
} from './options.ts';
import type {
  AssignReceipt,
  CommandReceipt,
  ConfigPoint,
  EntryDetail,
  EntryPreview,
  EntryReceipt,
  NodeFilter,
  NodeState,
  StoredGroup,
} from './types.ts';
import { following, resumed } from './resumed.ts';
import { completed } from './written.ts';
import { submit } from './submit/submit.ts';
import type { ChangeRequest, SubmitOptions, SubmitResult } from './submit/types.ts';

const config = journal.ConfigServiceDefinition;
const nodes = journal.NodeServiceDefinition;
const audit = journal.AuditServiceDefinition;
const query = journal.JournalQueryServiceDefinition;

/** Timeout for finding the leader before an append stream is opened. Any server can forward appends. */
const LOCATE_TIMEOUT_MS = 2_000;

/**
 * A client of a journal, through any of its servers.
 *
 * It repeats calls until their outcome is known or the deadline is over. Writes have a request ID, so repeating them
 * has no effect. A read contains everything that this client has written or read before: see the option `consistency`.
 * All methods fail with {@link JournalClientError}.
 */
export class JournalClient extends PolicyCalls {
  readonly #endpoints: Endpoints;
  readonly #calls: Calls;
  readonly #appender: Appender;

  /** Connects with the first call. Throws `invalidOption`. */
  constructor(options: JournalClientOptions) {
    const resolved = resolveOptions(options);
    const endpoints = new Endpoints(resolved);
    const calls = new Calls(endpoints, resolved);
    super(calls);
    this.#endpoints = endpoints;
    this.#calls = calls;
    this.#appender = new Appender(endpoints, resolved, () => this.#leaderAddress());
  }

  /** For a caller that keeps entry numbers: returns a function that throws `refused` once a response shows a restore. @internal */
  pinHistory(): () => void {
    return this.#calls.position.pinHistory();
  }

  /** Closes all connections. Pending calls fail, with `outcomeUnknown` if they were sent. */
  close(): void {
    this.#appender.close();
    this.#endpoints.close();
  }

  /**
   * Sends a change to the leader, which holds it for approval, rolls it out or commits it, as the policies and the options require.
   * The change replaces what it overlaps in open rollouts.
   */
  async submit(request: ChangeRequest, options: SubmitOptions = {}): Promise<SubmitResult> {
    return await submit(this.#calls, request, options);
  }

  /**
   * Commits new values: `commit({ vcluster: 'ml' }, { kernel: { 'vm.swappiness': '10' } }, { message: 'less swapping' })`.
   *
   * If a change names the `previous` value and another one is in effect, nothing changes, and the call fails with `refused` and the
   * `validationCode` `previousChanged`. `previous: null` requires that there is no value.
   * A malformed item only causes a process warning, while `submit` refuses it.
   */
  async commit(target: CommitTarget, changes: NewValues, options: CommitOptions = {}): Promise<EntryReceipt> {
    let entry: NewConfigEntry;
    try {
      entry = newCommit(target, changes, options);
    } catch (error) {
      throw asClientError(error, 'committing');
    }
    warnOfItems(entry);
    return await this.append(entry, options);
  }

  /** Returns the values in effect: `(await config({ node: 'n1' })).kernel['vm.swappiness']`. */
  async config(target: ConfigTarget, { asOf, ...options }: ConfigOptions = {}): Promise<Configuration> {
    try {
      return await configurationOf(this.effectiveConfig(scopeOf(target), asOf, options));
    } catch (error) {
      throw asClientError(error, 'reading a configuration');
    }
  }

  /**
   * Returns changes as they are committed: those for a node, its virtual cluster and all, or those for one virtual cluster and all.
   * `'global'` returns the changes for all virtual clusters. Continues after interruptions, and no change is lost or repeated.
   *
   * Fails with `refused` if the journal was restored and lacks changes that the loop has returned.
   */
  async *watch(
    target: WatchTarget = 'global',
    options: WatchOptions = {},
  ): AsyncGenerator<WatchedChange, void> {
    try {
      const { from, signal } = options;
      const subscription = subscriptionOf(target);
      const start =
        from === undefined
          ? await this.#present(subscription.nodeId, signal === undefined ? {} : { signal })
          : { next: from, follows: options.follows };
      yield* followChanges(this.#calls, subscription, start, options);
    } catch (error) {
      throw asClientError(error, 'watching the journal');
    }
  }

  /** Returns the end of the journal. */
  async #present(nodeId: string, options: CallOptions): Promise<WatchStart> {
    try {
      const { entries, head_hash } = await this.status({ ...options, consistency: 'monotonic' });
      return { next: entries, follows: head_hash };
    } catch (error) {
      if (nodeId === '' || !isJournalClientError(error, 'refused')) throw error;
    }
    // A compute node cannot read the status of the cluster, but its own configuration.
    const call = { ...options, doing: 'watching the journal', repeat: 'read' } as const;
    const request = { scope: scopeToWire({ Node: nodeId }), asOf: undefined };
    for await (const { asOf } of this.#calls.stream(query.getEffectiveConfig, request, call))
      return { next: asOf === undefined ? 0 : asOf + 1, follows: undefined };
    return { next: 0, follows: undefined };
  }

  // Entries

  /**
   * Appends an entry. Resolves when the entry is durable on a majority and applied by the leader. If the policy
   * requires approval by a second person, the result is a pending approval.
   *
   * You can start many appends without waiting: they share one stream, and all appends of one turn of the event loop share a
   * message. Their order is only fixed if you wait for each one.
   */
  async append(entry: NewConfigEntry, options: AppendOptions = {}): Promise<EntryReceipt> {
    let doing = 'appending an entry';
    try {
      const parsed = parseNewEntry(entry, 'entry');
      const article = /^[AEIOU]/u.test(parsed.entry_type) ? 'an' : 'a';
      doing = `appending ${article} ${parsed.entry_type} entry`;
      const $case = options.replace === true ? 'replacement' : 'entry';
      const command = { $case, value: canonicalJson(parsed) } as const;
      const receipt = await this.#appender.append(doing, command, options);
      const { sequence, index, term, pendingApproval } = receipt;
      this.#calls.position.saw({ index });
      if (sequence === undefined)
        throw new JournalClientError('malformed', `${doing}: the answer contains no sequence number`);
      return {
        sequence: entrySeq(sequence),
        index,
        term,
        ...(pendingApproval ? { pending_approval: true } : {}),
      };
    } catch (error) {
      throw asClientError(error, doing);
    }
  }

  /** Returns what an entry would change, without appending it. */
  async preview(entry: NewConfigEntry, options: PreviewOptions = {}): Promise<EntryPreview> {
    const rollout = options.rollout && toJson(options.rollout);
    const request = {
      entry: toJson(parseNewEntry(entry, 'entry')),
      replace: options.replace === true,
      rollout,
      supersedes: options.supersedes,
    };
    return await this.#calls.read(
      'previewing an entry',
      query.previewEntry,
      request,
      options,
      previewFromWire,
    );
  }

  /** Fails with `refused` (gRPC code NOT_FOUND) if there is no such entry. */
  async entry(sequence: EntrySeq, options: CallOptions = {}): Promise<EntryDetail> {
    const doing = `reading entry ${sequence}`;
    return await this.#calls.read(
      doing,
      query.getJournalEntry,
      { sequence },
      options,
      ({ entry, ownValues }) => ({
        ...fromJson<ConfigEntry>(entry, 'entry'),
        ...(ownValues === undefined
          ? {}
          : { own_values: fromJson<NonNullable<EntryDetail['own_values']>>(ownValues, 'own_values') }),
      }),
    );
  }

  /**
   * Returns the matching entries in ascending order. With `written`, each entry also has what it has written, from which you can
   * replay the log. `follows` is the hash of the entry before `from_sequence`: the call then fails with `refused` after a restore.
   */
  entries(
    filter: EntryFilter = {},
    {
      follows,
      written,
      ...options
    }: CallOptions & { readonly follows?: string | undefined; readonly written?: boolean } = {},
  ): AsyncGenerator<ConfigEntry & { readonly written?: EntryWrites }, void> {
    const request = {
      withWritten: written === true ? true : undefined,
      scope: optionalScope(filter.scope),
      entryTypes: (filter.entry_types ?? []).map(entryTypeToWire),
      author: filter.author,
      toSequence: filter.to_sequence,
      since: filter.since,
    };
    const found = resumed<ConfigEntry>(
      this.#calls.position,
      { from: filter.from_sequence, limit: filter.limit, follows },
      ({ sequence }) => sequence,
      (rest) =>
        this.#calls.list(
          'listing entries',
          query.listJournalEntries,
          { ...request, fromSequence: rest.from, limit: rest.limit },
          following(options, rest.follows),
          ({ entries }) => entries.map((entry) => fromJson<ConfigEntry>(entry, 'entries')),
        ),
    );
    return written === true ? completed(found, this.#calls, filter.scope, options) : found;
  }

  /** Returns the entries that changed a key, oldest first, each with only its change of this key. */
  history(
    kind: DeltaKind,
    key: string,
    filter: HistoryFilter = { scope: undefined, limit: undefined },
    options: CallOptions = {},
  ): AsyncGenerator<ConfigEntry, void> {
    const request = { kind, key, scope: optionalScope(filter.scope), limit: filter.limit };
    const doing = `reading the history of ${kind} ${key}`;
    return this.#calls.list(doing, query.getHistory, request, options, ({ entries }) =>
      entries.map((entry) => fromJson<ConfigEntry>(entry, 'entries')),
    );
  }

  /** Returns the changes from the configuration `left` to `right`. */
  async diff(left: ConfigPoint, right: ConfigPoint, options: CallOptions = {}): Promise<StateDelta> {
    const request = {
      leftScope: scopeToWire(left.scope),
      leftAsOf: left.as_of,
      rightScope: scopeToWire(right.scope),
      rightAsOf: right.as_of,
    };
    return await this.#calls.read('comparing configurations', query.diff, request, options, ({ delta }) =>
      fromJson<StateDelta>(delta, 'delta'),
    );
  }

  /** Returns the configuration of a scope, now or after an entry. Each key has the entry that set it. */
  effectiveConfig(
    scope: Scope,
    asOf?: EntrySeq,
    options: CallOptions = {},
  ): AsyncGenerator<BlamedItem, void> {
    const request = { scope: scopeToWire(scope), asOf };
    return this.#calls.list(
      'reading a configuration',
      query.getEffectiveConfig,
      request,
      options,
      ({ items }) => items.map((item) => fromJson<BlamedItem>(item, 'items')),
    );
  }

  /** Returns what a scope declares itself, without inherited values. Without a `scope`, returns this for all scopes. */
  declarations(scope?: Scope, options: CallOptions = {}): AsyncGenerator<Declaration, void> {
    const request = { scope: optionalScope(scope) };
    return this.#calls.list('reading declarations', query.listDeclarations, request, options, (answer) =>
      answer.declarations.map((declaration) => fromJson<Declaration>(declaration, 'declarations')),
    );
  }

  /** Returns the emergencies that have not ended, oldest first. */
  async emergencies(
    filter: { readonly stale_only: boolean } = { stale_only: false },
    options: CallOptions = {},
  ): Promise<readonly EmergencyStatus[]> {
    const request = { staleOnly: filter.stale_only };
    return await this.#calls.read('listing emergencies', query.listEmergencies, request, options, (answer) =>
      answer.emergencies.map((emergency) => fromJson<EmergencyStatus>(emergency, 'emergencies')),
    );
  }

  // Compute nodes

  async nodeState(nodeId: ComputeNodeId, options: CallOptions = {}): Promise<NodeState> {
    const doing = `reading the state of node ${nodeId}`;
    return await this.#calls.read(doing, config.getNodeState, { nodeId }, options, (answer) => ({
      node_id: answer.nodeId,
      config_state: configStateFromWire(answer.configState),
    }));
  }

  /** Returns a node with its own delta. Fails with `refused` if no entry or call has mentioned the node. */
  async node(nodeId: ComputeNodeId, options: CallOptions = {}): Promise<NodeDetail> {
    return await this.#calls.read(
      `reading node ${nodeId}`,
      nodes.getNode,
      { nodeId },
      options,
      nodeDetailFromWire,
    );
  }

  /** Returns the nodes sorted by name. */
  nodes(
    filter: NodeFilter = { deviating_only: false },
    options: CallOptions = {},
  ): AsyncGenerator<NodeSummary, void> {
    const request = nodeFilterToWire(filter);
    return this.#calls.list('listing nodes', nodes.listNodes, request, options, (answer) =>
      answer.nodes.map((node) => nodeFromWire(node)),
    );
  }

  async setNodeState(
    nodeId: ComputeNodeId,
    state: ConfigState,
    options: WriteOptions = {},
  ): Promise<CommandReceipt> {
    const doing = `setting the state of node ${nodeId}`;
    const request = { nodeId, configState: state };
    return await this.#calls.write(doing, nodes.updateNodeState, request, options, ({ receipt }) =>
      receiptFromWire(receipt),
    );
  }

  /** Moves a node to a virtual cluster, or out of its current one if `vclusterId` is null. */
  async assignNode(
    nodeId: ComputeNodeId,
    vclusterId: VClusterId | null,
    options: AssignOptions = {},
  ): Promise<AssignReceipt> {
    const request = { nodeId, ...moveToWire(vclusterId, options) };
    const doing = `assigning node ${nodeId}`;
    return await this.#calls.write(doing, nodes.assignNode, request, options, assignReceiptFromWire);
  }

  /** Moves several nodes with one entry: all of them, or none. They must belong to the same virtual cluster now. */
  async assignNodes(
    nodeIds: readonly ComputeNodeId[],
    vclusterId: VClusterId | null,
    options: AssignOptions = {},
  ): Promise<AssignReceipt> {
    const request = { nodeIds: [...nodeIds], ...moveToWire(vclusterId, options) };
    const doing = `assigning ${String(nodeIds.length)} nodes`;
    return await this.#calls.write(doing, nodes.assignNodes, request, options, assignReceiptFromWire);
  }

  /** Stores the nodes of a group, or removes the group if there are none. */
  async setGroup(
    name: string,
    nodeIds: readonly ComputeNodeId[],
    options: Omit<AssignOptions, 'remove'> = {},
  ): Promise<AssignReceipt> {
    const { author, message } = moveToWire(null, options);
    const request = { name, nodeIds: [...nodeIds], author, message };
    return await this.#calls.write(`changing group ${name}`, nodes.setGroup, request, options, (answer) =>
      answer.pendingApproval === true ? assignReceiptFromWire(answer) : receiptFromWire(answer.receipt),
    );
  }

  /** Returns the groups of nodes, sorted by name. */
  groups(options: CallOptions = {}): AsyncGenerator<StoredGroup, void> {
    return this.#calls.list('listing groups', nodes.listGroups, {}, options, ({ groups }) =>
      groups.map(({ name, nodeIds, order }) => ({
        name,
        nodes: nodeIds,
        ...(order === undefined ? {} : { order }),
      })),
    );
  }

  // Audit

  /** Records an operation on the same stream as {@link append}. */
  async recordOperation(operation: NewAdminOperation, options: WriteOptions = {}): Promise<CommandReceipt> {
    const doing = `recording operation ${operation.operation_id}`;
    try {
      const value = newOperationToWire(operation);
      const { index, term } = await this.#appender.append(doing, { $case: 'operation', value }, options);
      this.#calls.position.saw({ index });
      return { index, term };
    } catch (error) {
      throw asClientError(error, doing);
    }
  }

  /** Returns operations in ascending order. */
  operations(
    filter: {
      readonly from?: number;
      /** The hash of the operation before `from`. The call then fails with `refused` after a restore. */
      readonly follows?: string;
      readonly limit?: number;
      readonly onArchived?: ArchiveListener['onArchived'];
    } = {},
    options: CallOptions = {},
  ): AsyncGenerator<AdminOperation, void> {
    return resumed<AdminOperation>(
      this.#calls.position,
      { from: filter.from, limit: filter.limit, follows: filter.follows },
      ({ audit_sequence }) => audit_sequence,
      ({ follows, ...rest }) =>
        this.#calls.list(
          'listing operations',
          audit.listOperations,
          rest,
          following(options, follows),
          (page) => operationsIn(page, filter),
        ),
    );
  }

  /**
   * Returns the client address of the leader, or undefined if no server knows it. A client of a local socket has no
   * credentials for the leader, so the member behind the socket forwards its appends.
   */
  async #leaderAddress(): Promise<string | undefined> {
    if (this.#endpoints.addresses.every((address) => address.startsWith('unix:'))) return undefined;
    try {
      const status = await this.status({ deadlineMs: LOCATE_TIMEOUT_MS });
      const leader = status.members.find(({ id }) => id === status.leader_id);
      return leader === undefined || leader.grpc === '' ? undefined : leader.grpc;
    } catch {
      return undefined;
    }
  }
}
