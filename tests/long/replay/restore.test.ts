/** Each call that continues a list notices a restore to an earlier point. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { FOLLOWS_KEY, journal, stream } from '@pact-journal/journal-proto';
import { entrySeq } from '@pact-journal/journal-state';
import { anOperation } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { LocalCluster } from '../../system/backup/local-cluster.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { all } from '../../system/stored/contents.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { clientOf } from '../../support/server/raw-call.ts';
import { effective, usePythonClient } from '../../system/replay/python-client.ts';

const pythonClient = usePythonClient();

/** What a reader has read last. */
interface Position {
  readonly entry: { readonly sequence: number; readonly hash: string };
  readonly operation: { readonly audit_sequence: number; readonly hash: string };
}

/** A member that has n1 in `lab`, and a backup. */
async function startMember() {
  const directory = mkdtempSync(join(tmpdir(), 'pact-restored-'));
  const loki = await LokiReceiver.start();
  onTestFinished(async () => {
    await loki.close();
    rmSync(directory, { recursive: true });
  });
  mkdirSync(join(directory, 'backup'));
  const cluster = await LocalCluster.start(1, `file://${directory}/backup`, { 'loki-url': loki.url });
  const address = cluster.address(1);
  const run = (line: string) => runHere(line.split(' '), { env: { PACT_ENDPOINT: address } });
  async function done(line: string): Promise<void> {
    const { code, stderr } = await run(line);
    expect(code, `${line}: ${stderr}`).toBe(0);
  }
  await done('node assign n1 lab --create');
  return {
    address,
    run,
    client: cluster.journal,
    /** Writes one entry and one audit record. */
    async write(name: string): Promise<Position> {
      await cluster.journal.recordOperation(anOperation(name));
      await done(`set kernel vm.${name} 1 --vcluster lab`);
      const [entry = expect.fail()] = await all(cluster.journal.entries({ limit: 1 }));
      const [operation = expect.fail()] = await all(cluster.journal.operations({ limit: 1 }));
      return { entry, operation };
    },
    async restore({ entry }: Position): Promise<void> {
      await cluster.stop();
      const point = `--to-sequence ${entry.sequence} --node-id 1`;
      await done(`restore --from file://${directory}/backup --data-dir ${directory}/restored ${point}`);
      await cluster.startMember(1, { 'data-dir': `${directory}/restored`, 'backup-url': '' });
      await done('log --linearizable');
    },
  };
}

type Member = Awaited<ReturnType<typeof startMember>>;

interface Method<Request> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
}

/** Continues with each method, and returns how it begins: with `OK`, or with the name of an error. */
async function continued(address: string, { entry, operation }: Position): Promise<Record<string, string>> {
  const client = clientOf(address, credentials.createInsecure());
  async function call<Request>(
    { path, requestSerialize }: Method<Request>,
    request: Request,
    hash = entry.hash,
  ) {
    const metadata = new Metadata();
    metadata.set(FOLLOWS_KEY, hash);
    const responses = client.makeServerStreamRequest(path, requestSerialize, String, request, metadata);
    const code = await responses[Symbol.asyncIterator]()
      .next()
      .then(
        () => status.OK,
        (error: unknown) => (error as ServiceError).code,
      );
    responses.on('error', () => undefined).cancel();
    return [path, status[code]] as const;
  }
  const query = journal.JournalQueryServiceDefinition;
  const fromSequence = entry.sequence + 1;
  const filter = { fromSequence, scope: undefined, entryTypes: [] };
  const from = operation.audit_sequence + 1;
  const results = await Promise.all([
    call(journal.ConfigServiceDefinition.listEntries, { fromSequence, scope: undefined }),
    call(journal.ChangeServiceDefinition.listWrites, { fromSequence }),
    call(query.listJournalEntries, filter),
    call(query.searchEntries, { filter, kinds: [], inherited: false, onlyInherited: false }),
    call(journal.LokiServiceDefinition.resendEntries, { fromSequence }),
    call(stream.BootConfigServiceDefinition.subscribeConfigUpdates, {
      nodeId: 'n1',
      vclusterId: 'lab',
      fromSequence,
    }),
    call(journal.AuditServiceDefinition.listOperations, { from }, operation.hash),
    call(query.searchOperations, { from, scope: undefined, nodeIds: [], operationTypes: [] }, operation.hash),
  ]);
  client.close();
  return Object.fromEntries(results);
}

/** Does the same with journal-client and the command line. */
async function continuedByClients(
  { client, run }: Member,
  { entry, operation }: Position,
): Promise<unknown[]> {
  const from = entrySeq(entry.sequence + 1);
  const lists = [
    client.entries({ from_sequence: from }, { follows: entry.hash, written: true }),
    client.operations({ from: operation.audit_sequence + 1, follows: operation.hash }),
    client.watch({ vcluster: 'lab' }, { from, follows: entry.hash }),
  ];
  const results = lists.map((list) =>
    list.next().then(
      () => list.return().then(() => 'ok'),
      (error: unknown) => (error as { code: string }).code,
    ),
  );
  const { code } = await run(`log --from ${from} --previous-hash ${entry.hash}`);
  return [...(await Promise.all(results)), code];
}

test('each call fails after a discarded entry, and continues after a restored one', async () => {
  const member = await startMember();
  async function expectAll(position: Position, name: 'ABORTED' | 'OK'): Promise<void> {
    const results = Object.entries(await continued(member.address, position));
    expect(results).toEqual(results.map(([path]) => [path, name]));
    expect(await continuedByClients(member, position)).toEqual(
      name === 'OK' ? ['ok', 'ok', 'ok', 0] : ['refused', 'refused', 'refused', 4],
    );
  }
  const kept = await member.write('kept');
  await member.write('first');
  const discarded = await member.write('second');
  await member.restore(kept);
  await expectAll(discarded, 'ABORTED');

  // The numbers of the discarded records are in use again.
  for (const name of ['a', 'b', 'c']) await member.write(name);
  await expectAll(discarded, 'ABORTED');
  await expectAll(kept, 'OK');
});

test("the manual's client continues from its copy, and reports a restore", async (context) => {
  const python = await pythonClient(context);
  const member = await startMember();
  const keys = async () => Object.keys((await python.print(member, 'lab'))['n1'] ?? {});
  const kept = await member.write('kept');
  expect(await keys()).toEqual(['kernel vm.kept']);
  await member.write('discarded');
  expect(await keys()).toEqual(['kernel vm.kept', 'kernel vm.discarded']);
  await member.restore(kept);
  for (const name of ['a', 'b']) await member.write(name);
  await expect(keys()).rejects.toThrow('ABORTED: the journal was restored or replaced');
  python.deleteCopy();
  expect(await python.print(member, 'lab')).toEqual({ n1: await effective(member.client, 'n1') });
});
