/** What the JSON of an entry shows of its effect, and how each reader notices another history. */
import { hash } from 'node:crypto';
import { Client, credentials, Metadata, status, type MethodDefinition } from '@grpc/grpc-js';
import { journal as wire } from '@pact-journal/journal-proto';
import { canonicalJson, entrySeq, type ConfigEntry, type EntryWrites } from '@pact-journal/journal-state';
import { anOperation } from '@pact-journal/journal-state/testing';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { LogCopy } from '../../../../tests/support/log-copy.ts';
import { client, journal, newest, pact, startJournal } from '../intent/requests.ts';

const OTHER_HASH = `sha256:${'0'.repeat(64)}`;

beforeEach(() => startJournal());

const logged = async (flags = '') =>
  (await journal.run(`log --json ${flags}`)).stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as ConfigEntry & { written?: EntryWrites });

/** The two rollbacks and the last commit write more than their deltas show. */
async function writeHistory() {
  await pact('set kernel vm.g 1 --global --now');
  const target = newest();
  await pact('set kernel vm.g 2 --global --now');
  await pact(`rollback --to ${target} --vcluster a --now`);
  await pact('set kernel vm.t 1 --vcluster a --ttl 15m --now');
  await journal.pass(20);
  await pact('set kernel vm.g 3 --global --now');
}

test('log --json has the effect next to the stored entry, whose hash still holds', async () => {
  await writeHistory();
  const copy = new LogCopy();
  let before = `sha256:${hash('sha256', '')}`;
  const seen = [];
  for (const { hash: stored, written, ...entry } of await logged()) {
    expect(stored).toBe(`sha256:${hash('sha256', before + canonicalJson(entry))}`);
    before = stored;
    if (written !== undefined) copy.apply(written);
    seen.push(
      `${copy.valuesOf('n1')['kernel vm.g']?.value ?? '-'}${copy.valuesOf('n1')['kernel vm.t'] ? 't' : ''}`,
    );
  }
  expect(seen.slice(5).join(' ')).toBe('1 2 1 1t 1 3');
  const searched = await logged('--until 2100-01-01 --vcluster a --type Rollback');
  expect(searched.map(({ written }) => written?.values[0]?.state_delta.kernel)).toMatchObject([
    [{ action: 'Add', key: 'vm.g', value: '1' }],
    [{ action: 'Unset', key: 'vm.t' }],
  ]);
});

test('log --json also has an effect that is too large for the JSON of a message', async () => {
  const values = Object.fromEntries(
    ['a', 'b', 'c', 'd', 'e'].map((name) => [`vm.${name}`, name.repeat(900_000)]),
  );
  for (const [key, value] of Object.entries(values))
    await client.commit({ vcluster: 'b' }, { kernel: { [key]: value } });
  const target = newest();
  await pact('rollback --to 1 --vcluster b --now');
  await pact(`rollback --to ${target} --vcluster b --now`);
  for (const flags of ['', '--vcluster b', '--until 2100-01-01']) {
    const copy = new LogCopy();
    for (const { written } of await logged(`-n 1 ${flags}`)) copy.apply(written ?? expect.fail());
    const declared = [...(copy.declared.get('vcluster b') ?? [])].map(
      ([key, item]) => `${key} ${item?.value?.length}`,
    );
    expect(declared).toEqual(Object.keys(values).map((key) => `kernel ${key} 900000`));
  }
});

test("log --json has a large move in a virtual cluster's log", async () => {
  const nodes = Array.from({ length: 800 }, (_, at) => String(at).padStart(200, 'n')).sort();
  await client.assignNodes(nodes, 'b');
  expect((await logged('-n 1 --vcluster b'))[0]?.written?.moves).toEqual([{ from: null, nodes, to: 'b' }]);
});

describe('a call that continues a list', () => {
  const { listJournalEntries, searchEntries, searchOperations } = wire.JournalQueryServiceDefinition;
  const ofEntries = (at: number) => journal.state.entry(at)?.hash ?? '';
  const ofOperations = (at: number) => [...journal.state.operations()][at]?.hash ?? '';

  async function codeOf(method: MethodDefinition<unknown, unknown>, request: object, follows: string) {
    const raw = new Client(journal.endpoint, credentials.createInsecure());
    onTestFinished(() => raw.close());
    const metadata = Metadata.fromHttp2Headers({ 'x-pact-follows': follows });
    return raw
      .makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        metadata,
      )
      .toArray()
      .then(
        () => status.OK,
        ({ code }: { code: status }) => code,
      );
  }

  test.each([
    [
      'ListEntries',
      wire.ConfigServiceDefinition.listEntries,
      (fromSequence: number) => ({ fromSequence }),
      ofEntries,
    ],
    [
      'ListWrites',
      wire.ChangeServiceDefinition.listWrites,
      (fromSequence: number) => ({ fromSequence }),
      ofEntries,
    ],
    [
      'ListJournalEntries',
      listJournalEntries,
      (fromSequence: number) => ({ fromSequence, entryTypes: [] }),
      ofEntries,
    ],
    [
      'SearchEntries',
      searchEntries,
      (fromSequence: number) => wire.SearchEntriesRequest.fromPartial({ filter: { fromSequence } }),
      ofEntries,
    ],
    [
      'ListOperations',
      wire.AuditServiceDefinition.listOperations,
      (from: number) => ({ from }),
      ofOperations,
    ],
    [
      'SearchOperations',
      searchOperations,
      (from: number) => wire.SearchOperationsRequest.fromPartial({ from }),
      ofOperations,
    ],
  ])('%s accepts only the hash of the record before its start', async (_, method, request, hashAt) => {
    for (const id of ['a', 'b', 'c', 'd', 'e']) await client.recordOperation(anOperation(id));
    const code = (from: number, follows: string) => codeOf(method as never, request(from), follows);
    expect([await code(2, hashAt(1)), await code(5, hashAt(4)), await code(99, '')]).toEqual([0, 0, 0]);
    for (const [from, follows] of [
      [2, hashAt(2)],
      [5, OTHER_HASH],
      [6, hashAt(4)],
    ] as const)
      expect(await code(from, follows)).toBe(status.ABORTED);
    expect([await code(0, hashAt(0)), await code(2, 'abc')]).toEqual([
      status.INVALID_ARGUMENT,
      status.INVALID_ARGUMENT,
    ]);
  });

  test('fails at once in journal-client and on the command line', async () => {
    const refused = {
      code: 'refused',
      grpcCode: status.ABORTED,
      message: expect.stringContaining('restored'),
    };
    const from_sequence = entrySeq(2);
    await expect(client.entries({ from_sequence }, { follows: OTHER_HASH }).next()).rejects.toMatchObject(
      refused,
    );
    await expect(client.operations({ from: 2, follows: OTHER_HASH }).next()).rejects.toMatchObject(refused);
    expect((await client.entries({ from_sequence }, { follows: ofEntries(1) }).next()).value?.sequence).toBe(
      2,
    );
    for (const flags of ['', '--json', '--changes', '--grep vm']) {
      expect(await pact(`log --from 2 --previous-hash ${OTHER_HASH} ${flags}`, 4)).toContain('restored');
      await pact(`log --from 2 --previous-hash ${ofEntries(1)} ${flags}`);
    }
  });
});
