/** Tests how long calls and streams wait while the leader changes. */
import { EventEmitter } from 'node:events';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal } from '@pact-journal/journal-proto';
import { IncomingCall, type DuplexStream } from '@pact-journal/rpc-server';
import { describe, expect, test } from 'vitest';
import { withClock } from '../../../../tests/support/clock.ts';
import { AppendService } from '../../src/entries/append-service.ts';
import { LeaderHold } from '../../src/rpc/leader-hold.ts';
import { aMember } from '../member.ts';

function holdLedBy(leaderId: number) {
  const node = Object.assign(new EventEmitter(), { status: () => ({ leaderId }) });
  const leaderHold = new LeaderHold({ node, leads: () => false, isStopping: () => false });
  return { leaderHold, elect: (id: number) => node.emit('leaderChange', { leaderId: id }) };
}

describe('an unavailable write', () => {
  test(
    'is worth repeating as soon as the next leader is known',
    withClock(async (clock) => {
      const { leaderHold, elect } = holdLedBy(1);
      elect(0);
      let isWoken = false;
      const next = leaderHold.nextLeader().then(() => (isWoken = true));
      await clock.advance(100);
      expect(isWoken).toBe(false);
      elect(2);
      await next;
      // A write that fails just after the election does not wait for another one.
      await leaderHold.nextLeader();
      expect(clock.elapsedMs).toBe(100);
    }),
  );

  test(
    'waits a short time for a leader that does not come, and not at all during a long outage',
    withClock(async (clock) => {
      const { leaderHold, elect } = holdLedBy(1);
      await clock.settlesAfter(leaderHold.nextLeader(), 250);
      elect(0);
      await clock.settlesAfter(leaderHold.nextLeader(), 250);
      await clock.advance(2_000);
      await leaderHold.nextLeader();
    }),
  );
});

describe('an append stream on a member that stops', () => {
  async function openStream() {
    const { leaderHold, elect } = holdLedBy(1);
    const service = new AppendService({ ...(await aMember()), leaderHold });
    const ends: unknown[] = [];
    const ignore = (): undefined => undefined;
    const stream: DuplexStream = {
      end: (end) => ends.push(end),
      write: () => true,
      pause: ignore,
      resume: ignore,
    };
    const caller: Caller = { kind: 'unauthenticated', expiresAtMs: Infinity };
    const origin = {
      address: undefined,
      share: caller,
      startedMs: 0,
      statusCode: undefined,
      onceClosed: ignore,
    };
    const { path } = journal.JournalAppendServiceDefinition.appendStream;
    const session = service.appendStream.open(new IncomingCall(origin, { ':path': path }, caller), stream);
    const message = Buffer.from(journal.AppendStreamRequest.encode({ items: [] }).finish());
    return { service, session, elect, ends, send: () => session.onMessage(message) };
  }

  test(
    'serves a busy client for up to a second after a handover',
    withClock(async (clock) => {
      const { service, elect, ends, send } = await openStream();
      const sending = setInterval(send, 10);
      await clock.advance(10);
      elect(2);
      await clock.settlesAfter(service.drain(), 1_000);
      clearInterval(sending);
      expect(ends).toMatchObject([{ message: 'this member is stopping: continue on another one' }]);
    }),
  );

  test.for([
    ['its client is idle', { isBusy: false, hasHandedOver: true }],
    ['there was no handover', { isBusy: true, hasHandedOver: false }],
  ] as const)('ends at once if %s', ([, { isBusy, hasHandedOver }]) =>
    withClock(async () => {
      const { service, elect, ends, send } = await openStream();
      if (isBusy) send();
      if (hasHandedOver) elect(2);
      await service.drain();
      expect(ends).toHaveLength(1);
    })(),
  );
});
