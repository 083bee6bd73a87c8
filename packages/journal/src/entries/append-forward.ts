/** Forwards the append stream of a client to the leader. */
import { status, type Client, type ClientDuplexStream, type ServiceError } from '@grpc/grpc-js';
import { firstConnected, journal, OUTCOME_KEY } from '@pact-journal/journal-proto';
import { NotLeaderError, type Member } from '@pact-journal/raft-core';
import type { LeaderClient, ReceivedCall } from '../rpc/leader-client.ts';
import { statusOf } from '../rpc/grpc-status.ts';
import { failureOutcome } from './append-outcome.ts';

const { appendStream } = journal.JournalAppendServiceDefinition;

/** A stream that was opened for a handover ends if it is still unused after this time, in milliseconds. */
const SPARE_MS = 2_000;

interface Onward {
  readonly leaderId: number;
  readonly client: Client;
  readonly stream: ClientDuplexStream<journal.AppendStreamRequest, journal.AppendStreamResponse>;
  /** Number of unanswered items per correlation id. A client can use the same id several times. */
  readonly pending: Map<number, number>;
}

export class ForwardedAppends {
  readonly #leaderClient: LeaderClient;
  readonly #call: ReceivedCall;
  readonly #decided: (outcomes: readonly journal.AppendOutcome[]) => void;
  readonly #hold: (held: boolean) => void;
  readonly #streams = new Set<Onward>();
  #current: Onward | undefined;
  /** Unused streams to members that can become the leader, by their ids. */
  readonly #spares = new Map<number, Onward>();

  constructor(
    leaderClient: LeaderClient,
    call: ReceivedCall,
    decided: (outcomes: readonly journal.AppendOutcome[]) => void,
    /** `hold` is called with true while the leader accepts no more items, so that the client must wait. */
    hold: (held: boolean) => void,
  ) {
    this.#leaderClient = leaderClient;
    this.#call = call;
    this.#decided = decided;
    this.#hold = hold;
  }

  /** Sends the items to the leader. Each item gets an outcome, even if the leader does not respond. */
  send(message: journal.AppendStreamRequest, leader: NotLeaderError): void {
    const ids = message.items.map((item) => item.correlationId);
    try {
      const onward = this.#towards(leader);
      for (const id of ids) onward.pending.set(id, (onward.pending.get(id) ?? 0) + 1);
      if (!onward.stream.write(message)) this.#hold(true);
    } catch (error) {
      const known = statusOf(error);
      if (known === undefined) throw error;
      this.#decided(ids.map((id) => failureOutcome(id, known)));
    }
  }

  close(): void {
    for (const { stream } of this.#streams) stream.cancel();
  }

  /** Opens a stream to a member that can become the leader soon, and waits for its connection. Never rejects. */
  async prepare(member: Member): Promise<void> {
    try {
      await firstConnected([this.#spares.get(member.id) ?? this.#openSpare(member)], SPARE_MS);
    } catch {
      // If that member leads, `send` gets the same error, and reports it.
    }
  }

  /** Fails the items that wait for a former leader, which possibly hangs. */
  keepOnly(leaderId: number): void {
    for (const onward of this.#streams) if (onward.leaderId !== leaderId) this.#abandon(onward);
  }

  #abandon(onward: Onward): void {
    this.#ended(onward, status.UNAVAILABLE, 'another member leads now');
    onward.stream.cancel();
  }

  /** A handover can fail, and the streams of a connection are limited, so a spare expires. */
  #openSpare(member: Member): Onward {
    const spare = this.#open(new NotLeaderError(member.id, member, 'appending'));
    this.#spares.set(member.id, spare);
    setTimeout(() => {
      if (this.#spares.get(member.id) === spare) this.#abandon(spare);
    }, SPARE_MS).unref();
    return spare;
  }

  #answered(onward: Onward, outcomes: readonly journal.AppendOutcome[]): void {
    for (const { correlationId: id } of outcomes) {
      const left = (onward.pending.get(id) ?? 0) - 1;
      if (left > 0) onward.pending.set(id, left);
      else onward.pending.delete(id);
    }
    this.#decided(outcomes);
  }

  #towards(leader: NotLeaderError): Onward {
    if (this.#current?.leaderId === leader.leaderId) return this.#current;
    const onward = this.#spares.get(leader.leaderId) ?? this.#open(leader);
    this.#spares.delete(leader.leaderId);
    this.#current?.stream.end();
    this.#current = onward;
    this.#hold(false);
    return onward;
  }

  #open(leader: NotLeaderError): Onward {
    const { client, metadata } = this.#leaderClient.towards(leader, this.#call);
    const stream = client.makeBidiStreamRequest(
      appendStream.path,
      appendStream.requestSerialize,
      appendStream.responseDeserialize,
      metadata,
    );
    const onward: Onward = { leaderId: leader.leaderId, client, stream, pending: new Map() };
    this.#streams.add(onward);
    stream.on('data', ({ outcomes }: journal.AppendStreamResponse) => {
      if (this.#streams.has(onward)) this.#answered(onward, outcomes);
    });
    stream.on('drain', () => {
      this.#hold(false);
    });
    stream.on('error', (error: ServiceError) => {
      this.#ended(onward, error.code === status.CANCELLED ? status.UNAVAILABLE : error.code, error.details);
    });
    stream.on('end', () => {
      this.#ended(onward, status.UNAVAILABLE, 'the leader ended the stream');
    });
    return onward;
  }

  /** Fails the unanswered items. The leader can still have committed them. */
  #ended(onward: Onward, code: status, details: string): void {
    if (!this.#streams.delete(onward)) return;
    if (this.#current === onward) this.#current = undefined;
    if (this.#spares.get(onward.leaderId) === onward) this.#spares.delete(onward.leaderId);
    this.#hold(false);
    const message = `lost the connection to the leader: ${details}`;
    const failure = { code, message, trailers: { [OUTCOME_KEY]: 'unknown' } };
    const outcomes = [...onward.pending].flatMap(([id, count]) =>
      Array.from({ length: count }, () => failureOutcome(id, failure)),
    );
    onward.pending.clear();
    if (outcomes.length > 0) this.#decided(outcomes);
  }
}
