/**
 * Exports the journal to the backup while this member is the leader. Creates restore points on demand on any member.
 */
import {
  systemClock,
  toLogIndex,
  type LogStore,
  type RaftNode,
  type SnapshotSource,
  type SnapshotStore,
} from '@pact-journal/raft-core';
import { BackupError, isBackupError } from '@pact-journal/journal-backup';
import {
  BackupClaim,
  type BackupIdentity,
  type ChunkSources,
  type ClaimOptions,
  timeOfCommandFrom,
  type CommittedLog,
  Exporter,
  type ExportObserver,
  type ExportPart,
  LagClock,
  SnapshotUploader,
  type SnapshotUpload,
  Repository,
  openStore,
} from '@pact-journal/journal-backup/internal/backup';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { checkpointOf, type JournalMachine } from '@pact-journal/journal/internal/member';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { ServerConfig } from '../../config/index.ts';
import type { Alarms } from '../alarms/alarms.ts';
import type { Logger } from '../lifecycle/log.ts';
import { BackupGuard } from './backup-guard.ts';
import { ExportHandover } from './export-handover.ts';
import { ExportTerm } from './export-term.ts';

export interface ExportState {
  /** The configured URL, or an empty string. */
  readonly url: string;
  readonly exporting: boolean;
  /** You can restore everything up to this index. Undefined if this member does not export. */
  readonly exportedIndex: number | undefined;
  readonly lagEntries: number | undefined;
  readonly lagSeconds: number | undefined;
  /** The reason why the export fails at the moment. */
  readonly failure: string | undefined;
  readonly lastSnapshot: Date | undefined;
  readonly sentBytes: number;
  /** Number of failures per code since the start of the server. */
  readonly failures: ReadonlyMap<string, number>;
}

type Part = ExportPart | 'archive';

interface Opened {
  readonly repository: Repository;
  readonly claim: BackupClaim;
  readonly sources: ChunkSources;
  readonly uploader: SnapshotUploader;
}

export interface ExportedGroup {
  readonly node: Pick<RaftNode<unknown>, 'on' | 'status' | 'snapshot' | 'linearizableRead' | 'whileLeading'>;
  readonly snapshots: Pick<SnapshotStore, 'read' | 'load'>;
  readonly logStore: Pick<LogStore, 'firstIndex' | 'entries'>;
}

export interface BackupExportOptions {
  readonly config: Pick<ServerConfig, 'backup' | 'cluster' | 'node' | 'limits'>;
  readonly group: ExportedGroup;
  readonly machine: JournalMachine;
  readonly alarms: Alarms;
  readonly log: Logger;
  /** The snapshots of the other members. */
  readonly peerChunks?: ChunkSources;
  readonly moveCursor: ClaimOptions['moveCursor'];
  /** Returns the reason why this member must not export, or undefined. */
  readonly refusal: () => string | undefined;
}

const ALARM = 'backupFailing';
const SLOW_STORE = 'the store is too slow or does not respond';
const LAG_ALARM = 'backupLagging';
const PRUNE_ALARM = 'backupNotPruned';
/** Fewer failures can be the start of an outage, which has its own alarm. */
const PRUNE_ALARM_FAILURES = 3;
/** A longer lag, or a longer time without a confirmed export, raises an alarm even without an error. */
const LAG_ALARM_SECONDS = 60;
const LAG_CHECK_MS = 1_000;
/** Time for the last export even if clients have used up `limits.drain_timeout`, in milliseconds. */
const FINISH_MS_MIN = 2_000;
/** A leader tries again after this time if it cannot start the export. In milliseconds. */
const BEGIN_RETRY_MS = 1_000;

export class BackupExport {
  readonly #options: BackupExportOptions;
  readonly #lag: LagClock;
  readonly #failures = new Map<string, number>();
  readonly #stopping = new AbortController();
  readonly #committed: CommittedLog;
  readonly #guard: BackupGuard;
  readonly #handover = new ExportHandover(systemClock);
  #opened: Promise<Opened> | undefined;
  #exporting = false;
  #exportedIndex: number | undefined;
  /** The reason why each part of the export fails at the moment. */
  readonly #failing = new Map<Part, string>();
  #lastSnapshot: Date | undefined;
  #sentBytes = 0;
  /** The export of the present or the last leadership. */
  #term: ExportTerm | undefined;
  #leading = false;
  /** When this leader last confirmed its export, or began to lead. A time of performance.now. */
  #confirmedMs = 0;
  #lagTimer: NodeJS.Timeout | undefined;

