import { identityToWire, journal, timestampFromWire } from '@pact-journal/journal-proto';
import type { Identity } from '@pact-journal/journal-state';
import type { MethodDefinition } from '@grpc/grpc-js';
import { following } from './resumed.ts';
import type { Calls, Repeatability } from './calls.ts';
import { membersFromWire, statusFromWire } from './mapping.ts';
import type { CallOptions, MemberCallOptions } from './options.ts';
import type {
  AuthorNames,
  BackupReport,
  BackupStatus,
  CallerIdentity,
  ClusterStatus,
  LokiResendReport,
  MemberSummary,
  NewLearner,
  RebuildReport,
  SnapshotReport,
  StateDigest,
} from './types.ts';

const cluster = journal.ClusterServiceDefinition;
const identity = journal.IdentityServiceDefinition;
const backup = journal.BackupServiceDefinition;

/** The calls about the members and the users of the journal. */
export class ClusterCalls {
  readonly #calls: Calls;

  protected constructor(calls: Calls) {
    this.#calls = calls;
  }

  /**
   * Returns the status of the server that answers. A server without a leader may have been removed and have an old list
   * of members, so other servers are preferred.
   */
  async status({ member, ...options }: MemberCallOptions = {}): Promise<ClusterStatus> {
    const doing = "reading the cluster's status";
    const hasLeader = ({ leaderId }: journal.GetStatusResponse): boolean => leaderId !== 0;
    return await this.#ask(doing, cluster.getStatus, { member }, options, 'read', statusFromWire, hasLeader);
  }

