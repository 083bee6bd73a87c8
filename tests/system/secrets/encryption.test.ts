/** Follows secrets through three members and their backup. Each test continues the one before. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, anIdentity, node } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { keyIdOf } from '../../../apps/journal-server/src/server/secrets/key-ring.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { filesWith } from './disk-search.ts';

const [EARLY, LATE, ERASED] = ['before-the-key-123', 'after-the-key-4567', 'to-be-erased-89012'];
const NEXT_ID = keyIdOf(Buffer.alloc(32, 7));
const WAIT = { timeout: 60_000, interval: 200 };
const scratch = mkdtempSync(join(tmpdir(), 'pact-secrets-'));
const [backup, firstKey, nextKey] = [join(scratch, 'backup'), join(scratch, '1.key'), join(scratch, '2.key')];

let cluster: TestCluster;
let journal: JournalClient;

const cli = (...args: string[]): ReturnType<typeof runHere> =>
  runHere([...args, '--endpoint', cluster.running.map(({ place }) => place.grpc).join()]);

async function succeeds(...args: string[]): ReturnType<typeof runHere> {
  const result = await cli(...args);
  expect(result.code, result.stderr).toBe(0);
  return result;
}

async function declare(path: string, text: string, secret: boolean, spec = {}): Promise<string> {
  const value = await journal.storeContent(Buffer.from(text), anIdentity(), { secret });
  await journal.append(aCommit(node('n1'), { files: { [path]: { value, spec } } }));
  return value;
}

const dataDirs = (): string[] => cluster.places.map(({ dataDir }) => dataDir);
const boot = (grpc: string, nodeId = 'n1'): Promise<Response> => fetch(`http://${grpc}/boot/${nodeId}.tar`);

async function expectBoots(members = cluster.running): Promise<void> {
  for (const { place } of members)
    await vi.waitFor(async () => {
      const archive = await (await boot(place.grpc)).text();
      for (const text of [EARLY, `value ${LATE}`]) expect(archive).toContain(text);
    }, WAIT);
}

beforeAll(async () => {
  mkdirSync(backup);
  cluster = await TestCluster.start({ nodes: 3, flags: ['--backup-url', `file://${backup}`] });
  journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  await journal.assignNodes(['n1', 'n2'], 'cpu', { author: anIdentity() });
});

afterAll(async () => {
  journal.close();
  await cluster.stop();
  rmSync(scratch, { recursive: true });
});

test('one command encrypts the stored secrets, and new ones never reach a disk in plain', async () => {
  await declare('/etc/early', EARLY, true);
  await declare('/etc/erased', ERASED, false);
  // It seals the segment with the first two.
  await declare('/etc/erased', 'x'.repeat(800_000), false);
  await succeeds('backup', 'create');
  expect(filesWith(EARLY, ...dataDirs()).join()).toMatch(/chunks.*wal|wal.*chunks/u);

  const { stderr } = await succeeds('secret', 'encrypt', firstKey);
  expect(stderr).toContain('still contains the earlier secrets without encryption');
  await declare('/etc/pact/variables/late', LATE, true);
  await declare('/etc/late', 'value {{ variables.late }}', true, { template: true, syntax: 'liquid' });
  await journal.storeContent(Buffer.from(EARLY), anIdentity({ principal: 'ann' }));
  await succeeds('op', 'record', '--node', 'n1', '--detail', `tool --password ${LATE}`);
  await succeeds('backup', 'create');
  await expectBoots();
  expect(filesWith(EARLY, ...dataDirs())).toEqual([]);
  expect(filesWith(LATE, backup, ...dataDirs())).toEqual([]);
  expect(filesWith(readFileSync(firstKey, 'utf8').slice(0, 18).replaceAll('+', '.'), backup)).toEqual([]);
});

test('erasing and rotating continue after a crash, and a member gets the keys that it has lost', async () => {
  const hash = await journal.storeContent(Buffer.from(ERASED), anIdentity());
  writeFileSync(nextKey, Buffer.alloc(32, 7).toString('base64'));
  await journal.secrets.erase(hash, anIdentity(), '');
  await journal.secrets.useKey(Buffer.alloc(32, 7), anIdentity());
  await cluster.stopAll('SIGKILL');
  rmSync(join(cluster.node(2).place.dataDir, 'secret-keys'), { recursive: true });
  await cluster.startAll();
  await vi.waitFor(async () => {
    const { keys, members, removals } = await journal.secrets.status();
    expect(keys).toMatchObject([{ contents: 3 }]);
    expect(members).toMatchObject(Array(3).fill({ finishedRemovals: removals, missingKeyIds: [] }));
  }, WAIT);
  expect(filesWith(ERASED, ...dataDirs())).toEqual([]);
  await expectBoots();
  const refused = await cli('rollback', '--node', 'n1', '--to', '2');
  expect(refused.stderr).toContain(`/etc/erased would get the content ${hash}, which was erased`);
  await succeeds('secret', 'erase', hash, '--yes');
  await succeeds('verify');
  expect((await runHere(['backup', 'verify', `file://${backup}`])).code).toBe(0);
});

test('erasing with a member down creates a restore point, and warns of the older ones', async () => {
  const hash = await declare('/etc/rotated', 'first', true);
  for (const text of ['second', 'third']) await declare('/etc/rotated', text, true);
  const leader = await cluster.leader();
  await cluster.running.find((member) => member !== leader)?.kill('SIGKILL');
  const points = (): string[] =>
    readdirSync(backup, { recursive: true })
      .map(String)
      .filter((path) => path.includes('snapshots/'));
  const before = points();
  const { code, stderr } = await cli('secret', 'erase', hash, '--yes');
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/still contains this content[^]*does not answer/u),
  ]);
  expect(points()).not.toEqual(before);
});

test('a restore without the key names the files, and boots only the nodes without them', async () => {
  await cluster.stop();
  cluster = await TestCluster.prepare({ nodes: 1 });
  const [{ dataDir, grpc, raft } = { dataDir: '', grpc: '', raft: '' }] = cluster.places;
  const place = ['--data-dir', dataDir, '--listen-raft', raft, '--listen-grpc', grpc];
  const restored = await runHere(['restore', '--from', `file://${backup}`, ...place]);
  expect(restored.stderr).toMatch(/does not contain the key \w{16}.*\/etc\/early of node n1/u);
  for (const secret of [EARLY, LATE, ERASED]) expect(filesWith(secret, dataDir)).toEqual([]);
  await cluster.startAll();
  expect((await boot(grpc, 'n2')).status).toBe(200);
  expect((await boot(grpc)).status).toBe(503);
  await vi.waitFor(async () => expect((await cli('status')).stdout).toContain('lacks the key'), WAIT);
  expect((await succeeds('secret', 'status')).stdout).toContain('/etc/late of node n1');
  const other = await cli('secret', 'add-key', firstKey);
  expect([other.code, other.stderr]).toEqual([
    1,
    expect.stringContaining(`the key ${NEXT_ID} is still missing`),
  ]);
  await succeeds('secret', 'add-key', nextKey);
  await expectBoots();
});

test('the alarm for a lost key ends when its files are set again and its other contents are erased', async () => {
  const erase = ['secret', 'erase', '--lost-key', NEXT_ID, '--yes'];
  expect((await cli(...erase)).code).toBe(4);
  await cluster.stopAll('SIGTERM');
  rmSync(join(cluster.node(1).place.dataDir, 'secret-keys'), { recursive: true });
  await cluster.startAll();
  journal.close();
  journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
  expect((await cli('secret', 'encrypt', firstKey)).stderr).toContain(`secret erase --lost-key ${NEXT_ID}`);
  expect((await succeeds('secret', 'status')).stdout).toMatch(/unused, needs the key \w+ +sha256:/u);
  for (const text of [EARLY, LATE, 'value {{ variables.late }}'])
    await journal.storeContent(Buffer.from(text), anIdentity(), { secret: true });
  expect((await cli(...erase)).stderr).toContain('still in use: set or unset /etc/rotated of node n1,');
  await declare('/etc/rotated', 'fourth', true);
  await succeeds(...erase);
  await succeeds('secret', 'encrypt', firstKey);
  await expectBoots();
  await vi.waitFor(async () => expect((await cli('status')).stdout).not.toContain('lacks the key'), WAIT);
});
