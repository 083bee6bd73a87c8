import type { NewConfigEntry } from '@pact-journal/journal-state';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { LOCAL_POOL, withClock } from '../../../tests/support/clock.ts';
import { isJournalClientError, JournalClient } from '../src/index.ts';
import type { JournalClientOptions } from '../src/index.ts';
import { silentServer, SLOW_MS, stopServers, TestJournal, TestServer } from './support/server.ts';

const entry: NewConfigEntry = {
  entry_type: 'Commit',
  scope: { VCluster: 'ml-training' },
  author: { principal: 'ada', principal_type: 'Human', role: 'pact-platform-admin' },
  parent: null,
  state_delta: null,
  policy_ref: null,
  ttl_seconds: null,
  emergency_reason: null,
  message: 'baseline',
};

/** The longest pause before the client sends an append again. */
const RETRY_MS = 250;
/** The longest time that the client stays with a server that has no leader. */
const NO_LEADER_MS = 3_000;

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

describe('appending', () => {
  it('returns the position of the entry', async () => {
    const server = await TestServer.start();
    const client = clientOf([server]);
    expect(await client.append(entry)).toEqual({ sequence: 0, index: 10, term: 1 });
    expect(server.journal.entries[0]).toMatchObject({ ...entry, sequence: 0 });
  });

  it('combines the appends of many callers into few messages', async () => {
    const server = await TestServer.start();
    const client = clientOf([server]);
    const receipts = await Promise.all(Array.from({ length: 2_500 }, () => client.append(entry)));
    expect(receipts.map(({ sequence }) => sequence).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 2_500 }, (_, at) => at),
    );
    expect(server.streams).toBe(1);
    expect(server.messages).toBe(3);
  });

  it('returns to each caller its own result', async () => {
    const server = await TestServer.start();
    server.behaviours = ['answer', 'refuse', 'answer'];
    const client = clientOf([server]);
    await client.append(entry);
    const refused = await failureOf(client.append(entry));
    expect(refused).toMatchObject({
      code: 'refused',
      grpcCode: 9,
      validationCode: 'parentUnknown',
      retryable: false,
    });
    expect(refused.message).toBe('appending a Commit entry: entry.parent: 7 does not exist');
    expect((await client.append(entry)).sequence).toBe(1);
  });

  it('is repeated with the same request ID if the answer is lost', async () => {
    const server = await TestServer.start();
    server.behaviours = ['dropAnswer', 'answer'];
    const client = clientOf([server]);
    const receipts = await Promise.all([client.append(entry), client.append(entry), client.append(entry)]);
    expect(receipts.map(({ sequence }) => sequence)).toEqual([0, 1, 2]);
    expect(server.journal.entries).toHaveLength(3);
    expect(server.itemsSeen).toBe(6);
    expect(server.streams).toBe(2);
  });

  it('happens once per request ID, also from several clients', async () => {
    const server = await TestServer.start();
    const first = await clientOf([server]).append(entry, { requestId: 'boot-7' });
    const second = await clientOf([server]).append(entry, { requestId: 'boot-7' });
    expect(second).toEqual(first);
    expect(server.journal.entries).toHaveLength(1);
  });

  it('waits for the end of an election', async () => {
    const server = await TestServer.start();
    server.behaviours = ['noLeader', 'noLeader', 'noLeader', 'answer'];
    expect((await clientOf([server]).append(entry)).sequence).toBe(0);
    expect(server.messages).toBe(4);
  });

  it('continues with another server after a failure, and with the same one after its restart', async () => {
    const shared = new TestJournal();
    const peers: TestServer[] = [];
    const [one, two] = [await TestServer.start(1, shared, peers), await TestServer.start(2, shared, peers)];
    const client = clientOf([one, two]);
    await client.append(entry);
    one.stop();
    shared.leaderId = 2;
    shared.term = 2;
    expect((await client.append(entry)).sequence).toBe(1);
    two.stop();
    const waiting = client.append(entry);
    await two.listen();
    expect((await waiting).sequence).toBe(2);
  });
});