  constructor(options: BackupExportOptions) {
    this.#options = options;
    this.#committed = committedLog(options);
    this.#lag = new LagClock((index) => ageMs(timeOfCommandFrom(this.#committed, index)));
    this.#guard = this.#createGuard();
    if (options.config.backup.url === '') return;
    const { node } = options.group;
    node.on('applied', ({ toIndex }) => this.#lag.applied(toIndex, performance.now()));
    node.whileLeading(({ signal, term }) => {
      signal.addEventListener('abort', () => {
        if (this.#leading) void this.#end(options.config.limits.drainTimeout);
      });
      // It replaces an earlier term itself, so the next run need not wait for a store that hangs.
      void this.#begin(term);
    });
    node.whileLeading(this.#handover.job);
    this.#lagTimer = setInterval(() => this.#watchLag(), LAG_CHECK_MS).unref();
  }

  status(): ExportState {
    const exporting = this.#exporting && this.#exportedIndex !== undefined;
    return {
      url: this.#options.config.backup.url,
      exporting: this.#exporting,
      exportedIndex: this.#exportedIndex,
      lagEntries: exporting ? this.#lag.entries : undefined,
      lagSeconds: exporting ? this.#lag.seconds(performance.now()) : undefined,
      failure: this.#failure() ?? this.#silence(),
      lastSnapshot: this.#lastSnapshot,
      sentBytes: this.#sentBytes,
      failures: this.#failures,
    };
  }

  /** Creates a restore point of the present state. Rejects with `BackupError`. */
  create(signal: AbortSignal): Promise<SnapshotUpload> {
    return this.#guard.createPoint(AbortSignal.any([signal, this.#stopping.signal]));
  }

  async #upload(signal: AbortSignal): Promise<SnapshotUpload> {
    const { uploader } = await this.#open();
    const upload = await uploader.upload(undefined, signal);
    this.#noteSnapshot(upload.sentBytes);
    return upload;
  }

  /**
   * On the leader: starts a backup in an empty store, or accepts the backup of this cluster that is there. Deletes
   * nothing. Resolves with a restore point of the present state. Rejects with `BackupError`.
   */
  async startNew(signal: AbortSignal): Promise<SnapshotUpload> {
    await this.#prepare();
    const term = this.#term;
    const { repository, claim } = await this.#open();
    const identity = await claim.take();
    if (term === undefined || !this.#leads(term))
      throw new BackupError('unavailable', 'the leader has changed: try again');
    claim.accept(identity);
    this.#options.log.warn({ url: repository.url }, 'an operator has started the backup');
    await (await term.start()).flush();
    return this.create(signal);
  }

  /** Resolves if the store contains the backup of this cluster, and this member may write to it. Rejects with `BackupError`. */
  async confirmed(): Promise<{ readonly repository: Repository; readonly identity: BackupIdentity }> {
    this.#requireSoundState();
    const { repository, claim } = await this.#open();
    return { repository, identity: await claim.verify() };
  }

  /** Shows the outcome of archiving in the status and the alarms. */
  archived(error?: unknown): void {
    if (error === undefined) this.#recovered('archive');
    else if (this.#leading) this.#failed('archive', error);
  }

  /** Takes the other members that have a backup. A leader without one stops their export, and raises the alarm. */
  configuredOn([other]: readonly number[]): void {
    const { alarms, config, group } = this.#options;
    if (config.backup.url !== '') return;
    if (other === undefined || group.node.status().role !== 'leader') return alarms.clear(ALARM);
    alarms.raise(
      ALARM,
      `nothing is exported, because the leader has no backup.url: copy [backup] from member ${String(other)}`,
    );
  }

  /** Exports the backlog without pauses. Call it when the server begins to stop. */
  hurry(): void {
    if (!this.#exporting) return;
    // `stop` reports what is still missing.
    this.#term
      ?.start()
      .then((exporter) => exporter.flush())
      .catch(() => undefined);
  }

  /** Exports the remaining entries, and closes the store. Call it when clients can no longer commit. Never rejects. */
  async stop(timeoutMs: number): Promise<void> {
    this.#stopping.abort();
    clearInterval(this.#lagTimer);
    await this.#end(timeoutMs);
    this.#term?.stop();
    this.#opened?.then(({ repository }) => repository.store.close()).catch(() => undefined);
  }

  /** Starts the export. Repeats this during the leadership until it succeeds. */
  async #begin(number: number): Promise<void> {
    if (this.#stopping.signal.aborted) return;
    const { node } = this.#options.group;
    const term: ExportTerm = new ExportTerm({
      term: number,
      log: this.#committed,
      createExporter: () => this.#createExporter(number, this.#observer(term)),
      currentTerm: () => node.status().term,
    });
    this.#term?.stop();
    this.#term = term;
    this.#leading = true;
    this.#confirmedMs = performance.now();
    while (this.#leads(term)) {
      try {
        await this.#prepare();
        if (!this.#leads(term)) return;
        this.#exporting = true;
        this.#lag.applied(node.status().appliedIndex, performance.now());
        this.#lag.began();
        await term.start();
        this.#guard.scrubSoon();
        return;
      } catch (error) {
        if (!this.#leads(term)) return;
        term.stop();
        this.#failed('log', error);
      }
      await pause(BEGIN_RETRY_MS, this.#stopping.signal);
    }
  }

  #leads(term: ExportTerm): boolean {
    return this.#leading && term === this.#term;
  }

  /** Rejects if this member cannot export now. */
  async #prepare(): Promise<void> {
    this.#requireSoundState();
    // A retry or a request can come long after the election, and another member may lead by then.
    await this.#options.group.node.linearizableRead();
    await this.#open();
  }

  /** Resolves with true when this member has applied everything that is committed, and with false without a quorum. */
  #catchUp(): Promise<boolean> {
    return this.#options.group.node.linearizableRead().then(
      () => true,
      () => false,
    );
  }

  #requireSoundState(): void {
    const reason = this.#options.refusal();
    if (reason !== undefined) throw new BackupError('diverged', reason);
  }

  /** Leaves the alarms to the next leader, and finishes the export of this one. Never rejects. */
  async #end(timeoutMs: number): Promise<void> {
    const { alarms, log } = this.#options;
    const term = this.#term;
    this.#leading = false;
    this.#exporting = false;
    this.#exportedIndex = undefined;
    this.#failing.clear();
    this.#handover.reset();
    alarms.clear(ALARM);
    alarms.clear(LAG_ALARM);
    alarms.clear(PRUNE_ALARM);
    await term?.finish(Math.max(FINISH_MS_MIN, timeoutMs)).catch((error: unknown) => {
      if (term !== this.#term) return;
      log.error(
        { applied_index: this.#committed.appliedIndex() },
        `the backup can lack the newest entries until a leader exports them, so keep the data directory: ${reasonOf(error)}`,
      );
    });
  }

  /** Opens the store once, and keeps its connections. */
  #open(): Promise<Opened> {
    this.#opened ??= this.#connect();
    return this.#opened;
  }

  async #connect(): Promise<Opened> {
    const { config, group, machine, moveCursor, peerChunks } = this.#options;
    const { backup, cluster, node } = config;
    const store = await openStore(backup.url);
    const repository = new Repository(store);
    const claim = new BackupClaim({
      repository,
      clusterId: cluster.id,
      log: this.#committed,
      journal: () => machine.state,
      catchUp: () => this.#catchUp(),
      onRepair: (key) => this.#guard.repaired(key),
      moveCursor,
    });
    function* sources(signal: AbortSignal): Generator<SnapshotSource> {
      yield group.snapshots;
      yield* peerChunks?.(signal) ?? [];
    }
    const uploader = new SnapshotUploader({
      repository,
      claim,
      clusterId: cluster.id,
      nodeId: node.id,
      snapshots: group.snapshots,
      sources,
      onRepair: (key) => this.#guard.repaired(key),
      take: () => group.node.snapshot(),
      now: () => new Date().toISOString(),
    });
    return { repository, claim, sources, uploader };
  }

  #createGuard(): BackupGuard {
    const { config, group, machine, alarms, log } = this.#options;
    return new BackupGuard({
      open: async () => {
        this.#requireSoundState();
        const self = { clusterId: config.cluster.id, nodeId: config.node.id, term: group.node.status().term };
        return { ...(await this.#open()), ...self, log: this.#committed };
      },
      upload: (signal) => this.#upload(signal),
      archive: () => machine.state.audit.archive,
      isLeader: () => this.#exporting,
      isExportFailing: () => this.#failing.size > 0,
      alarms,
      log,
      signal: this.#stopping.signal,
    });
  }

  async #createExporter(term: number, observer: ExportObserver): Promise<Exporter> {
    const { config, group } = this.#options;
    const { backup, cluster, node } = config;
    this.#requireSoundState();
    const options = {
      ...(await this.#open()),
      clusterId: cluster.id,
      nodeId: node.id,
      log: this.#committed,
      take: () => group.node.snapshot(),
      intervalMs: backup.interval,
      snapshotIntervalMs: backup.snapshotInterval,
      retention: { keepCount: backup.keepCount, keepAgeMs: backup.keepAge },
      leadsIn: async (own: number) =>
        (await this.#catchUp()) && group.node.status().term === own && group.node.status().role === 'leader',
      refusal: this.#options.refusal,
      observer,
    };
    return new Exporter(options, term);
  }

  /** Only the present leadership changes the status and the alarms. */
  #observer(term: ExportTerm): ExportObserver {
    const { alarms, log } = this.#options;
    return {
      exported: (index) => {
        if (!this.#leads(term)) return;
        this.#exportedIndex = index;
        this.#confirmedMs = performance.now();
        this.#lag.exported(index);
      },
      gap: (index) => {
        log.warn(
          { index },
          'the backup has a gap after this log index: a snapshot replaces the compacted entries',
        );
      },
      sent: (sizeBytes) => (this.#sentBytes += sizeBytes),
      snapshot: (index, sentBytes) => {
        this.#noteSnapshot(sentBytes);
        log.info({ index, sent_bytes: sentBytes }, 'restore point exported');
      },
      failed: (part, error) => {
        if (this.#leads(term)) this.#failed(part, error);
        else if (!isBackupError(error, 'fenced')) log.warn({ part }, `the backup failed: ${reasonOf(error)}`);
      },
      recovered: (part) => {
        if (this.#leads(term)) this.#recovered(part);
      },
      pruned: () => {
        if (this.#leads(term)) alarms.clear(PRUNE_ALARM);
      },
      notPruned: (error, failures) => {
        if (!this.#leads(term)) return;
        const message = `cannot delete old restore points, so the backup grows: ${reasonOf(error)}`;
        if (failures === 1) log.warn(message);
        if (failures >= PRUNE_ALARM_FAILURES) alarms.raise(PRUNE_ALARM, message);
      },
    };
  }

  #noteSnapshot(sentBytes: number): void {
    this.#lastSnapshot = new Date();
    this.#sentBytes += sentBytes;
  }

  #failure(): string | undefined {
    return this.#failing.get('log') ?? this.#failing.get('snapshot') ?? this.#failing.get('archive');
  }

  #failed(part: Part, error: unknown): void {
    const { alarms, log } = this.#options;
    const reason = reasonOf(error);
    const code = isBackupError(error) ? error.code : 'internal';
    this.#failures.set(code, (this.#failures.get(code) ?? 0) + 1);
    if (this.#failing.get(part) !== reason) {
      log.warn({ err: error, code, part }, `the backup failed: ${reason}`);
      if (code === 'rolledBack') this.#guard.repaired('its newest objects');
      if (code === 'rolledBack' || code === 'damaged') this.#guard.scrubSoon();
    }
    this.#failing.set(part, reason);
    if (part === 'log') this.#handover.failed(code, reason);
    if (code === 'replaced' || code === 'rolledBack') this.#exportedIndex = undefined;
    const reach =
      this.#exportedIndex === undefined
        ? 'the last exported log index is unknown'
        : `it contains everything up to log index ${String(this.#exportedIndex)}`;
    alarms.raise(ALARM, `the backup failed and will be repeated: ${reason}; ${reach}`);
  }

  #recovered(part: Part): void {
    const { alarms, log } = this.#options;
    if (part === 'log') this.#handover.reset();
    if (this.#failing.delete(part)) log.info({ part }, 'the backup works again');
    if (this.#failing.size === 0) alarms.clear(ALARM);
  }

  /** Describes a leader that has not confirmed its export for too long. Its lag is then unknown or outdated. */
  #silence(): string | undefined {
    const seconds = (performance.now() - this.#confirmedMs) / 1_000;
    if (!this.#leading || seconds < LAG_ALARM_SECONDS) return undefined;
    return `no export was confirmed for ${String(Math.round(seconds))} s: ${SLOW_STORE}`;
  }

  #watchLag(): void {
    const { alarms } = this.#options;
    const { lagSeconds, lagEntries } = this.status();
    const message =
      lagSeconds !== undefined && lagSeconds >= LAG_ALARM_SECONDS
        ? `the backup is ${String(Math.round(lagSeconds))} s and ${String(lagEntries)} entries behind: ${SLOW_STORE}`
        : this.#silence();
    // If the export fails, the other alarm contains the reason.
    if (message === undefined || this.#failure() !== undefined) alarms.clear(LAG_ALARM);
    else alarms.raise(LAG_ALARM, message);
  }
}

/** Returns the log of the cluster, with the known states at its indexes. */
function committedLog({ group, machine }: BackupExportOptions): CommittedLog {
  const { node, logStore } = group;
  // Reading the full status is too slow for every batch.
  let applied: number = node.status().appliedIndex;
  const listeners = new Set<() => void>();
  node.on('applied', ({ toIndex }) => {
    applied = toIndex;
    for (const listener of listeners) listener();
  });
  node.on('snapshotInstalled', ({ snapshot }) => (applied = Math.max(applied, snapshot.meta.index)));
  return {
    firstIndex: () => logStore.firstIndex(),
    appliedIndex: () => applied,
    entries: (low, high, maxSizeBytes) => logStore.entries(toLogIndex(low), toLogIndex(high), maxSizeBytes),
    // Between the records, only the present state is known. An export without lag ends with it.
    checkpoint: (atOrBefore) =>
      atOrBefore === applied && !machine.hasFailed
        ? checkpointOf(applied, machine.state)
        : machine.checkpoints.atOrBefore(atOrBefore),
    onApplied: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

function ageMs(time: string | undefined): number {
  return time === undefined ? 0 : Date.now() - Date.parse(time);
}
