/** JournalAppendService: many commands at the same time on one stream. */
import { status } from '@grpc/grpc-js';
import { journal, fromJson, newOperationFromWire } from '@pact-journal/journal-proto';
import { parseIdentity } from '@pact-journal/journal-state';
import type { JournalCommand, NewConfigEntry } from '@pact-journal/journal-state';
import { ParsedAppend } from '@pact-journal/journal-state/internal/commands';
import type { NotLeaderError } from '@pact-journal/raft-core';
import {
  OK,
  RpcError,
  type DuplexListener,
  type DuplexMethod,
  type DuplexStream,
  type IncomingCall,
} from '@pact-journal/rpc-server';
import { ENTRY_ROW, OPERATION_ROW } from '@pact-journal/journal-auth/internal/roles';
import {
  entryAuthor,
  isAuthError,
  reportedAuthor,
  type Caller,
} from '@pact-journal/journal-auth/internal/access';
import { pause } from '@pact-journal/utilities/internal/timing';
import { wasForwarded, type ReceivedCall } from '../rpc/leader-client.ts';
import { OLD_LEADER_MS } from '../rpc/leader-hold.ts';
import { refusalReason, statusOf } from '../rpc/grpc-status.ts';
import { decoded, PASSED_ON_MESSAGE } from '../rpc/rpc.ts';
import { ForwardedAppends } from './append-forward.ts';
import { failureOutcome } from './append-outcome.ts';
import { authored, claimedBy, invalid } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { withLimits } from '../rpc/request-limits.ts';
import { otherJournalMetadata } from '../rpc/read-gate.ts';

const { appendStream } = withLimits(journal.JournalAppendServiceDefinition, {
  appendStream: { hasManyItems: true },
});
const ITEMS_PER_MESSAGE_MAX = 1_024;
/** Above this number of undecided items, the server stops reading the stream. It continues below half of it. */
const IN_FLIGHT_MAX = 4_096;
const REQUEST_ID_LENGTH_MAX = 128;
/** Fits a message with a thousand entries of usual size. */
const WINDOW_BYTES = 1024 * 1024;

/** A stream without a message for this long can end without delaying a commit. In milliseconds. */
const IDLE_MS = 100;

type SessionCall = Pick<IncomingCall, 'address' | 'connection' | 'header' | 'onCancel' | 'path'>;

/** The service and its open streams. */
export class AppendService {
  readonly appendStream: DuplexMethod<Caller>;
  readonly #sessions = new Set<AppendSession>();
  #draining = false;

