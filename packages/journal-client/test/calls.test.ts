import { status } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { LOCAL_POOL, withClock } from '../../../tests/support/clock.ts';
import { isJournalClientError, JournalClient } from '../src/index.ts';
import type { JournalClientOptions } from '../src/index.ts';
import { silentServer, stopServers, TestJournal, TestServer } from './support/server.ts';

const clients: JournalClient[] = [];

function clientOf(
  servers: readonly TestServer[],
  options: Partial<JournalClientOptions> = {},
): JournalClient {
  const client = new JournalClient({
    endpoints: servers.map(({ address }) => address),
    channelOptions: LOCAL_POOL,
    ...options,
  });
  clients.push(client);
  return client;
}

async function failureOf(promise: Promise<unknown>) {
  const error = await promise.then(
    () => new Error('it did not fail'),
    (reason: unknown) => reason,
  );
  if (!isJournalClientError(error)) throw error;
  return error;
}

afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  stopServers();
});

const author = { principal: 'ada', principal_type: 'Human', role: 'r' } as const;

const aNote = {
  entry_type: 'Commit',
  scope: 'Global',
  author,
  parent: null,
  state_delta: null,
  policy_ref: null,
  ttl_seconds: null,
  emergency_reason: null,
} as const;

function fill(journal: TestJournal, count: number): void {
  for (let at = 0; at < count; at += 1) journal.append(aNote, '');
}

const busy = { code: status.UNAVAILABLE, details: 'there is no leader at the moment; try again' };

describe('unary calls', () => {
  it('read', async () => {
    const server = await TestServer.start();
    fill(server.journal, 2);
    expect((await clientOf([server]).entry(1 as never)).hash).toBe('sha256:1');
  });

  it('try the next server, and then prefer the one that answered', async () => {
    const shared = new TestJournal();
    fill(shared, 1);
    const [down, up] = [await TestServer.start(1, shared), await TestServer.start(2, shared)];
    down.stop();
    const client = clientOf([down, up]);
    for (let read = 0; read < 3; read += 1) await client.entry(0 as never);
    expect(up.unaryCalls).toBe(3);
  });

  it('about the members prefer a server that has a leader', async () => {
    const [group, former] = [new TestJournal(), new TestJournal()];
    former.leaderId = 0;
    const [removed, member] = [await TestServer.start(7, former), await TestServer.start(1, group)];
    const client = clientOf([removed, member]);
    expect(await client.status()).toMatchObject({ node_id: 1, leader_id: 1 });
    member.stop();
    expect(await client.status()).toMatchObject({ node_id: 7, leader_id: 0 });
  });

  it('are repeated while the server is not available, with the same request ID', async () => {
    const server = await TestServer.start();
    server.unaryFailures = [busy, { ...busy, unknown: true }];
    expect(await clientOf([server]).assignNode('node-1', 'ml-training')).toEqual({ index: 5, term: 1 });
    expect(server.requestIds).toHaveLength(3);
    expect(new Set(server.requestIds).size).toBe(1);
  });

  it('fail with the reason if the server rejects them', async () => {
    const server = await TestServer.start();
    const client = clientOf([server]);
    expect(await failureOf(client.entry(7 as never))).toMatchObject({
      code: 'refused',
      grpcCode: status.NOT_FOUND,
      message: 'reading entry 7: no entry 7',
    });
    server.unaryFailures = [
      { code: status.FAILED_PRECONDITION, details: 'no such node', validation: 'malformed' },
    ];
    expect(await failureOf(client.assignNode('x', null))).toMatchObject({
      code: 'refused',
      validationCode: 'malformed',
    });
    expect(server.unaryCalls).toBe(2);
  });

  it('without a request ID are repeated only if nothing was changed', async () => {
    const server = await TestServer.start();
    const learner = { id: 4, raft: 'a:1', grpc: 'a:2', metrics: 'a:3', auto_promote: false };
    server.unaryFailures = [busy];
    expect(await clientOf([server]).addLearner(learner)).toEqual([]);
    server.unaryFailures = [{ ...busy, unknown: true }];
    expect(await failureOf(clientOf([server]).addLearner(learner))).toMatchObject({ code: 'outcomeUnknown' });
    expect(server.unaryCalls).toBe(3);
  });

  it(
    'fail at the deadline with the last reason',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.unaryFailures = Array.from({ length: 100 }, () => busy);
      const failAtDeadline = async () => {
        const failure = failureOf(clientOf([server], { deadlineMs: 2_000 }).entry(0 as never));
        await clock.waitFor(() => expect(server.unaryFailures.length).toBeLessThan(99));
        // No further attempt fits into the last millisecond.
        await clock.advance(1_999);
        return failure;
      };
      const error = await failAtDeadline();
      expect(error).toMatchObject({ code: 'noLeader', retryable: true });
      expect(error.message).toContain('there is no leader at the moment');
      server.unaryFailures = Array.from({ length: 100 }, () => ({
        code: status.RESOURCE_EXHAUSTED,
        details: 'full',
      }));
      expect(await failAtDeadline()).toMatchObject({ code: 'overloaded' });
    }),
  );

  it(
    'fail with the reason of the server, even if the last attempt had no time for an answer',
    withClock(async (clock) => {
      const server = await TestServer.start();
      const late = { code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded after 0.001s' };
      server.unaryFailures = [busy, ...Array.from({ length: 1_000 }, () => late)];
      const failure = failureOf(clientOf([server], { deadlineMs: 3_000 }).entry(0 as never));
      await clock.waitFor(() => expect(server.unaryFailures.length).toBeLessThan(1_000));
      await clock.advance(2_999);
      const error = await failure;
      expect(error.message).toContain('there is no leader at the moment');
    }),
  );

  it('name the addresses without a server', async () => {
    const [one, two] = [await TestServer.start(), await TestServer.start()];
    one.stop();
    two.stop();
    const client = clientOf([one, two], { unreachableTimeoutMs: 0 });
    const error = await failureOf(client.entry(0 as never));
    expect(error.code).toBe('unreachable');
    expect(error.message).toContain(`no server listens on ${one.address} (connection refused)`);
    expect(error.message).toContain(`no server listens on ${two.address} (connection refused)`);
  });

  it('wait for a server that starts later', async () => {
    const server = await TestServer.start();
    fill(server.journal, 1);
    server.stop();
    const reading = clientOf([server]).entry(0 as never);
    await server.listen();
    expect((await reading).sequence).toBe(0);
  });
});