describe('a server that does not answer on its stream', () => {
  it(
    'is replaced by another one, and no entry is appended twice',
    withClock(async (clock) => {
      const shared = new TestJournal();
      const [hanging, member] = [await TestServer.start(1, shared), await TestServer.start(2, shared)];
      hanging.behaviours = ['ignore'];
      const client = clientOf([hanging, member], { attemptTimeoutMs: 10_000 });
      const appends = Promise.all([client.append(entry), client.append(entry)]);
      await clock.waitFor(() => expect(hanging.itemsSeen).toBe(2));
      await clock.advance(9_999);
      expect(member.itemsSeen).toBe(0);
      const receipts = await clock.run(appends);
      expect(clock.elapsedMs).toBeLessThan(11_000);
      expect(receipts.map(({ sequence }) => sequence)).toEqual([0, 1]);
      expect(hanging.itemsSeen).toBe(2);
      expect(new Set(shared.requestIds).size).toBe(2);
    }),
  );

  it(
    'is replaced if it answers later appends first',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = ['ignore', 'answer'];
      const client = clientOf([server], { attemptTimeoutMs: 10_000 });
      const first = client.append(entry);
      await clock.waitFor(() => expect(server.messages).toBe(1));
      await clock.advance(9_000);
      await client.append(entry);
      expect(server.streams).toBe(1);
      await clock.settlesAfter(first, 1_000, RETRY_MS);
      expect(server.streams).toBe(2);
    }),
  );

  it(
    'is kept if it answers in order',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = ['slow'];
      // Together, the answers take longer than this timeout.
      const client = clientOf([server], { attemptTimeoutMs: 2_000 });
      const appends: Promise<unknown>[] = [];
      for (let turn = 0; turn < 120; turn += 1) {
        appends.push(client.append(entry));
        await clock.waitFor(() => expect(server.messages).toBe(turn + 1));
      }
      for (const append of appends) await clock.settlesAfter(append, SLOW_MS);
      expect(server.streams).toBe(1);
      expect(server.itemsSeen).toBe(120);
    }),
  );
});

