/** Tests a server with the recorded requests of the first release, and with a decoder like the one of that release. */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { fromJson, journal, journalEntryFromWire } from '@pact-journal/journal-proto';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { NEW_ENTRY, NEW_ENTRY_BYTES } from '../../../packages/journal-proto/test/support/first-release.ts';
import { all } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const { getJournalEntry, listJournalEntries } = journal.JournalQueryServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const NEWEST = journal.ListJournalEntriesRequest.create({
  scope: { scope: { $case: 'vclusterId', value: 'old' } },
  limit: 1,
});

let cluster: TestCluster;

/** The journal links a commit to the previous one. */
const STORED = { ...NEW_ENTRY, parent: expect.any(Number) as unknown };

beforeAll(async () => {
  cluster = await TestCluster.start();
  const client = open();
  await append(client);
  client.close();
});

afterAll(() => cluster.stop());

/** Returns a client with its own connection. */
function open(): Client {
  return new Client(cluster.places[0]?.grpc ?? '', credentials.createInsecure(), { 'test.id': randomUUID() });
}

function connect(): Client {
  const client = open();
  onTestFinished(() => client.close());
  return client;
}

async function append(client: Client): Promise<journal.AppendOutcome['outcome']> {
  const { path, requestSerialize, responseDeserialize } = appendStream;
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  stream.end({
    items: [{ correlationId: 1, requestId: '', command: { $case: 'entry', value: NEW_ENTRY_BYTES } }],
  });
  return (await all<journal.AppendStreamResponse>(stream))[0]?.outcomes[0]?.outcome;
}

/** Reads field 1 as the generated code of the first release does. */
function asMessages(bytes: Buffer): ConfigEntry[] {
  const reader = new BinaryReader(bytes);
  const entries: ConfigEntry[] = [];
  while (reader.pos < reader.len) {
    reader.tag();
    entries.push(journalEntryFromWire(journal.JournalEntry.decode(reader, reader.uint32())));
  }
  return entries;
}

const asJson = (bytes: Buffer): ConfigEntry[] =>
  listJournalEntries.responseDeserialize(bytes).entries.map((entry) => fromJson<ConfigEntry>(entry, 'entry'));

async function read<Request, Response>(
  client: Client,
  { path, requestSerialize }: MethodDefinition<Request, Response>,
  request: Request,
  decode: (bytes: Buffer) => ConfigEntry[],
): Promise<ConfigEntry[]> {
  return (
    await all<ConfigEntry[]>(client.makeServerStreamRequest(path, requestSerialize, decode, request))
  ).flat();
}

const newest = (client: Client, decode: typeof asJson): Promise<ConfigEntry[]> =>
  read(client, listJournalEntries, NEWEST, decode);

/** Repeats a list with the backoff of journal-client. Returns undefined if all attempts fail. */
async function withRetries(client: Client, decode: typeof asJson): Promise<ConfigEntry[] | undefined> {
  for (const pauseMs of [50, 100, 200, 400, 800, 1_000, 0]) {
    const entries = await newest(client, decode).catch(() => pause(pauseMs, undefined));
    if (entries !== undefined) return entries;
  }
  return undefined;
}

test('appends an entry of the first release, whose previous value is no condition', async () => {
  expect(await append(connect())).toMatchObject({ $case: 'appended' });
  expect(await newest(connect(), asJson)).toMatchObject([STORED]);
});

test('returns one entry so that both releases can read it', async () => {
  const bothWays = (bytes: Buffer): ConfigEntry[] => [
    ...asMessages(bytes),
    fromJson<ConfigEntry>(getJournalEntry.responseDeserialize(bytes).entry, 'entry'),
  ];
  const [first, ...others] = await read(connect(), getJournalEntry, { sequence: 0 }, bothWays);
  expect(first).toMatchObject(NEW_ENTRY);
  expect(others).toEqual([first]);
});

test('lists messages on a connection that has appended one', async () => {
  const client = connect();
  await append(client);
  expect(await newest(client, asMessages)).toMatchObject([STORED]);
});

test('lists messages for a client that fails to decode JSON and backs off', async () => {
  await expect.poll(() => withRetries(connect(), asMessages), { timeout: 60_000 }).toMatchObject([STORED]);
});

test('returns to JSON for a client that fails to decode messages', async () => {
  const client = connect();
  await append(client);
  await expect(newest(client, asJson)).rejects.toThrow('parsing error');
  expect(await withRetries(client, asJson)).toMatchObject([STORED]);
});

test('lists JSON for a client that repeats its request', async () => {
  const client = connect();
  for (let round = 0; round < 10; round += 1) expect(await newest(client, asJson)).toMatchObject([STORED]);
});
