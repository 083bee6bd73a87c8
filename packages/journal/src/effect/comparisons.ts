/** Limits the time and the number of the comparisons on one member, and finds the nodes that are running. */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { RpcError } from '@pact-journal/rpc-server';
import { Sleepers } from '@pact-journal/utilities/internal/timing';
import type { JournalMember } from '../member/member.ts';
import { runWithPauses } from '../rpc/pages.ts';
import type { CallContext } from '../rpc/rpc.ts';
import { runningIn } from './delivery.ts';
import type { Compared, Reader } from './describe.ts';
import { nodesAmong } from './findings.ts';
import type { NodeContacts } from './notes.ts';
import { readerFor } from './reader.ts';

/** Each one can keep rendered templates in memory. */
const RUNNING_MAX = 16;
/** A template can take quadratic time. The response must also leave before the deadline of the call. */
const COMPARING_MS_MAX = 20_000;
/** Without the policy `rollout`, the delivery is only a note, so a commit waits at most this long for each part of it. */
const NOTE_MS_MAX = 200;
/** Running nodes have found a member again this long after its start. */
const RECONNECT_MS = 120_000;
const NO_ANSWER: NodeContacts = Object.assign(new Map(), { isPartial: true });
const DEADLINE_SHARE = 0.7;

export interface RunningNodes {
  readonly contacts: NodeContacts;
  readonly isRunning: (id: ComputeNodeId) => boolean;
}

export interface ComparisonResult {
  readonly reader: Reader;
  readonly effect: Effect;
  /** Only for a change that is not committed, and that the caller can read. */
  readonly compared: Compared | undefined;
}

interface Settings extends Partial<Reader> {
  readonly isOnlyNote?: boolean;
  /** Writes have their own places and wait for one, so that readers cannot hold up a change. */
  readonly isForWrite?: boolean;
}

export class ComparisonRunner {
  readonly #member: JournalMember;
  readonly #contacts: () => Promise<NodeContacts>;
  readonly #createdMs: number;
  readonly #running = { reads: 0, writes: 0 };
  readonly #waiting = new Sleepers();

  constructor(member: JournalMember, contacts: () => Promise<NodeContacts>) {
    this.#member = member;
    this.#contacts = contacts;
    this.#createdMs = member.clock.elapsedMs();
  }

  async presence(isOnlyNote = false): Promise<RunningNodes> {
    const contacts = await (isOnlyNote
      ? Promise.race([this.#contacts(), sleep(NOTE_MS_MAX, NO_ANSWER, { ref: false })])
      : this.#contacts());
    const hasJustStarted = !isOnlyNote && this.#member.clock.elapsedMs() - this.#createdMs < RECONNECT_MS;
    return { contacts, isRunning: runningIn(this.#member.journal(), contacts, hasJustStarted) };
  }

  async hasRunningNodes({ contacts, isRunning }: RunningNodes): Promise<boolean> {
    const candidates =
      contacts.isPartial === true ? this.#member.journal().inventory.nodes() : contacts.keys();
    return (await runWithPauses(nodesAmong(candidates, isRunning))).size > 0;
  }

  /** Runs `steps` with the rights of the caller. The comparison keeps its place until `use` has ended. */
  async run<Result>(
    { call, caller }: CallContext,
    { isForWrite = false, isOnlyNote = false, ...settings }: Settings,
    steps: (reader: Reader) => Steps<Effect>,
    use: (comparison: ComparisonResult) => Promise<Result>,
  ): Promise<Result> {
    const kind = isForWrite ? 'writes' : 'reads';
    const progress: { isCancelled?: true; compared?: Compared } = {};
    call.onCancel(() => (progress.isCancelled = true));
    while (this.#running[kind] >= RUNNING_MAX) {
      if (!isForWrite || progress.isCancelled)
        throw new RpcError(
          status.RESOURCE_EXHAUSTED,
          'the member describes too many changes at once: try again',
        );
      await this.#waiting.sleep(COMPARING_MS_MAX);
    }
    const startMs = performance.now();
    const endMs =
      startMs +
      Math.min(isOnlyNote ? NOTE_MS_MAX : COMPARING_MS_MAX, (call.deadlineMs - startMs) * DEADLINE_SHARE);
    const reader: Reader = {
      ...readerFor(caller, this.#member),
      ...settings,
      onCompared: (compared) => void (progress.compared ??= compared),
      renderer: () => this.#member.rendererFor(reader.state, 'questions'),
      isLate: () => progress.isCancelled ?? performance.now() > endMs,
    };
    this.#running[kind] += 1;
    try {
      const effect = await runWithPauses(steps(reader));
      // A comparison that has stopped early must not decide a write.
      if (isForWrite && progress.isCancelled) throw new RpcError(status.CANCELLED, 'the call was cancelled');
      return await use({ reader, effect, compared: progress.compared });
    } finally {
      this.#running[kind] -= 1;
      this.#waiting.wake();
    }
  }
}