  constructor(context: JournalMember) {
    this.appendStream = {
      type: 'duplex',
      maxMessageBytes: context.maxMessageBytes,
      windowBytes: WINDOW_BYTES,
      open: (call, stream) => {
        call.respondWith(() => otherJournalMetadata(context.group.node.status().participation.otherGroup));
        const passed = { call, caller: context.access.callerOf(call.identity) };
        const session = new AppendSession(passed, stream, context, () => this.#sessions.delete(session));
        this.#sessions.add(session);
        if (this.#draining) void session.drain();
        return session;
      },
    };
    context.group.onHandover((successors) => {
      const busy = [...this.#sessions].filter((session) => session.isBusy);
      return Promise.all(busy.flatMap(({ forwarded }) => successors.map((each) => forwarded.prepare(each))));
    });
    const { node } = context.group;
    let timer: NodeJS.Timeout | undefined;
    node.on('leaderChange', ({ leaderId }) => {
      clearTimeout(timer);
      if (leaderId === 0) return;
      timer = setTimeout(() => {
        for (const session of this.#sessions) session.forwarded.keepOnly(leaderId);
      }, OLD_LEADER_MS).unref();
    });
  }

  /** Ends all streams after their running items have an outcome. Clients then continue on another member. */
  async drain(): Promise<void> {
    this.#draining = true;
    await Promise.all([...this.#sessions].map((session) => session.drain()));
  }
}

/** The stream of one client. Outcomes from the same turn of the event loop share a message. */
class AppendSession implements DuplexListener {
  readonly #caller: Caller;
  readonly #call: SessionCall;
  readonly #stream: DuplexStream;
  readonly #context: JournalMember;
  readonly forwarded: ForwardedAppends;
  readonly #startedMs = performance.now();
  /** The undecided items by their correlation id. Empty without tracing. */
  readonly #traced = new Map<number, { readonly requestId: string; readonly startedMs: number }>();
  #outcomes: journal.AppendOutcome[] = [];
  #nextLeader: Promise<void> | undefined;
  #messageMs = -Infinity;
  #flushing = false;
  #inFlight = 0;
  #paused = false;
  /** True while the leader accepts no more items. */
  #held = false;
  /** True while the client has not read the sent outcomes. */
  #unread = false;
  #ended = false;
  #closed = false;
  #draining = false;
  readonly #whenClosed: (() => void)[];

  constructor(
    call: ReceivedCall & { readonly call: SessionCall },
    stream: DuplexStream,
    context: JournalMember,
    whenClosed: () => void,
  ) {
    this.#caller = call.caller;
    this.#call = call.call;
    this.#stream = stream;
    this.#whenClosed = [whenClosed];
    this.#context = context;
    this.forwarded = new ForwardedAppends(
      context.leaderClient,
      call,
      (outcomes) => {
        outcomes.forEach((outcome) => {
          this.#logRefusal(outcome);
        });
        this.#decided(outcomes);
      },
      (held) => {
        this.#held = held;
        this.#regulate();
      },
    );
  }

  /** True if a client, not another member, is sending items. */
  get isBusy(): boolean {
    return !this.#closed && performance.now() < this.#messageMs + IDLE_MS && !wasForwarded(this.#call);
  }

  onEnd(): void {
    this.#ended = true;
    this.#finishIfDone();
  }

  onDrain(): void {
    this.#unread = false;
    this.#regulate();
  }

  onMessage(bytes: Buffer): void {
    // Items that arrive during a drain get no outcome, so the client repeats them on another member.
    if (this.#closed || this.#draining) return;
    this.#messageMs = performance.now();
    const message = decoded(appendStream, bytes);
    if (message.items.length > ITEMS_PER_MESSAGE_MAX) {
      const count = `${String(message.items.length)} items in one message`;
      throw invalid(`items: ${count}; at most ${String(ITEMS_PER_MESSAGE_MAX)} are allowed`);
    }
    if (this.#context.tracing !== undefined) {
      for (const { correlationId, requestId } of message.items)
        this.#traced.set(correlationId, { requestId, startedMs: performance.now() });
    }
    this.#inFlight += message.items.length;
    this.#regulate();
    const elsewhere = this.#context.whoLeads();
    if (elsewhere !== undefined) this.#passOn(message, elsewhere);
    else for (const item of message.items) void this.#append(item);
  }

  onOver(code: status): void {
    this.#close(code);
  }

  /**
   * Stops reading, and ends the stream as unavailable when all items have an outcome. After a handover, a busy client first gets
   * the time to connect to the new leader. This member forwards its items meanwhile.
   */
  async drain(): Promise<void> {
    const { handoverEndsMs } = this.#context.leaderHold;
    while (this.isBusy && performance.now() < handoverEndsMs) await pause(IDLE_MS);
    this.#draining = true;
    const closed = new Promise<void>((resolve) => {
      if (this.#closed) resolve();
      else this.#whenClosed.push(resolve);
    });
    this.#finishIfDone();
    await closed;
  }

  #passOn(message: journal.AppendStreamRequest, leader: NotLeaderError): void {
    const { log } = this.#context;
    if (log.isLevelEnabled('debug')) {
      for (const item of message.items) {
        const call = { request_id: item.requestId, method: appendStream.path, leader_id: leader.leaderId };
        log.debug(call, PASSED_ON_MESSAGE);
      }
    }
    this.forwarded.send(message, leader);
  }

  async #append(item: journal.AppendItem): Promise<void> {
    const { takeover } = this.#context.lag;
    if (takeover !== undefined) await takeover;
    try {
      const command = this.#commandOf(item);
      const value = await this.#context.writer.submit(command, requestIdOf(item));
      this.#decided([{ correlationId: item.correlationId, outcome: { $case: 'appended', value } }]);
    } catch (error) {
      const known = statusOf(error) ?? this.#context.rpc.failure(error, appendStream.path);
      const outcome = failureOutcome(item.correlationId, known);
      if (!isAuthError(error)) this.#logRefusal(outcome);
      this.#decided([outcome]);
    }
  }

  /** The table of roles logs its own refusals. */
  #logRefusal({ outcome }: journal.AppendOutcome): void {
    if (outcome?.$case !== 'failure') return;
    const { code, validationCode } = outcome.value;
    const reason = refusalReason(code, validationCode);
    if (reason !== undefined)
      this.#context.access.refused(reason, appendStream.path, this.#caller, this.#call);
  }

  /** Converts one item and checks the rights for it. The keys are in canonical order, which avoids sorting. */
  #commandOf(item: journal.AppendItem): JournalCommand {
    const { access } = this.#context;
    const caller = this.#caller;
    switch (item.command?.$case) {
      case 'entry':
      case 'replacement': {
        const { $case, value } = item.command;
        const claimed = fromJson<Partial<NewConfigEntry>>(value, 'entry');
        const { author } = access.authorizeBy(ENTRY_ROW, caller, claimed, this.#call);
        const by = entryAuthor(caller, author, claimed.entry_type, () =>
          claimed.author === undefined ? undefined : parseIdentity(claimed.author, 'entry.author'),
        );
        const mode = $case === 'entry' ? 'checked' : 'replacing';
        return ParsedAppend.parse({ ...claimed, ...authored(by) }, mode);
      }
      case 'operation': {
        const { author } = access.authorizeBy(
          OPERATION_ROW,
          caller,
          { operation: item.command.value },
          this.#call,
        );
        const { value } = item.command;
        const by = reportedAuthor(caller, author, claimedBy(value.author, 'operation.author'));
        return {
          operation: newOperationFromWire(value, authored(by)),
          type: 'RecordOperation',
        };
      }
      case undefined:
        throw invalid('command: each item needs an entry or an operation');
    }
  }

  /** A client repeats an unavailable item at once, so it gets that outcome when the next leader is known. */
  #decided(outcomes: readonly journal.AppendOutcome[]): void {
    if (!outcomes.some(isUnavailable) || wasForwarded(this.#call)) return this.#report(outcomes);
    this.#report(outcomes.filter((outcome) => !isUnavailable(outcome)));
    this.#nextLeader ??= this.#context.leaderHold.nextLeader().then(() => (this.#nextLeader = undefined));
    void this.#nextLeader.then(() => this.#report(outcomes.filter(isUnavailable)));
  }

  #report(outcomes: readonly journal.AppendOutcome[]): void {
    if (this.#traced.size > 0) for (const outcome of outcomes) this.#trace(outcome);
    if (this.#closed) return;
    for (const outcome of outcomes) this.#outcomes.push(outcome);
    this.#inFlight -= outcomes.length;
    if (this.#flushing) return;
    this.#flushing = true;
    // Wait for the other promises of this turn, so that their outcomes share the message.
    process.nextTick(() => {
      this.#flush();
    });
  }

  #trace({ correlationId, outcome }: journal.AppendOutcome): void {
    const item = this.#traced.get(correlationId);
    if (item === undefined) return;
    this.#traced.delete(correlationId);
    const code = outcome?.$case === 'failure' ? outcome.value.code : status.OK;
    const requestId = item.requestId === '' ? undefined : item.requestId;
    this.#context.tracing?.called(this.#call, requestId, code, performance.now() - item.startedMs);
  }

  #flush(): void {
    this.#flushing = false;
    if (this.#closed) return;
    const outcomes = this.#outcomes;
    this.#outcomes = [];
    if (outcomes.length > 0 && !this.#stream.write(appendStream.responseSerialize({ outcomes })))
      this.#unread = true;
    this.#regulate();
    this.#finishIfDone();
  }

  /**
   * Stops and continues reading. The stream waits while too many items are undecided, while the leader accepts no more,
   * or while the client does not read its outcomes.
   */
  #regulate(): void {
    if (this.#closed) return;
    const limit = this.#paused ? IN_FLIGHT_MAX / 2 : IN_FLIGHT_MAX;
    const mustWait = this.#held || this.#unread || this.#inFlight > limit;
    if (mustWait === this.#paused) return;
    this.#paused = mustWait;
    if (mustWait) this.#stream.pause();
    else this.#stream.resume();
  }

  #finishIfDone(): void {
    if (this.#closed || this.#inFlight > 0 || this.#outcomes.length > 0) return;
    if (this.#draining) {
      this.#fail(new RpcError(status.UNAVAILABLE, 'this member is stopping: continue on another one'));
      return;
    }
    if (!this.#ended) return;
    this.#close(status.OK);
    this.#stream.end(OK);
  }

  #fail(error: unknown): void {
    const failure = this.#context.rpc.failure(error, appendStream.path);
    this.#close(failure.code);
    this.#stream.end(failure);
  }

  #close(code: status): void {
    if (this.#closed) return;
    this.#closed = true;
    this.forwarded.close();
    for (const listener of this.#whenClosed.splice(0)) listener();
    this.#context.observer(appendStream.path, code, performance.now() - this.#startedMs);
  }
}

const isUnavailable = ({ outcome }: journal.AppendOutcome): boolean =>
  outcome?.$case === 'failure' && outcome.value.code === Number(status.UNAVAILABLE);

function requestIdOf(item: journal.AppendItem): string | undefined {
  if (item.requestId.length > REQUEST_ID_LENGTH_MAX) {
    throw invalid(`request_id: use at most ${String(REQUEST_ID_LENGTH_MAX)} characters`);
  }
  return item.requestId === '' ? undefined : item.requestId;
}
