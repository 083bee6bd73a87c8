/**
 * Compares the states of running members. At each empty entry, all members summarize their state and send the summary to
 * each other. A new leader appends such an entry, and a member asks for one after its start and at intervals.
 *
 * The notes travel in a `MsgHelloResp`.
 */
import { isRaftCoreError } from '../../core/errors.ts';
import { createMessage } from '../../core/message.ts';
import type { LogIndex, Message, NodeId } from '../../core/types.ts';
import { isRaftError } from '../errors.ts';
import type { Problem } from '../health/problem.ts';
import type { NodeParts } from '../node-parts.ts';
import { differ, summarize } from './digest.ts';
import type { MachineSummary } from './digest.ts';

/** Without a summary, it asks the leader for an empty entry. */
interface Note {
  readonly index: LogIndex;
  readonly summary?: MachineSummary;
}

const PREFIX = 'state ';
const INTERVAL_ELECTIONS = 60;
/** The interval is at least this many times as long as a summary takes. */
const IDLE_FACTOR = 100;

export class StateComparison<Result> {
  readonly #loop: NodeParts<Result>;
  /** The newest summary of each member. */
  readonly #notes = new Map<NodeId, Note>();
  /** The members whose state differs from this one, each with the entry at which that was found. */
  readonly #differing = new Map<NodeId, LogIndex>();
  /** Members that had one common state, but not the state of this member. */
  #opposing: readonly NodeId[] = [];
  readonly #electionMs: number;
  /** Entries up to this one are from before the start. */
  readonly #startIndex: LogIndex;
  #intervalMs: number;
  #waitMs: number;
  #waitingSince: number;
  #appendedAt = -Infinity;
  #isSummarizing = false;

  constructor(loop: NodeParts<Result>) {
    const { electionTicks, tickIntervalMs, logStore, clock } = loop.options;
    this.#loop = loop;
    this.#waitMs = this.#electionMs = electionTicks * tickIntervalMs;
    this.#intervalMs = INTERVAL_ELECTIONS * this.#electionMs;
    this.#startIndex = logStore.lastIndex();
    this.#waitingSince = clock.now();
    loop.events.on('snapshotInstalled', () => void (this.#waitMs = this.#electionMs));
    loop.events.on('membershipChange', () => {
      for (const id of this.#notes.keys()) {
        if (loop.directory.get(id) !== undefined) continue;
        this.#notes.delete(id);
        this.#differing.delete(id);
      }
    });
  }

  get #isEnabled(): boolean {
    const { events, monitor, directory } = this.#loop;
    return (events.has('stateDiffers') || monitor.isWatched) && directory.list().length > 1;
  }

  /** A member stops being ready only if the difference is certain, and a majority agrees on another state. */
  problems(hasExactSnapshots: boolean): readonly Problem[] {
    const { id, stateMachine } = this.#loop.options;
    const isCertain =
      hasExactSnapshots ||
      stateMachine.smallMachineHooks !== undefined ||
      this.#notes.get(id)?.summary?.isCertain === true;
    const doubt = isCertain
      ? ''
      : '; if equal states can have different snapshots, add the method stateDigest instead';
    const repair = 'move its data away, and start it again';
    const differences = [...this.#differing].map(([member, index]) => ({
      message: `the state of member ${member} differs from member ${id} at entry ${index}: stop the member that is wrong, ${repair}${doubt}`,
    }));
    if (!isCertain || !this.#isOutvotedBy(this.#opposing)) return differences;
    const message = `member ${id} is not ready, because a majority agrees on another state: stop it, ${repair}`;
    return [...differences, { message, effect: 'unready', preventsLeading: true }];
  }

  #isOutvotedBy(members: readonly NodeId[]): boolean {
    const { voters } = this.#loop.directory.confState;
    return 2 * voters.filter((id) => members.includes(id) && this.#differing.has(id)).length > voters.length;
  }