  /** Returns the identity and the roles of this client. */
  async whoAmI(options: CallOptions = {}): Promise<CallerIdentity> {
    return await this.#ask('checking your identity', identity.whoAmI, {}, options, 'read', (answer) => ({
      principal: answer.principal || null,
      name: answer.name ?? null,
      principal_type: answer.principalType || null,
      origin: answer.origin,
      roles: answer.roles,
      expires_at: answer.expiresAt === undefined ? null : timestampFromWire(answer.expiresAt),
      warning: answer.warning ?? null,
    }));
  }

  /** Returns the readable names of authors. */
  async authorNames(options: CallOptions = {}): Promise<AuthorNames> {
    const doing = 'reading the names of authors';
    return await this.#calls.read(doing, identity.listAuthorNames, {}, options, ({ authors, entries }) => ({
      names: new Map(authors.map(({ principal, name }) => [principal, name])),
      entries,
    }));
  }

  /** Prefers servers with a leader, like {@link status}. */
  async members(options: CallOptions = {}): Promise<readonly MemberSummary[]> {
    const hasLeader = ({ members }: journal.ListMembersResponse): boolean =>
      members.some(({ role }) => role === 'leader');
    const { listMembers } = cluster;
    return await this.#ask('listing members', listMembers, {}, options, 'read', membersFromWire, hasLeader);
  }

  /**
   * Membership changes have no request ID. If the answer is lost, they fail with `outcomeUnknown`: check `members`
   * then.
   */
  async addLearner(learner: NewLearner, options: CallOptions = {}): Promise<readonly MemberSummary[]> {
    const { id, raft, grpc, metrics, auto_promote: autoPromote } = learner;
    const request = { id, raft, grpc, metrics, autoPromote };
    return await this.#change(`adding learner ${id}`, cluster.addLearner, request, options);
  }

  async promoteMember(id: number, options: CallOptions = {}): Promise<readonly MemberSummary[]> {
    return await this.#change(`promoting member ${id}`, cluster.promoteMember, { id }, options);
  }

  /** Refused if the member can have the last copy of a key or of a file of the history, unless `acceptLoss` is true. */
  async removeMember(
    id: number,
    { acceptLoss, ...options }: CallOptions & { readonly acceptLoss?: boolean } = {},
  ): Promise<readonly MemberSummary[]> {
    return await this.#change(`removing member ${id}`, cluster.removeMember, { id, acceptLoss }, options);
  }

  /** Refused like `removeMember`. */
  async replaceMember(
    oldId: number,
    newId: number,
    { acceptLoss, ...options }: CallOptions & { readonly acceptLoss?: boolean } = {},
  ): Promise<readonly MemberSummary[]> {
    const doing = `replacing member ${oldId} by ${newId}`;
    return await this.#change(doing, cluster.replaceMember, { oldId, newId, acceptLoss }, options);
  }

  /** Without `to`, the leader selects the member. */
  async transferLeadership(
    to?: number,
    options: CallOptions = {},
  ): Promise<{ readonly leader_id: number; readonly term: number }> {
    const doing = `transferring the leadership${to === undefined ? '' : ` to member ${to}`}`;
    const method = cluster.transferLeadership;
    return await this.#ask(doing, method, { to: to ?? 0 }, options, 'once', ({ leaderId, term }) => ({
      leader_id: leaderId,
      term,
    }));
  }

  /** Creates a snapshot on the server that answers. */
  async createSnapshot(options: CallOptions = {}): Promise<SnapshotReport> {
    return await this.#ask('taking a snapshot', cluster.createSnapshot, {}, options, 'write', (answer) => ({
      index: answer.index,
      term: answer.term,
      size_bytes: answer.sizeBytes,
      written_bytes: answer.writtenBytes,
    }));
  }

  /** Sets the time of the journal back to the time of the members' clocks, if it is ahead of them. @internal */
  async resetTime(author: Identity, options: CallOptions = {}): Promise<journal.ResetTimeResponse> {
    const request = { author: identityToWire(author) };
    const doing = "setting the journal's time back";
    return await this.#ask(doing, cluster.resetTime, request, options, 'write', (answer) => answer);
  }

  /** Returns the digest of the server that answers. */
  async digest({ member, ...options }: MemberCallOptions = {}): Promise<StateDigest> {
    return await this.#ask(
      'reading the digest',
      cluster.getDigest,
      { member },
      options,
      'read',
      (answer) => ({
        node_id: answer.nodeId,
        applied_index: answer.appliedIndex,
        digest: answer.digest,
        head_hash: answer.headHash,
        entries: answer.entries,
        operations: answer.operations,
      }),
    );
  }

  /** Replaces the state of the server that answers with the leader's state. The server restarts after its answer. */
  async rebuildReplica({ member, ...options }: MemberCallOptions = {}): Promise<RebuildReport> {
    const doing = 'rebuilding a replica';
    return await this.#ask(doing, cluster.rebuildReplica, { member }, options, 'once', (answer) => ({
      node_id: answer.nodeId,
      index: answer.index,
      fetched_bytes: answer.fetchedBytes,
    }));
  }

  /** Exports a restore point from the server that answers. Resolves when the restore point is complete. */
  async createBackup(options: CallOptions = {}): Promise<BackupReport> {
    return await this.#export('creating a backup', {}, options);
  }

  /**
   * Starts a new backup after the store has lost the earlier one. If the store contains a backup of this cluster, the
   * leader continues that one. Resolves when a restore point is complete.
   */
  async startBackup(options: CallOptions = {}): Promise<BackupReport> {
    return await this.#export('starting a backup', { start: true }, options);
  }

  #export(doing: string, request: journal.CreateBackupRequest, options: CallOptions): Promise<BackupReport> {
    return this.#ask(doing, backup.createBackup, request, options, 'write', (answer) => ({
      index: answer.index,
      term: answer.term,
      entries: answer.entries,
      size_bytes: answer.sizeBytes,
      sent_bytes: answer.sentBytes,
      digest: answer.digest,
      url: answer.url,
    }));
  }

  /** Returns the status of the leader's export, whichever server answers. */
  async backupStatus(options: CallOptions = {}): Promise<BackupStatus> {
    const doing = 'reading the state of the backup';
    return await this.#ask(doing, backup.getBackupStatus, {}, options, 'read', (answer) => ({
      node_id: answer.nodeId,
      url: answer.url,
      exporting: answer.exporting,
      exported_index: answer.exportedIndex ?? null,
      lag_entries: answer.lagEntries ?? null,
      lag_seconds: answer.lagSeconds ?? null,
      failure: answer.failure,
      last_snapshot: answer.lastSnapshot === undefined ? null : timestampFromWire(answer.lastSnapshot),
    }));
  }

  /**
   * Sends the entries with these sequences to Loki again. Without `to`, it ends with the newest entry. Resolves when Loki
   * has confirmed them. The time limits apply to each batch.
   */
  async resendToLoki(
    { from, to }: { readonly from: number; readonly to?: number },
    options: CallOptions = {},
  ): Promise<LokiResendReport> {
    const { resendEntries } = journal.LokiServiceDefinition;
    const report = { sent: 0, skipped: 0 };
    let follows: string | undefined;
    for (let request = { fromSequence: from, toSequence: to }; ;) {
      const batch = await this.#ask(
        'sending entries to Loki',
        resendEntries,
        request,
        following(options, follows),
        'read',
        (it) => it,
      );
      report.sent += batch.sent;
      report.skipped += batch.skipped;
      if (batch.nextSequence >= batch.endSequence) return report;
      request = { fromSequence: batch.nextSequence, toSequence: batch.endSequence - 1 };
      follows = batch.hash;
    }
  }

  #change<Request>(
    doing: string,
    method: MethodDefinition<Request, journal.ListMembersResponse>,
    request: Request,
    options: CallOptions,
  ): Promise<readonly MemberSummary[]> {
    return this.#ask(doing, method, request, options, 'once', membersFromWire);
  }

  #ask<Request, Response, Result>(
    doing: string,
    method: MethodDefinition<Request, Response>,
    request: Request,
    options: CallOptions,
    repeat: Repeatability,
    convert: (response: Response) => Result,
    wanted?: (response: Response) => boolean,
  ): Promise<Result> {
    // These calls must work without a majority.
    const call = { consistency: 'local', ...options, doing, repeat } as const;
    return this.#calls.unary(method, request, call, convert, wanted);
  }
}
