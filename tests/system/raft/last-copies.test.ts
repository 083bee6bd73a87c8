/** A change of the members drops no last copy of what is outside the log. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, anIdentity, node } from '@pact-journal/journal-state/testing';
import { afterEach, expect, test, vi } from 'vitest';
import { keyIdOf } from '../../../apps/journal-server/src/server/secrets/key-ring.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { operationChunks, recordSegments } from '../../support/server/history.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';

const [OLD_KEY, KEY] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const WAIT = { timeout: 60_000, interval: 100 };

let cluster: TestCluster;
let journal: JournalClient;

afterEach(async () => {
  journal.close();
  await cluster.stop();
});

async function start(nodes: number): Promise<void> {
  cluster = await TestCluster.start({ nodes });
  journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  await journal.assignNodes(['n1', 'n2'], 'cpu', { author: anIdentity() });
}

async function declareSecret(): Promise<void> {
  await journal.secrets.useKey(KEY, anIdentity());
  const value = await journal.storeContent(Buffer.from('the-secret'), anIdentity(), { secret: true });
  await journal.append(aCommit(node('n1'), { files: { '/etc/secret': { value, spec: {} } } }));
}

async function joinAs(place: NodePlace, ...flags: string[]): Promise<void> {
  await new TestNode(place, ['--join', cluster.node(1).place.grpc, ...flags]).ready();
}

const member = (...args: string[]): ReturnType<typeof runHere> =>
  runHere(['member', ...args, '--endpoint', cluster.running.map(({ place }) => place.grpc).join()]);
const keyFile = ({ dataDir }: NodePlace, key: Buffer): string =>
  join(dataDir, 'secret-keys', `${keyIdOf(key)}.key`);
const ids = async (): Promise<number[]> => (await journal.members()).map(({ id }) => id);

test('a replacement has all keys and the hardware facts on its disk when the command ends', async () => {
  await start(1);
  await journal.secrets.useKey(OLD_KEY, anIdentity());
  await declareSecret();
  const facts = `cpus=7 sockets=1 cores_per_socket=7 threads_per_core=1 memory_mib=9 gpus=0 cpu_model= gpu_models= interfaces= kernel= image=`;
  await fetch(`http://${cluster.node(1).place.grpc}/boot/n1/report`, {
    method: 'POST',
    headers: { 'pact-facts': facts },
  });
  const place = await cluster.newPlace(2);
  await joinAs(place);
  expect(await member('replace', '1', '2', '--wait', '1m')).toMatchObject({ code: 0 });
  await cluster.stopAll('SIGKILL');
  expect([OLD_KEY, KEY].map((key) => existsSync(keyFile(place, key)))).toEqual([true, true]);
  expect(readFileSync(join(place.dataDir, 'hardware.jsonl'), 'utf8')).toContain('cpus=7');
  expect(await (await fetch(`http://${place.grpc}/boot/n1.tar`)).text()).toContain('the-secret');
});

test('a learner that cannot store the key gets no vote', async () => {
  await start(1);
  await declareSecret();
  const place = await cluster.newPlace(2);
  await joinAs(place, '--secret-key-dir', join(keyFile(cluster.node(1).place, KEY), 'no-directory'));
  await vi.waitFor(async () => expect((await journal.members())[1]?.lag_entries).toBe(0), WAIT);
  for (const args of [
    ['promote', '2'],
    ['replace', '1', '2'],
  ]) {
    const { code, stderr } = await member(...args);
    expect([code, stderr]).toEqual([4, expect.stringContaining('member 2: cannot store the key')]);
  }
  expect(await journal.members()).toMatchObject([{ role: 'leader' }, { role: 'learner' }]);
});

test('a stopped member with the last key is removed only with --accept-loss', async () => {
  await start(3);
  await declareSecret();
  await cluster.stopAll('SIGTERM');
  for (const id of [1, 2]) rmSync(keyFile(cluster.node(id).place, KEY));
  for (const id of [1, 2]) cluster.startNode(id);
  await cluster.leader();
  const { code, stderr } = await member('remove', '3');
  expect([code, stderr]).toEqual([4, expect.stringContaining(`has the key ${keyIdOf(KEY)}: start member 3`)]);
  expect(await ids()).toEqual([1, 2, 3]);
  expect(await member('remove', '3', '--accept-loss')).toMatchObject({ code: 0 });
  expect(await ids()).toEqual([1, 2]);
});

test('a removal first repairs a history that only the leaving member has whole', async () => {
  await start(3);
  await recordSegments(journal, 1);
  await cluster.caughtUp();
  for (const { grpc } of cluster.places) await runHere(['snapshot', '--endpoint', grpc]);
  const leaving = cluster.node(3).place.dataDir;
  const good = readFileSync(operationChunks(leaving)[0] ?? '');
  const paths = [1, 2].map((id) => operationChunks(cluster.node(id).place.dataDir)[0] ?? '');
  await cluster.node(3).kill('SIGTERM');
  await cluster.leader();
  for (const path of paths) writeFileSync(path, good.subarray(1));
  const { code, stderr } = await member('remove', '3');
  expect([code, stderr]).toEqual([4, expect.stringContaining('is missing or damaged')]);

  await cluster.startNode(3).ready();
  expect(await member('remove', '3')).toMatchObject({ code: 0 });
  expect(paths.some((path) => readFileSync(path).equals(good))).toBe(true);
});