describe('a server that accepts connections and never responds', () => {
  /** With these options, an attempt on a silent server would outlast the test. */
  const patient = { attemptTimeoutMs: 3_600_000, deadlineMs: 3_600_000 };

  it('is passed over without a timeout, and nothing is sent twice', async () => {
    const server = await TestServer.start();
    const endpoints = [await silentServer(), await silentServer(), server.address];
    const [writer, reader, lister] = [0, 1, 2].map(() => clientOf([], { endpoints, ...patient }));
    await writer?.append(aNote);
    await reader?.entry(0 as never);
    for await (const entry of lister?.entries() ?? []) expect(entry.sequence).toBe(0);
    expect(server.itemsSeen).toBe(1);
    expect(server.journal.entries).toHaveLength(1);
  });

  it('does not delay the next attempt on another server', async () => {
    const server = await TestServer.start();
    fill(server.journal, 1);
    server.unaryFailures = [busy];
    const client = clientOf([], { endpoints: [server.address, await silentServer()], ...patient });
    expect((await client.entry(0 as never)).sequence).toBe(0);
  });

  it('has changed nothing', async () => {
    const endpoints = [await silentServer()];
    const client = clientOf([], { endpoints, attemptTimeoutMs: 100, unreachableTimeoutMs: 0 });
    const learner = { id: 4, raft: 'a:1', grpc: 'a:2', metrics: 'a:3', auto_promote: false };
    expect(await failureOf(client.addLearner(learner))).toMatchObject({ code: 'unreachable' });
  });
});

describe('lists', () => {
  it('arrive in pages and in order, and can be left early', async () => {
    const server = await TestServer.start();
    fill(server.journal, 50);
    const client = clientOf([server]);
    const seen: number[] = [];
    for await (const entry of client.entries()) seen.push(entry.sequence);
    expect(seen).toEqual(Array.from({ length: 50 }, (_, at) => at));
    for await (const entry of client.entries()) {
      expect(entry.sequence).toBe(0);
      break;
    }
    expect((await client.entry(3 as never)).sequence).toBe(3);
  });

  it('continue after their last entry if the connection breaks, and keep their limit', async () => {
    const server = await TestServer.start();
    fill(server.journal, 10);
    server.listsBreakAfter = 2;
    const seen: number[] = [];
    for await (const { sequence } of clientOf([server]).entries({ limit: 5 })) {
      seen.push(sequence);
      fill(server.journal, 1);
    }
    expect(seen).toEqual([5, 6, 7, 8, 9]);
  });

  it('can be empty', async () => {
    const server = await TestServer.start();
    const seen = [];
    for await (const entry of clientOf([server]).entries({ limit: 5 })) seen.push(entry);
    expect(seen).toEqual([]);
  });

  it('end when the signal is aborted', async () => {
    const server = await TestServer.start();
    fill(server.journal, 5);
    const abort = new AbortController();
    const reading = async () => {
      for await (const entry of clientOf([server]).entries({}, { signal: abort.signal })) {
        if (entry.sequence === 0) abort.abort(new Error('enough'));
      }
    };
    expect(await failureOf(reading())).toMatchObject({ code: 'aborted' });
  });
});

describe('options', () => {
  it('are checked at once', () => {
    for (const wrong of [{ endpoints: [] }, { endpoints: ['9443'] }, { endpoints: ['a:1'], deadlineMs: 0 }]) {
      expect(() => new JournalClient(wrong)).toThrow(expect.objectContaining({ code: 'invalidOption' }));
    }
  });
});