describe('the leader', () => {
  it(
    'is found through any server and receives appends directly',
    withClock(async () => {
      const shared = new TestJournal();
      const peers: TestServer[] = [];
      const servers = [
        await TestServer.start(1, shared, peers),
        await TestServer.start(2, shared, peers),
        await TestServer.start(3, shared, peers),
      ];
      shared.leaderId = 3;
      const client = clientOf(servers.slice(0, 1));
      await client.append(entry);
      expect(servers.map(({ streams }) => streams)).toEqual([0, 0, 1]);
    }),
  );

  it(
    'is looked for on other servers if one reports no leader for a long time',
    withClock(async (clock) => {
      // Each server only knows itself, like a removed member.
      const shared = new TestJournal();
      const removed = await TestServer.start(1, shared);
      const member = await TestServer.start(1, shared);
      removed.behaviours = ['noLeader'];
      const client = clientOf([removed, member], { attemptTimeoutMs: 1_000 });
      const appends = Promise.all([client.append(entry), client.append(entry)]);
      await clock.waitFor(() => expect(removed.messages).toBe(1));
      const receipts = await clock.run(appends);
      expect(clock.elapsedMs).toBeGreaterThanOrEqual(1_000);
      expect(clock.elapsedMs).toBeLessThan(NO_LEADER_MS);
      expect(receipts.map(({ sequence }) => sequence)).toEqual([0, 1]);
      expect(removed.streams).toBe(1);
      expect(removed.messages).toBeGreaterThan(1);
      const asked = removed.messages;
      await client.append(entry);
      expect(removed.messages).toBe(asked);
    }),
  );

  it(
    'is awaited if there is no other server',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = [...Array.from({ length: 30 }, () => 'noLeader' as const), 'answer'];
      const client = clientOf([server]);
      expect((await clock.run(client.append(entry))).sequence).toBe(0);
      expect(clock.elapsedMs).toBeGreaterThan(NO_LEADER_MS);
      expect(server.streams).toBe(1);
    }),
  );

  it('is looked for again if a receipt has a later term', async () => {
    const shared = new TestJournal();
    const peers: TestServer[] = [];
    const [one, two] = [await TestServer.start(1, shared, peers), await TestServer.start(2, shared, peers)];
    const client = clientOf([one, two]);
    await client.append(entry);
    shared.leaderId = 2;
    shared.term = 2;
    // The client moves in the background, so only an append shows that the client has moved.
    await vi.waitFor(async () => {
      await client.append(entry);
      expect(two.itemsSeen).toBeGreaterThan(0);
    }, 60_000);
    const before = one.itemsSeen;
    await client.append(entry);
    expect([one.itemsSeen, two.streams]).toEqual([before, 1]);
  });

  it('gets no appends until it responds, so they continue through the old one', async () => {
    const shared = new TestJournal();
    const silent = { id: 2, address: await silentServer() };
    const one = await TestServer.start(1, shared, [silent as TestServer]);
    const client = clientOf([one], { attemptTimeoutMs: 600_000 });
    await client.append(entry);
    shared.leaderId = 2;
    shared.term = 2;
    await client.append(entry);
    await expect.poll(() => one.statusCalls, { timeout: 60_000 }).toBeGreaterThan(1);
    for (let count = 0; count < 20; count += 1) await client.append(entry);
    expect([one.streams, one.itemsSeen]).toEqual([1, 22]);
  });

  it(
    'is replaced before the timeout of an attempt if it is silent when a stream opens',
    withClock(async (clock) => {
      const shared = new TestJournal();
      const peers: TestServer[] = [];
      const [one, two] = [await TestServer.start(1, shared, peers), await TestServer.start(2, shared, peers)];
      one.behaviours = ['ignore'];
      const append = clientOf([one, two]).append(entry);
      await clock.waitFor(() => expect(one.itemsSeen).toBe(1));
      shared.leaderId = 2;
      expect((await clock.run(append)).sequence).toBe(0);
      expect(clock.elapsedMs).toBeLessThan(10_000);
      expect([one.itemsSeen, two.itemsSeen]).toEqual([1, 1]);
    }),
  );

  it(
    'is replaced before the timeout of an attempt when it goes silent, if the others have elected another one',
    withClock(async (clock) => {
      const shared = new TestJournal();
      const peers: TestServer[] = [];
      const [one, two] = [await TestServer.start(1, shared, peers), await TestServer.start(2, shared, peers)];
      const client = clientOf([one, two]);
      await client.append(entry);
      one.behaviours = ['ignore'];
      const appends = Promise.all([client.append(entry), client.append(entry)]);
      await clock.waitFor(() => expect(one.itemsSeen).toBe(3));
      await clock.advance(500);
      // A leader that is only slow keeps the appends.
      await clock.waitFor(() => expect(two.statusCalls).toBe(1));
      expect(two.streams).toBe(0);
      shared.leaderId = 2;
      const receipts = await clock.run(appends);
      expect(clock.elapsedMs).toBeLessThan(10_000);
      expect(receipts.map(({ sequence }) => sequence)).toEqual([1, 2]);
      expect(two.itemsSeen).toBeGreaterThanOrEqual(2);
    }),
  );
});

