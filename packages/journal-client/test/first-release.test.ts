/** Tests the client with a server that sends and expects the recorded bytes of the first release. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { deltaOf } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import * as recorded from '../../journal-proto/test/support/first-release.ts';
import { JournalClient, openSpool, type SpoolEvent } from '../src/index.ts';

const { ENTRY, NEW_ENTRY } = recorded;
const server = new Server();
const appended: journal.NewEntry[] = [];
let client: JournalClient;

const appendStream: journal.JournalAppendServiceServer['appendStream'] = (call) => {
  call.on('error', () => undefined);
  call.on('data', ({ items }: journal.AppendStreamRequest) => {
    for (const { correlationId, command } of items) {
      if (command?.$case === 'entry') appended.push(journal.NewEntry.decode(command.value));
      const value = { sequence: appended.length - 1, index: 1, term: 1, pendingApproval: false };
      call.write({ outcomes: [{ correlationId, outcome: { $case: 'appended', value } }] });
    }
  });
};

const listJournalEntries: journal.JournalQueryServiceServer['listJournalEntries'] = (call) => {
  call.write({ entries: [recorded.ENTRY_BYTES] });
  call.end();
};

beforeAll(async () => {
  server.addService(journal.JournalAppendServiceDefinition, { appendStream });
  server.addService(journal.JournalQueryServiceDefinition, { listJournalEntries });
  const same = (bytes: Buffer): Buffer => bytes;
  const unknownName = (_call: unknown, answer: (error: object) => void): void =>
    answer({ code: status.NOT_FOUND });
  server.register('/grpc.health.v1.Health/Check', unknownName, same, same, 'unary');
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) => resolve(bound));
  });
  client = new JournalClient({ endpoints: [`127.0.0.1:${port}`] });
});

afterAll(() => {
  client.close();
  server.forceShutdown();
});

it('appends entries as messages', async () => {
  const { sequence } = await client.append({ ...NEW_ENTRY, entry_type: 'DriftDetected' });
  const expected = journal.NewEntry.decode(recorded.NEW_ENTRY_BYTES);
  expect(appended[sequence]).toEqual({ ...expected, entry: { ...expected.entry, entryType: 4 } });
});

it('reads entries from messages, and applies the filter that the server ignores', async () => {
  expect((await client.entries({ since: ENTRY.timestamp }).next()).value).toEqual(ENTRY);
  expect((await client.entries({ since: '2026-11-24T08:00:00.001Z' }).next()).done).toBe(true);
});

it.each([
  ['a condition', () => client.append(NEW_ENTRY)],
  ['a replacement', () => client.preview(NEW_ENTRY, { replace: true })],
  ['the removal of a node', () => client.assignNode('n1', null, { remove: true })],
  ['outdated nodes', () => client.nodes({ deviating_only: false, outdated_only: true }).next()],
  ['the rebuild of another member', () => client.rebuildReplica({ member: 2 })],
])('does not send a request with %s, which the server would ignore', async (_what, run) => {
  await expect(run()).rejects.toMatchObject({
    code: 'refused',
    grpcCode: status.UNIMPLEMENTED,
    message: expect.stringMatching(/the versions differ: 127\.0\.0\.1:\d+ runs the first release/u),
  });
});

it('keeps a spooled entry that the server cannot read', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'pact-spool-'));
  const events: SpoolEvent[] = [];
  const spool = await openSpool({ directory, client, onEvent: (event) => events.push(event) });
  onTestFinished(async () => {
    await spool.close();
    await rm(directory, { recursive: true });
  });
  await spool.append({ ...NEW_ENTRY, state_delta: deltaOf({ kernel: { a: { action: 'Unset' } } }) });
  await expect.poll(() => JSON.stringify(events), { timeout: 60_000 }).toContain('the versions differ');
  expect(spool.status()).toMatchObject({ forwarded: 0, rejected: 0 });
});
