/** Which member a client uses while it writes without pause. */
import { EventEmitter, once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RaftError, toNodeId } from '@pact-journal/raft-core';
import { expect, it, onTestFinished } from 'vitest';
import { decodeMessage, encodeMessage, type FeedRequest } from '../src/client/feed-protocol.ts';
import { FeedReader, type FeedReaderHost } from '../src/client/feed-reader.ts';

const WRITES = 200;

/** Returns the calls of a client as `follower entries` and so on. The member that it calls first is the follower. */
async function callsWhileWriting(leaderAnswers: boolean): Promise<string[]> {
  const members = [1, 2].map((id) => ({ id: toNodeId(id), address: `member-${id}:1` }));
  const position = { groupId: 'group', index: 1, term: 1 };
  const calls: string[] = [];
  const events = new EventEmitter();
  const fail = (error: unknown): void => void events.emit('error', error);
  let follower: number | undefined;
  let polls = 0;

  async function call({ id }: { id: number }, data: Uint8Array): Promise<Uint8Array> {
    follower ??= id;
    const { type } = decodeMessage<FeedRequest>(data).head;
    calls.push(`${id === follower ? 'follower' : 'leader'} ${type}`);
    if (id !== follower && !leaderAnswers) return new Promise(() => undefined);
    await nextTurn();
    if (type === 'state') return encodeMessage({ type: 'records', isLast: true, position });
    if (type === 'read') return encodeMessage({ type: 'confirmed', index: 1 });
    if ((polls += 1) > WRITES) events.emit('written');
    else setImmediate(() => void reader.deliver([Uint8Array.of(1)]).catch(fail));
    const leaderId = 3 - follower;
    return encodeMessage({
      type: 'entries',
      position,
      leaderId,
      indexes: [],
      takesProposals: true,
      isDelivered: true,
    });
  }

  const reader = new FeedReader({
    client: 'client',
    members,
    caller: { call, close: () => undefined },
    machine: { restore: () => undefined },
    pollMs: 1_000,
    onLeader: () => undefined,
    onFatal: fail,
    advise: String,
  } as unknown as FeedReaderHost);
  onTestFinished(() => reader.stop(new RaftError('stopped', 'the test has ended')));
  void reader.run();
  await once(events, 'written');
  return calls.filter((each, at) => each !== calls[at - 1]);
}

it('a busy client changes to the leader after that has answered', async () => {
  const calls = await callsWhileWriting(true);
  expect(calls.filter((each) => each.startsWith('leader'))).toEqual(['leader read', 'leader entries']);
  expect(calls.at(-1)).toBe('leader entries');
});

it('a busy client stays at its member if the leader is silent, and asks only once', async () => {
  expect(await callsWhileWriting(false)).toEqual([
    'follower state',
    'follower entries',
    'leader read',
    'follower entries',
  ]);
});
