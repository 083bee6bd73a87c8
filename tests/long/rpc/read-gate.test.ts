import { Metadata, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { JournalClient, type JournalClientOptions } from '@pact-journal/journal-client';
import { journal } from '@pact-journal/journal-proto';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const target = { vcluster: 'ml' };
const KEY = 'vm.swappiness';
const clients: JournalClient[] = [];
let cluster: SecuredCluster;
let leader: number;
let follower: number;
let other: number;

function connect(ids: readonly number[], options: Partial<JournalClientOptions> = {}): JournalClient {
  const client = new JournalClient({ endpoints: ids.map((id) => cluster.localSocket(id)), ...options });
  clients.push(client);
  return client;
}

const write = (client: JournalClient, value: string) => client.commit(target, { kernel: { [KEY]: value } });
const read = async (client: JournalClient, options = {}) =>
  (await client.config(target, options)).kernel[KEY];
const cli = (id: number, ...args: readonly string[]) =>
  runHere(['--endpoint', cluster.localSocket(id), ...args]);

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3 });
  leader = (await connect([1]).status()).leader_id;
  follower = (leader % 3) + 1;
  other = (follower % 3) + 1;
});

afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

test('a client reads its own appends and forwarded writes through a follower', async () => {
  const client = connect([follower]);
  for (let round = 0; round < 5; round += 1) {
    await write(client, String(round));
    expect(await read(client)).toBe(String(round));
    await client.assignNode(`n${String(round)}`, 'ml');
    expect(await client.node(`n${String(round)}`)).toMatchObject({ vcluster_id: 'ml' });
  }
});

test('linearizable reads and the command line contain the commits of other clients', async () => {
  const [writer, reader] = [connect([leader]), connect([follower], { consistency: 'linearizable' })];
  for (let round = 0; round < 5; round += 1) {
    await write(writer, String(round));
    expect(await read(reader)).toBe(String(round));
  }
  await write(writer, '60');
  const printed = await cli(follower, 'get', 'kernel', KEY, '--vcluster', 'ml');
  expect(printed).toMatchObject({ code: 0, stdout: '60\n' });
  expect(printed.stderr).toMatch(/^from vcluster ml, entry \d+\n$/u);
});

test('a member with a majority answers a client that has seen more, as after a restore', async () => {
  const raw = new journal.JournalQueryServiceClient(cluster.node(follower).grpc, cluster.channel());
  const token = await cluster.as('pact-platform-admin');
  const codeFor = (seen: string): Promise<status> => {
    const metadata = new Metadata();
    metadata.merge(token);
    metadata.set(reads.MODE_KEY, 'local');
    metadata.set(reads.SEEN_KEY, seen);
    return new Promise((resolve) => {
      raw.getJournalEntry({ sequence: 0 }, metadata, (error) => resolve(error?.code ?? status.OK));
    });
  };
  expect(await codeFor('1000000,1000000')).toBe(status.OK);
  expect(await codeFor('newest')).toBe(status.INVALID_ARGUMENT);
  raw.close();
});

test('a member without a majority refuses clients that have seen more, and warns the others', async () => {
  expect(await read(connect([other]), { consistency: 'linearizable' })).toBe('60');
  await cluster.node(other).server.stop();
  const [writer, reader, watcher] = [connect([leader, other]), connect([leader, other]), watching()];
  const { sequence } = await write(writer, '10');
  expect(await read(reader)).toBe('10');
  for await (const change of watcher.watch(target, { from: sequence }))
    if (change.sequence === sequence) break;
  await Promise.all([leader, follower].map((id) => cluster.node(id).server.stop()));
  await cluster.startAlone(other);

  const onUnconfirmed = vi.fn();
  const fresh = connect([other], { onUnconfirmed });
  expect(await read(fresh)).toBe('60');
  expect(onUnconfirmed).toHaveBeenCalledExactlyOnceWith({
    endpoint: cluster.localSocket(other),
    doing: 'reading a configuration',
  });
  const short = { deadlineMs: 4_000 };
  // A client retries until its deadline, which can pass before a busy member has answered. A result ends the wait.
  const refusal = (...args: Parameters<typeof read>) =>
    expect(
      vi.waitUntil(
        () =>
          read(...args).then(
            (value) => ({ value }),
            (error: { code: string }) => error.code === 'noLeader' && error,
          ),
        60_000,
      ),
    ).resolves;
  const behind = {
    code: 'noLeader',
    message: expect.stringContaining('behind what the client has seen') as string,
  };
  const [got, shown, identity] = await Promise.all([
    cli(other, 'get', 'kernel', KEY, '--vcluster', 'ml'),
    cli(other, 'status'),
    cli(other, '--linearizable', 'whoami'),
    ...[writer, reader, watcher].map((client) => refusal(client, short).toMatchObject(behind)),
    refusal(fresh, { ...short, consistency: 'linearizable' }).toMatchObject({
      code: 'noLeader',
    }),
  ]);
  expect(got).toMatchObject({ code: 0, stdout: '60\n' });
  expect(got.stderr).toMatch(
    /^warning: no majority confirms the answer of .*\nfrom vcluster ml, entry \d+\n$/u,
  );
  expect(identity.code).toBe(0);
  expect(shown.stderr).toMatch(/^pact-journal: there is no leader.*\n$/u);
  expect(await read(writer, { consistency: 'local' })).toBe('60');
});

/** The local socket serves no subscriptions. */
function watching(): JournalClient {
  return connect([], {
    endpoints: [leader, other].map((id) => cluster.node(id).grpc),
    credentials: cluster.channel(),
    token: () => cluster.provider.token({ pact_role: ['pact-platform-admin'] }),
  });
}
