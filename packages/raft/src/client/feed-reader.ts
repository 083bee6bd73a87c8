import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { RaftError, toLogIndex, toTerm } from '@pact-journal/raft-core';
import type { Member, NodeId, StateMachine } from '@pact-journal/raft-core';
import type { PeerCaller } from '@pact-journal/raft-grpc/internal/peers';
import { describeFailure, waitUntil } from '../calls/waiting.ts';
import { LEVEL_NEWEST } from '../coordination/state/commands.ts';
import { CALL_TIMEOUT_MS, forwardProposals } from '../member-calls.ts';
import { decodeMessage, encodeMessage } from './feed-protocol.ts';
import type { FeedAnswer, FeedRequest, FeedPosition } from './feed-protocol.ts';
import { KnownMembers } from './known-members.ts';
import type { MemberAddress } from './known-members.ts';
import { callInPieces } from './pieces.ts';

type Sections = Parameters<StateMachine<unknown>['restore']>[0];

export interface FeedReaderHost {
  /** The random name of this client. */
  readonly client: string;
  readonly members: readonly Member[];
  readonly caller: PeerCaller;
  readonly machine: StateMachine<unknown>;
  /** How long a poll waits for entries. */
  readonly pollMs: number;
  /** Called when the way to the leader was found, has changed, or is lost. */
  readonly onLeader: (isKnown: boolean) => void;
  /** Called if the state machine fails. */
  readonly onFatal: (error: RaftError) => void;
  readonly advise: (reason: string) => string;
}

/** A batch that leaves with the next poll, which saves a call. */
interface Carried {
  readonly batch: readonly Uint8Array[];
  readonly resolve: (isDelivered: boolean | Promise<boolean>) => void;
}

const RETRY_MS = 100;
/** A member that takes this much longer than the poll is replaced by the next one. */
const LATE_MS = 750;
/** Larger batches could make a poll late. */
const CARRIED_BYTES_MAX = 32 * 1024;
/** A client changes to the leader after so many batches without a pause. */
const STREAK_MAX = 50;
const decoder = new TextDecoder();

/** Keeps the state of a client up to date, from one member at a time. It has no vote and no disk. */
export class FeedReader {
  readonly #host: FeedReaderHost;
  readonly #problems = new Map<NodeId, string>();
  readonly #readers = new Set<() => void>();
  /** Aborts the calls to the present member. */
  #visit = new AbortController();
  readonly #members: KnownMembers;
  #member: MemberAddress;
  #takesProposals = false;
  /** Exists only between two polls. */
  #nextPoll: { carried?: Carried } | undefined;
  #streak = 0;
  /** A leader that this client cannot reach gets one attempt. */
  #triedLeaderId = 0;
  #position: FeedPosition | undefined;
  #leaderId = 0;
  #end: RaftError | undefined;

  constructor(host: FeedReaderHost) {
    this.#host = host;
    this.#members = new KnownMembers(host.members);
    this.#member = this.#members.next();
  }

