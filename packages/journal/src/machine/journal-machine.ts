/** Connects the journal to raft-core, as its state machine. */
import {
  decodeCommand,
  JournalState,
  isJournalStateError,
  type ApplyOutcome,
  type CommandResult,
  type StateChanges,
} from '@pact-journal/journal-state';
import { restoreJournal, type SnapshotSections } from '@pact-journal/journal-state/node';
import type { Entry, SnapshotContent, StateMachine, StoredSnapshot } from '@pact-journal/raft-core';
import type { DirectorySnapshotStore } from '@pact-journal/wal-storage';
import type { HeldSnapshot } from '@pact-journal/wal-storage/internal/history';
import { Checkpoints, MARK_INTERVAL } from './checkpoints.ts';
import type { MemberLog, SpanRecorder } from '../observers.ts';
import { takeParsed } from './own-commands.ts';
import { blockingMsOf } from './slow-commands.ts';
import { UnrecordedUsage } from './unrecorded-usage.ts';

/** Returns the request id of an encoded command, if it has one. */
function requestIdIn(data: Uint8Array): string | undefined {
  try {
    return decodeCommand(data).request_id;
  } catch {
    return undefined;
  }
}

/** Returns true if a command of a caller added nothing to the history. */
function isUnrecorded({ changes }: ApplyOutcome): boolean {
  const { cursor, entry, operation, overlay } = changes;
  return (entry ?? operation ?? overlay ?? cursor) === undefined;
}

/** Receives the changes of a batch of applied commands. */
export type ChangesListener = (changes: readonly StateChanges[]) => void;

export interface JournalMachineOptions {
  readonly log?: MemberLog;
  readonly tracing?: SpanRecorder | undefined;
  /** The first state. By default, an empty journal. */
  readonly state?: JournalState;
}

export class JournalMachine implements StateMachine<CommandResult> {
  #state: JournalState;
  /** The snapshot from which the state reads its evicted history. */
  #held: HeldSnapshot | undefined;
  #snapshots: Pick<DirectorySnapshotStore, 'hold'> | undefined;
  /** The present of a snapshot that is still in transfer. No command is applied to it. */
  #preview: { readonly state: JournalState; readonly held: HeldSnapshot } | undefined;
  /** True until the first command or snapshot. */
  #isBlank = true;
  #hasFailed = false;
  #replayBytes = 0;
  readonly checkpoints = new Checkpoints();
  readonly unrecorded = new UnrecordedUsage();
  readonly #log: MemberLog | undefined;
  readonly #tracing: SpanRecorder | undefined;
  readonly #listeners = new Set<ChangesListener>();
  readonly #replaced = new Set<() => void>();

  /** Logs applied commands at level debug if there is a log, and as spans if there is tracing. */
  constructor(options: JournalMachineOptions = {}) {
    this.#state = options.state ?? new JournalState();
    this.#log = options.log;
    this.#tracing = options.tracing;
  }

  /** The present state. A snapshot from another member replaces it, so do not keep a reference. */
  get state(): JournalState {
    return this.#preview?.state ?? this.#state;
  }

  /** The snapshot with the evicted history. A later snapshot replaces it, so do not keep a reference. */
  get held(): HeldSnapshot | undefined {
    return this.#held;
  }

  /** True while `state` comes from a snapshot in transfer. */
  get hasPreview(): boolean {
    return this.#preview !== undefined;
  }

  /** True if `apply` has thrown. The state then belongs to no index of the log. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** The size of the commands since the last snapshot. */
  get replayBytes(): number {
    return this.#replayBytes;
  }

  /** Leaves the old history in the snapshots of this store. Without a store, it stays in memory. */
  keepHistoryIn(snapshots: Pick<DirectorySnapshotStore, 'hold'>): void {
    this.#snapshots = snapshots;
  }

  /** Drops the history that a saved snapshot of this state contains from the memory. */
  evict(stored: StoredSnapshot): void {
    const held = this.#snapshots?.hold(stored);
    if (held === undefined) return;
    this.#state.evict({ source: held, has: (key) => held.has(key) });
    this.#held?.release();
    this.#held = held;
  }

