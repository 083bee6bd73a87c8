import { RaftError, toLogIndex } from '@pact-journal/raft-core';
import type { Entry, LogStore, NodeId, SnapshotContent } from '@pact-journal/raft-core';
import { orAfter } from '@pact-journal/utilities/internal/timing';
import { LEVEL_NEWEST, SETS } from '../coordination/state/commands.ts';
import { answerCall } from '../member-calls.ts';
import { describeOldRelease } from '../oldest-release.ts';
import type { ClientHooks, StartedMember } from '../start-member.ts';
import { CLIENT_ID, decodeMessage, encodeMessage, FEED } from './feed-protocol.ts';
import type { FeedAnswer, FeedRequest, FeedPosition } from './feed-protocol.ts';
import { PIECE, PieceTransfers } from './pieces.ts';
import { Polls } from './polls.ts';

/** The state at one position, which a client fetches in pages. */
interface Transfer {
  readonly position: FeedPosition;
  readonly records: Iterator<readonly [key: string, record: Uint8Array]>;
  readonly idle: NodeJS.Timeout;
}

const PAGE_BYTES = 1024 * 1024;
const POLL_MAX_MS = 5_000;
const TRANSFER_IDLE_MS = 10_000;
const encoder = new TextEncoder();
const SHARED = encoder.encode(`\n${SETS}`);

/**
 * Serves clients that are not members. A client fetches the state once, and then polls for the entries after it. The member
 * passes its proposals on to the leader.
 */
export class Feed<Result> implements ClientHooks {
  admit?: (entry: Uint8Array) => Uint8Array;
  #started: StartedMember<Result> | undefined;
  readonly polls = new Polls();
  readonly #transfers = new Map<string, Transfer>();
  readonly #pieces = new PieceTransfers();

  start(started: StartedMember<Result>): void {
    this.#started = started;
    started.member.node.on('leaderChange', () => this.polls.wakeAll());
    started.member.node.on('membershipChange', () => this.polls.wakeAll());
  }

  answer(from: NodeId, request: Uint8Array): Promise<Uint8Array> | undefined {
    if (from !== CLIENT_ID) return undefined;
    const started = this.#started;
    if (started === undefined) throw new RaftError('notCommitted', 'the member has not started yet');
    return request[0] === PIECE
      ? this.#pieces.answer(request, (whole) => this.#answer(started, whole))
      : this.#answer(started, request);
  }

  concernsOnlySender(this: void, entry: Uint8Array): boolean {
    const start = entry.indexOf(10);
    return SHARED.every((byte, at) => entry[start + at] === byte);
  }