  tick(): void {
    if (!this.#isEnabled) return;
    const { options, leadership } = this.#loop;
    const now = options.clock.now();
    if (leadership.leaderId === 0 || this.#isSummarizing) this.#waitingSince = now;
    if (now - this.#waitingSince < this.#waitMs) return;
    this.#waitingSince = now;
    this.#waitMs = Math.min(2 * this.#waitMs, this.#intervalMs);
    this.#send(leadership.leaderId, { index: this.#startIndex });
  }

  /** Call it while the state machine contains exactly the entries before an empty one. */
  reached(index: LogIndex): void {
    const loop = this.#loop;
    if (!this.#isEnabled || index <= this.#startIndex || loop.applyWorker.isReplaying) return;
    const { clock, stateMachine } = loop.options;
    const pause = async (): Promise<void> => {
      await new Promise<void>((resolve) => clock.defer(resolve));
      if (!loop.running) throw new Error('the node has stopped');
    };
    loop.snapshotter.runIfIdle(async () => {
      const startedAt = clock.now();
      this.#isSummarizing = true;
      try {
        const summary = await summarize(stateMachine, loop.applyWorker, pause);
        loop.warnings.snapshotSucceeded();
        this.#intervalMs = Math.max(
          INTERVAL_ELECTIONS * this.#electionMs,
          IDLE_FACTOR * (clock.now() - startedAt),
        );
        loop.call(() => loop.directory.list().forEach(({ id }) => this.#send(id, { index, summary })));
      } catch (error) {
        if (isRaftError(error, 'stateMachineFailed')) loop.fail(error);
        else if (loop.running) loop.warnings.snapshotFailed(error);
      }
      this.#isSummarizing = false;
    });
  }

  /** Returns true if the message is a note. */
  receive({ type, from, context }: Message): boolean {
    if (type !== 'MsgHelloResp') return false;
    const text = new TextDecoder().decode(context);
    const prefix = `${PREFIX}${this.#loop.groupId} `;
    if (!text.startsWith(prefix)) return false;
    let note: Note;
    try {
      note = { ...(JSON.parse(text.slice(prefix.length)) as Note) };
    } catch {
      return true;
    }
    this.#take(from, note);
    return true;
  }

  #send(to: NodeId, note: Note): void {
    const { id: from, transport } = this.#loop.options;
    if (to === from) return this.#take(from, note);
    const context = new TextEncoder().encode(`${PREFIX}${this.#loop.groupId} ${JSON.stringify(note)}`);
    transport.send(to, [createMessage({ type: 'MsgHelloResp', to, from, context })]);
  }

  #take(from: NodeId, note: Note): void {
    if (!note.summary) return this.#appendEmpty();
    const { options, events, directory, monitor } = this.#loop;
    if (directory.get(from) === undefined) return;
    const byDigest = new Map<string, readonly NodeId[]>();
    const own = this.#notes.set(from, note).get(options.id);
    for (const [member, { index, summary }] of this.#notes) {
      if (member === options.id || index !== note.index || index !== own?.index || !summary || !own.summary)
        continue;
      this.#waitingSince = options.clock.now();
      this.#waitMs = this.#intervalMs;
      // Another version proves neither a difference nor its end.
      if (summary.kind !== own.summary.kind) continue;
      byDigest.set(summary.digest, [...(byDigest.get(summary.digest) ?? []), member]);
      if (!differ(own.summary, summary)) this.#differing.delete(member);
      else if (!this.#differing.has(member)) {
        this.#differing.set(member, index);
        events.emit('stateDiffers', { member, index });
      }
    }
    const opposing = [...byDigest.values(), this.#opposing];
    this.#opposing = opposing.find((members) => this.#isOutvotedBy(members)) ?? [];
    monitor.report();
  }

  #appendEmpty(): void {
    const loop = this.#loop;
    const now = loop.options.clock.now();
    if (loop.leadership.role !== 'leader' || now - this.#appendedAt < this.#electionMs) return;
    this.#appendedAt = now;
    try {
      loop.core.proposeBatch([new Uint8Array(0)]);
    } catch (error) {
      // The member asks again, for example after a transfer of the leadership.
      if (!isRaftCoreError(error)) throw error;
    }
  }
}