  /**
   * Shows the present of a snapshot in transfer as `state`, if this member has no state yet. Returns true if `state` changes.
   * Takes over the duty to release the snapshot.
   */
  async preview(held: HeldSnapshot): Promise<boolean> {
    try {
      const isShown = this.#preview?.held.stored.manifest.sha256 === held.stored.manifest.sha256;
      const state =
        this.#isBlank && !isShown
          ? await restoreJournal(held.present(), { history: { source: held } })
          : undefined;
      if (state === undefined || !this.#isBlank) return false;
      this.#preview?.held.release();
      this.#preview = { state, held };
      for (const listener of this.#replaced) listener();
      return true;
    } finally {
      if (this.#preview?.held !== held) held.release();
    }
  }

  /** Returns true if there was a preview. */
  #endPreview(): boolean {
    const preview = this.#preview;
    this.#isBlank = false;
    this.#preview = undefined;
    preview?.held.release();
    return preview !== undefined;
  }

  /** Adds a listener, which must not throw. Returns a function that removes it. */
  onChanges(listener: ChangesListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls back after a snapshot has replaced the state. Returns a function that removes the listener. */
  onReplaced(listener: () => void): () => void {
    this.#replaced.add(listener);
    return () => this.#replaced.delete(listener);
  }

  apply(entries: readonly Entry[]): readonly CommandResult[] {
    const results: CommandResult[] = [];
    const changes: StateChanges[] = [];
    const startedMs = this.#tracing === undefined ? 0 : performance.now();
    if (this.#endPreview()) for (const listener of this.#replaced) listener();
    this.#hasFailed = true;
    for (const entry of entries) {
      this.#replayBytes += entry.data.length;
      const parsed = takeParsed(entry.data);
      const outcome = parsed === undefined ? this.#state.applyBytes(entry.data) : this.#state.apply(parsed);
      // A newer member can accept this command. After a mere refusal, the states would differ.
      if (outcome.result.type === 'ValidationError' && outcome.result.code === 'rulesUnsupported')
        throw new Error(`log entry ${String(entry.index)} needs a newer version: ${outcome.result.reason}`);
      results.push(outcome.result);
      changes.push(outcome.changes);
      if (isUnrecorded(outcome)) this.#countUnrecorded(entry.data);
      if (entry.index % MARK_INTERVAL === 0) this.checkpoints.mark(entry.index, this.#state);
    }
    for (const listener of this.#listeners) listener(changes);
    this.#hasFailed = false;
    if (this.#tracing !== undefined || this.#log?.isLevelEnabled('debug') === true) {
      this.#tell(entries, results, performance.now() - startedMs);
    }
    return results;
  }

  blockingMs({ data }: Entry): number {
    return blockingMsOf(data, this.#state);
  }

  #countUnrecorded(data: Uint8Array): void {
    try {
      this.unrecorded.add(decodeCommand(data), data.length);
    } catch (error) {
      if (!isJournalStateError(error)) throw error;
    }
  }

  #tell(entries: readonly Entry[], results: readonly CommandResult[], durationMs: number): void {
    for (const [at, { index, term, data }] of entries.entries()) {
      const requestId = requestIdIn(data);
      this.#log?.debug({ request_id: requestId, index, term, result: results[at] }, 'applied');
      if (requestId !== undefined) this.#tracing?.ended('apply', durationMs, requestId, { index, term });
    }
  }

  snapshot(): SnapshotContent {
    this.#replayBytes = 0;
    return this.#state.snapshot();
  }

  async restore(sections: SnapshotSections, stored?: StoredSnapshot): Promise<void> {
    const held = stored && this.#snapshots?.hold(stored);
    // If this rejects, the member stops.
    this.#state = await restoreJournal(sections, held && { history: { source: held } });
    this.#held?.release();
    this.#held = held;
    this.#replayBytes = 0;
    this.#endPreview();
    this.checkpoints.clear();
    for (const listener of this.#replaced) listener();
  }
}