  async #answer(started: StartedMember<Result>, request: Uint8Array): Promise<Uint8Array> {
    if (request[0] !== FEED)
      return await answerCall(started.member.node, CLIENT_ID, request, started.deliver);
    const { head, frames } = decodeMessage<FeedRequest>(request);
    if (head.type !== 'read' && (head.level ?? 0) < LEVEL_NEWEST)
      throw new Error(`${describeOldRelease('this client')}: upgrade the client`);
    return this.#pieces.begin(await this.#serve(started, head, frames));
  }

  applied(client: string): void {
    this.polls.wake(client);
  }

  async #serve(
    started: StartedMember<Result>,
    request: FeedRequest,
    batch: readonly Uint8Array[],
  ): Promise<Uint8Array> {
    const { node } = started.member;
    const { client } = request;
    const { appliedIndex, fatal, leaderId, lifecycle } = node.status();
    // A connection can outlive the node, which still names its last leader. The client would wait here forever.
    if (lifecycle === 'stopped' || fatal !== undefined)
      throw new RaftError('notLeader', 'the member has stopped');
    if (leaderId === 0) throw new RaftError('notLeader', started.explain());
    if (request.type === 'entries') return await this.#entries(started, request, batch, appliedIndex);
    if (request.type === 'more') return this.#page(client);
    const index = await node.linearizableRead();
    if (request.type === 'state') {
      this.#beginTransfer(started, client);
      return this.#page(client);
    }
    this.applied(client);
    return encodeMessage<FeedAnswer>({ type: 'confirmed', index });
  }

  async #entries(
    started: StartedMember<Result>,
    { client, after, waitMs }: Extract<FeedRequest, { type: 'entries' }>,
    batch: readonly Uint8Array[],
    before: number,
  ): Promise<Uint8Array> {
    const { member, log } = started;
    const ms = Math.min(waitMs, POLL_MAX_MS);
    let isDelivered = false;
    // The client has seen more at another member. If that is still so after a read, the group has lost data.
    if (before < after.index) await member.node.linearizableRead();
    else if (batch.length === 0) await this.polls.wait(client, ms, before > after.index);
    else {
      const delivered = started.deliver(batch).then(() => true);
      isDelivered = await orAfter(delivered, ms, () => false).catch(() => false);
    }
    const { appliedIndex, groupId, leaderId, members } = member.node.status();
    const last = toLogIndex(after.index);
    const follows =
      groupId === after.groupId &&
      last >= log.firstIndex() - 1 &&
      last <= appliedIndex &&
      log.term(last) === after.term;
    const entries = follows ? entriesAfter(log, last, appliedIndex) : undefined;
    if (entries === undefined) return encodeMessage<FeedAnswer>({ type: 'gap' });
    const { index, term } = entries.at(-1) ?? after;
    const commands = entries.filter(({ type, data }) => type === 'normal' && data.length > 0);
    const indexes = commands.map((entry) => entry.index);
    return encodeMessage<FeedAnswer>(
      {
        type: 'entries',
        position: { groupId, index, term },
        leaderId,
        indexes,
        members: members.map(({ id, address }) => ({ id, address })),
        takesProposals: leaderId === member.node.id,
        isDelivered,
      },
      commands.map(({ data }) => data),
    );
  }

  #beginTransfer({ member, log, filter }: StartedMember<Result>, client: string): void {
    const { appliedIndex: index, groupId } = member.node.status();
    // The log is reset before a snapshot replaces the state, so `term` throws in that time.
    const position = { groupId, index, term: log.term(index) };
    this.#endTransfer(client);
    const idle = setTimeout(() => this.#endTransfer(client), TRANSFER_IDLE_MS).unref();
    this.#transfers.set(client, {
      position,
      records: recordsOf(filter.snapshot() as SnapshotContent),
      idle,
    });
  }

  #page(client: string): Uint8Array {
    const transfer = this.#transfers.get(client);
    if (transfer === undefined) return encodeMessage<FeedAnswer>({ type: 'gap' });
    transfer.idle.refresh();
    const frames: Uint8Array[] = [];
    let isLast = false;
    for (let bytes = 0; bytes < PAGE_BYTES && !isLast;) {
      const next = transfer.records.next();
      isLast = next.done === true;
      if (next.done === true) continue;
      const [key, record] = next.value;
      frames.push(encoder.encode(key), record);
      bytes += record.length;
    }
    if (isLast) this.#endTransfer(client);
    return encodeMessage<FeedAnswer>({ type: 'records', position: transfer.position, isLast }, frames);
  }

  #endTransfer(client: string): void {
    const transfer = this.#transfers.get(client);
    this.#transfers.delete(client);
    clearTimeout(transfer?.idle);
    transfer?.records.return?.();
  }
}

/** Returns undefined if the entries are damaged. The state replaces them. */
function entriesAfter(log: LogStore, after: number, upTo: number): readonly Entry[] | undefined {
  try {
    return after === upTo ? [] : log.entries(toLogIndex(after + 1), toLogIndex(upTo + 1), PAGE_BYTES);
  } catch (error) {
    if (log.isDamaged === true) return undefined;
    throw error;
  }
}

function* recordsOf(content: SnapshotContent): Generator<readonly [string, Uint8Array]> {
  try {
    for (const section of content.sections)
      for (const record of section.records()) yield [section.key, record];
  } finally {
    content.release();
  }
}