describe('a failed append', () => {
  it('names the address at once if no server listens and the timeout is 0', async () => {
    const server = await TestServer.start();
    const { address } = server;
    server.stop();
    const client = clientOf([server], { unreachableTimeoutMs: 0 });
    const error = await failureOf(client.append(entry));
    expect(error).toMatchObject({ code: 'unreachable', retryable: true });
    expect(error.message).toBe(
      `appending a Commit entry: no server listens on ${address} (connection refused): start the journal, or pass another endpoint`,
    );
  });

  it(
    'has the code noLeader if there is no leader until the deadline',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = ['noLeader'];
      const failure = failureOf(clientOf([server], { deadlineMs: 2_000 }).append(entry));
      await clock.waitFor(() => expect(server.messages).toBe(1));
      const error = await clock.settlesAfter(failure, 2_000);
      expect(error).toMatchObject({ code: 'noLeader', retryable: true });
      expect(server.journal.entries).toHaveLength(0);
    }),
  );

  it(
    'has the code outcomeUnknown if there is no answer until the deadline',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = ['ignore'];
      const failure = failureOf(clientOf([server], { deadlineMs: 2_000 }).append(entry));
      await clock.waitFor(() => expect(server.messages).toBe(1));
      const error = await clock.settlesAfter(failure, 2_000);
      expect(error).toMatchObject({ code: 'outcomeUnknown', retryable: false });
    }),
  );

  it(
    'has the code outcomeUnknown only if it was sent',
    withClock(async (clock) => {
      const server = await TestServer.start();
      server.behaviours = ['answer', 'ignore'];
      const client = clientOf([server], { deadlineMs: 3_000 });
      await client.append(entry);
      const sent = failureOf(client.append(entry));
      await clock.waitFor(() => expect(server.messages).toBe(2));
      server.stop();
      const unsent = failureOf(client.append(entry));
      expect((await clock.run(sent)).code).toBe('outcomeUnknown');
      expect((await unsent).code).toBe('unreachable');
    }),
  );

  it('has the code overloaded above the limits', async () => {
    const server = await TestServer.start();
    server.behaviours = ['ignore'];
    const client = clientOf([server], { maxPendingAppends: 2 });
    const accepted = [failureOf(client.append(entry)), failureOf(client.append(entry))];
    expect(await failureOf(client.append(entry))).toMatchObject({ code: 'overloaded' });
    client.close();
    await Promise.all(accepted);
    const small = clientOf([server], { maxPendingBytes: 10 });
    expect(await failureOf(small.append(entry))).toMatchObject({ code: 'overloaded' });
  });

  it('ends at once if it is aborted or the client is closed', async () => {
    const server = await TestServer.start();
    server.behaviours = ['ignore'];
    const client = clientOf([server]);
    const abort = new AbortController();
    const aborted = failureOf(client.append(entry, { signal: abort.signal }));
    abort.abort();
    expect((await aborted).code).toBe('aborted');
    expect((await failureOf(client.append(entry, { signal: abort.signal }))).code).toBe('aborted');
    const pending = failureOf(client.append(entry));
    await vi.waitFor(() => expect(server.messages).toBe(1), 60_000);
    client.close();
    expect((await pending).code).toBe('outcomeUnknown');
    expect((await failureOf(client.append(entry))).code).toBe('closed');
  });

  it('names the invalid field of an entry', async () => {
    const server = await TestServer.start();
    const none = { mounts: [], files: [], network: [], services: [], kernel: [], packages: [] };
    const gpu = [{ action: 'Add', key: 'first', value: null, previous: null }] as const;
    const error = await failureOf(clientOf([server]).append({ ...entry, state_delta: { ...none, gpu } }));
    expect(error).toMatchObject({ code: 'malformed' });
    expect(error.message).toContain('state_delta.gpu[0].key');
  });
});

describe('the token', () => {
  it('is requested for every stream and call', async () => {
    const server = await TestServer.start();
    let count = 0;
    const client = clientOf([server], { token: () => `token-${(count += 1)}` });
    await client.append(entry);
    await client.entry(0 as never);
    expect(server.tokens.every((token) => /^Bearer token-\d+$/u.test(token))).toBe(true);
    expect(new Set(server.tokens).size).toBe(server.tokens.length);
    expect(server.tokens.length).toBeGreaterThanOrEqual(2);
  });

  it('fails the call if it is not available', async () => {
    const server = await TestServer.start();
    const client = clientOf([server], { token: () => Promise.reject(new Error('the login has expired')) });
    await expect(client.append(entry)).rejects.toThrow('the login has expired');
    await expect(client.entry(0 as never)).rejects.toThrow('the login has expired');
  });
});