  async run(): Promise<void> {
    while (this.#end === undefined) {
      setMaxListeners(0, this.#visit.signal);
      try {
        for (;;)
          await (this.#position === undefined ? this.#fetchState() : this.#fetchEntries(this.#position));
      } catch (error) {
        if (this.#end !== undefined) return;
        const member = this.#member;
        const reason = this.#host.advise(describeFailure(error).replace(/^calling node \d+: /, ''));
        this.#problems.set(member.id, `member ${member.id} at ${member.address}: ${reason}`);
        const hasWorked = this.#leaderId !== 0;
        this.#leaderId = 0;
        this.#takesProposals = false;
        this.#host.onLeader(false);
        this.#visit.abort();
        this.#host.caller.close();
        // The next member can know the new leader already.
        await sleep(hasWorked ? 0 : RETRY_MS);
        this.#visit = new AbortController();
        this.#member = this.#members.next(member);
      }
    }
  }

  stop(error: RaftError): void {
    this.#end ??= error;
    this.#visit.abort();
    this.#host.caller.close();
  }

  /** Returns why a call can take so long. `advice` follows if the client has reached no leader. */
  explain(advice: readonly string[] = []): string {
    if (this.#leaderId !== 0) return `the leader is member ${this.#leaderId}`;
    return ['this client has not reached a leader', ...this.#problems.values(), ...advice].join('; ');
  }

  async deliver(batch: readonly Uint8Array[]): Promise<void> {
    if (this.#end === undefined && this.#leaderId === 0) throw new RaftError('notLeader', this.explain());
    const poll = this.#nextPoll;
    this.#streak = poll === undefined ? 0 : this.#streak + 1;
    if (this.#streak >= STREAK_MAX && this.#triedLeaderId !== this.#leaderId) void this.#changeToLeader();
    const fits = batch.reduce((sum, { length }) => sum + length, 0) <= CARRIED_BYTES_MAX;
    if (poll !== undefined && poll.carried === undefined && this.#takesProposals && fits)
      if (await new Promise((resolve) => (poll.carried = { batch, resolve }))) return;
    const caller = { call: (_: NodeId, data: Uint8Array, timeoutMs: number) => this.#call(data, timeoutMs) };
    await forwardProposals(caller, this.#member.id, batch);
  }

  /** Makes one attempt at a linearizable read. */
  async read(): Promise<number> {
    const { signal } = this.#visit;
    const { index } = (await this.#ask({ type: 'read', client: this.#host.client }, 'confirmed')).head;
    await waitUntil<void>({ signal }, String, (resolve) => {
      const check = (): void => void ((this.#position?.index ?? 0) >= index && resolve());
      this.#readers.add(check);
      check();
      return () => this.#readers.delete(check);
    });
    return index;
  }

  /** The leader must answer first. Otherwise the locks of this client could end while it waits in vain. */
  async #changeToLeader(): Promise<void> {
    const [{ caller, client, members }, { signal }] = [this.#host, this.#visit];
    const leader = members.find(({ id }) => id === this.#leaderId);
    this.#triedLeaderId = this.#leaderId;
    if (leader === undefined || leader.id === this.#member.id) return;
    const question = encodeMessage<FeedRequest>({ type: 'read', client });
    const answer = await caller.call(leader, question, CALL_TIMEOUT_MS, signal).catch(() => undefined);
    if (answer === undefined || signal.aborted) return;
    this.#member = leader;
  }

  async #fetchEntries(after: FeedPosition): Promise<void> {
    const { client, pollMs, machine } = this.#host;
    const poll: { carried?: Carried } = (this.#nextPoll = {});
    // The callers that the last entries have answered continue in one turn, and the queue sends their proposals in the next.
    await nextTurn().then(nextTurn);
    this.#nextPoll = undefined;
    // The first answer of a member shows the leader, so it must not wait.
    const isFirst = this.#leaderId === 0;
    const request = encodeMessage<FeedRequest>(
      {
        type: 'entries',
        client,
        level: LEVEL_NEWEST,
        after,
        waitMs: isFirst ? 0 : pollMs,
      },
      poll.carried?.batch,
    );
    const answer = this.#call(request, pollMs + LATE_MS * (isFirst ? 2 : 1)).then(decodeMessage<FeedAnswer>);
    poll.carried?.resolve(answer.then(({ head }) => head.type === 'entries' && head.isDelivered));
    const { head, frames } = await answer;
    if (head.type !== 'entries') {
      this.#position = undefined;
      return;
    }
    this.#members.learn(head.members);
    this.#takesProposals = head.takesProposals;
    // The locks and maps do not use the terms of entries.
    const term = toTerm(head.position.term);
    const entries = frames.map((data, at) => ({
      type: 'normal' as const,
      index: toLogIndex(head.indexes[at] ?? 0),
      term,
      data,
    }));
    await this.#change(head.position, () => entries.length > 0 && machine.apply(entries));
    if (head.leaderId === this.#leaderId) return;
    this.#leaderId = head.leaderId;
    this.#problems.clear();
    this.#host.onLeader(head.leaderId !== 0);
  }

  async #fetchState(): Promise<void> {
    const { client, machine } = this.#host;
    const sections = new Map<string, Uint8Array[]>();
    for (let type: 'state' | 'more' = 'state'; ; type = 'more') {
      const { head, frames } = await this.#ask({ type, client, level: LEVEL_NEWEST }, 'records');
      for (let at = 0; at < frames.length; at += 2) {
        const key = decoder.decode(frames[at]);
        if (!sections.has(key)) sections.set(key, []);
        sections.get(key)?.push(frames[at + 1] as Uint8Array);
      }
      if (head.isLast) return await this.#change(head.position, () => machine.restore(streamed(sections)));
    }
  }

  async #change(position: FeedPosition, change: () => unknown): Promise<void> {
    try {
      await change();
    } catch (error) {
      const fatal = new RaftError('stateMachineFailed', `applying changes: ${describeFailure(error)}`, error);
      this.#host.onFatal(fatal);
      throw fatal;
    }
    this.#position = position;
    this.#readers.forEach((check) => check());
  }

  async #ask<Type extends FeedAnswer['type']>(
    request: FeedRequest,
    type: Type,
  ): Promise<{ head: Extract<FeedAnswer, { type: Type }>; frames: readonly Uint8Array[] }> {
    const { head, frames } = decodeMessage<FeedAnswer>(
      await this.#call(encodeMessage(request), CALL_TIMEOUT_MS),
    );
    if (head.type !== type) throw new Error('it has ended the transfer of the state');
    return { head: head as Extract<FeedAnswer, { type: Type }>, frames };
  }

  async #call(data: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (this.#end !== undefined) throw this.#end;
    const [member, { signal }] = [this.#member, this.#visit];
    const call = (piece: Uint8Array, ms: number): Promise<Uint8Array> => {
      signal.throwIfAborted();
      return this.#host.caller.call(member, piece, ms, signal);
    };
    return await callInPieces(call, data, timeoutMs);
  }
}

async function* streamed(sections: ReadonlyMap<string, readonly Uint8Array[]>): Sections {
  async function* each(records: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
    yield* records;
  }
  for (const [key, records] of sections) yield { key, records: each(records) };
}
