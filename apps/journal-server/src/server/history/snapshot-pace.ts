/**
 * Takes additional snapshots. Only a snapshot moves history out of the memory, and a start replays
 * the log after the newest one.
 */
import { setImmediate } from 'node:timers/promises';
import type { RaftNode } from '@pact-journal/raft-core';
import type { JournalMachine } from '@pact-journal/journal/internal/member';
import type { Logger } from '../lifecycle/log.ts';

const MIB = 1024 * 1024;
/** A snapshot is due when it would free this much memory. */
const EVICTABLE_BYTES = 8 * MIB;
/** A snapshot is due when a start would replay this much of the log. */
const REPLAY_BYTES = 4 * MIB;
/** A stop takes a snapshot if the next start would replay this much. */
const REPLAY_BYTES_AT_STOP = MIB / 2;
/**
 * Minimum time between two of these snapshots, in milliseconds. Each snapshot shortens the log, which slow members and the
 * backup still need.
 */
const PAUSE_MS = 5_000;
/** With this much memory to free, a snapshot does not wait for the pause. */
const URGENT_BYTES = 4 * EVICTABLE_BYTES;
/** The pause is also this many times as long as the last snapshot took. */
const PAUSE_FACTOR = 10;

export interface SnapshotPaceOptions {
  readonly node: Pick<RaftNode<unknown>, 'on' | 'snapshot'>;
  readonly machine: JournalMachine;
  readonly log: Logger;
}

export class SnapshotPace {
  readonly #options: SnapshotPaceOptions;
  /** A time of performance.now. */
  #notBeforeMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #isTaking = false;
  /** True from an attempt until a snapshot is saved. */
  #isUnsaved = false;
  #isStopped = false;
  #hasSeenLevel = false;

  constructor(options: SnapshotPaceOptions) {
    this.#options = options;
    const { node } = options;
    node.on('applied', () => this.#check());
    node.on('snapshotSaved', ({ durationMs }) => {
      this.#notBeforeMs = performance.now() + Math.max(PAUSE_MS, PAUSE_FACTOR * durationMs);
      this.#isUnsaved = false;
    });
  }

  /** Takes a last snapshot if the next start gains from it. Never rejects. */
  async stop(): Promise<void> {
    const { machine } = this.#options;
    this.#isStopped = true;
    clearTimeout(this.#timer);
    if (this.#hasLevel() && !machine.hasFailed && machine.replayBytes >= REPLAY_BYTES_AT_STOP)
      await this.#take();
  }

  /** Until the level of old data has risen, a snapshot would have the old format, which can keep the history in memory. */
  #hasLevel(): boolean {
    return !this.#options.machine.state.level.isOutdated;
  }

  #check(): void {
    if (this.#isTaking || this.#isStopped || !this.#hasLevel()) return;
    const { state, replayBytes, held } = this.#options.machine;
    const { evictableBytes } = state;
    // The first snapshot after the rise converts the history of the older formats.
    const converts = !this.#hasSeenLevel && evictableBytes > 0 && held?.hasColdSections !== true;
    this.#hasSeenLevel = true;
    if (!converts && evictableBytes < EVICTABLE_BYTES && replayBytes < REPLAY_BYTES) return;
    const waitMs = this.#notBeforeMs - performance.now();
    if (converts || waitMs <= 0 || (evictableBytes >= URGENT_BYTES && !this.#isUnsaved)) void this.#take();
    else
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined;
        this.#check();
      }, waitMs).unref();
  }

  async #take(): Promise<void> {
    const { node, log } = this.#options;
    this.#isTaking = true;
    this.#isUnsaved = true;
    try {
      // The node must finish its turn first.
      await setImmediate();
      await node.snapshot();
    } catch (error) {
      // A full disk has its own alarm, and any other error stops the member.
      log.debug({ err: error }, 'cannot take a snapshot');
    }
    this.#isTaking = false;
    this.#notBeforeMs = Math.max(this.#notBeforeMs, performance.now() + PAUSE_MS);
    this.#check();
  }
}
