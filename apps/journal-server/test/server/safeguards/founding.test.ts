/** A member founds no second cluster, and never uses the directory of another member or program. */
import { EventEmitter } from 'node:events';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { credentials, Server, ServerCredentials, type sendUnaryData } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { toNodeId } from '@pact-journal/raft-core';
import { openWalStorage } from '@pact-journal/wal-storage';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { ServerConfig } from '../../../src/config/index.ts';
import { refuseForeignDirectory } from '../../../src/server/lifecycle/foreign-directory.ts';
import { refuseOtherMember } from '../../../src/server/lifecycle/other-member.ts';
import { saveFormerMembers } from '../../../src/server/raft/founding/former-members.ts';
import { FoundingVeto } from '../../../src/server/raft/founding/founding-veto.ts';
import { startOverWatch } from '../../../src/server/data-protection/start-over.ts';
import { watchIsolation } from '../../../src/server/raft/isolation.ts';
import { founders } from '../../../src/server/raft/members.ts';
import { aConfig, addFile, log, scratchDirectory } from './scratch.ts';

/** Runs the first check of a founder. A restored founder has a log. */
async function check(config: ServerConfig, { isRestored = false } = {}) {
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const channel = () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false });
  const veto = new FoundingVeto({ config, channel, log, signal: stopping.signal });
  const status = {
    lifecycle: 'running',
    participation: { waiting: 'bootstrapping' },
    groupId: '',
    lastIndex: isRestored ? 9 : 0,
  };
  const node = Object.assign(new EventEmitter(), { status: () => status });
  const checked = new Promise<void>((resolve) => veto.afterEachCheck(resolve));
  veto.watch(node as never);
  expect(veto.vetoes()).toBe(true);
  await checked;
  expect(veto.vetoes()).toBe(veto.obstacle !== undefined);
  return { obstacle: veto.obstacle?.kind, node, status, settled: () => veto.settled(node as never) };
}

describe('a member without data', () => {
  test('founds a cluster if its store and its disk are empty', async () => {
    const config = await aConfig(scratchDirectory());
    mkdirSync(join(config.node.dataDir, 'secret-keys'), { recursive: true });
    expect(await check(config)).toMatchObject({ obstacle: undefined });
  });

  test.each([
    '.old/raft/identity.json',
    '.restoring/restoring.json',
    '/secret-keys/1.key',
    '/hardware.jsonl',
    '/updates.jsonl',
  ])('founds none if DATA_DIR%s is left, without a store or with an empty one', async (name) => {
    for (const config of [await aConfig(), await aConfig(scratchDirectory())]) {
      addFile(config.node.dataDir + name);
      expect(await check(config)).toMatchObject({ obstacle: 'earlierJournal' });
    }
  });

  test('founds none next to a backup, or while it cannot read the store', async () => {
    const store = scratchDirectory();
    addFile(join(store, 'log/0000000000000001.jsonl.zst'));
    expect(await check(await aConfig(store))).toMatchObject({ obstacle: 'earlierJournal' });
    expect(await check(await aConfig(join(store, 'unmounted')))).toMatchObject({ obstacle: 'unchecked' });
  });

  test('founds none if it cannot search its disk', async () => {
    const config = await aConfig();
    mkdirSync(config.node.dataDir);
    symlinkSync('secret-keys', join(config.node.dataDir, 'secret-keys'));
    expect(await check(config)).toMatchObject({ obstacle: 'unchecked' });
  });

  test('founds one after start-over, which counts for one journal', async () => {
    const config = await aConfig();
    const permission = join(config.node.dataDir, 'start-over');
    for (const path of [permission, join(config.node.dataDir, 'hardware.jsonl')]) addFile(path);
    const { obstacle, node, status } = await check(config);
    expect(obstacle).toBeUndefined();
    status.groupId = 'new';
    const stopping = new AbortController();
    onTestFinished(() => stopping.abort());
    const hadFileAtCommit: boolean[] = [];
    const startOver = () => Promise.resolve(void hadFileAtCommit.push(existsSync(permission)));
    const member = { config, group: { node } as never, log, signal: stopping.signal };
    startOverWatch(member, { startOver }).start?.();
    await expect.poll(() => existsSync(permission), { interval: 5, timeout: 20_000 }).toBe(false);
    expect(hadFileAtCommit).toEqual([true]);
  });

  test('is no founder if it is configured to join', async () => {
    const config = await aConfig();
    expect(
      founders({ ...config, cluster: { ...config.cluster, join: [config.listen.grpc] } }, ''),
    ).toBeUndefined();
  });
});

describe('a restored member', () => {
  /** Returns the obstacle while a former member responds with this status. */
  async function nextTo(
    response: Partial<journal.GetStatusResponse>,
    backupUrl = '/backup',
    host = '127.0.0.1',
  ) {
    const server = new Server();
    onTestFinished(() => server.forceShutdown());
    const getStatus = (_call: unknown, respond: sendUnaryData<journal.GetStatusResponse>): void =>
      respond(null, journal.GetStatusResponse.fromPartial({ clusterId: 'site', leaderId: 2, ...response }));
    server.addService({ getStatus: journal.ClusterServiceDefinition.getStatus }, { getStatus });
    const port = await promisify(server.bindAsync.bind(server))(
      '127.0.0.1:0',
      ServerCredentials.createInsecure(),
    );
    const config = await aConfig(backupUrl);
    mkdirSync(join(config.node.dataDir, 'raft'), { recursive: true });
    const former = { id: toNodeId(2), address: '', attributes: { grpc: `127.0.0.1:${port}` } };
    await saveFormerMembers(config.node.dataDir, [former]);
    const listen = { ...config.listen, grpc: { ...config.listen.grpc, host } };
    const { obstacle, settled } = await check({ ...config, listen }, { isRestored: true });
    // An only member ends its start with an error.
    await (obstacle === undefined ? settled() : expect(settled()).rejects.toMatchObject({ code: 'refused' }));
    return obstacle;
  }

  test('founds no cluster while the one that it replaces has a leader', async () => {
    expect(await nextTo({})).toBe('formerLeader');
  });

  test('founds one if that cluster has no leader, or if the address now belongs to another cluster', async () => {
    expect([await nextTo({ leaderId: 0 }), await nextTo({ clusterId: 'other' })]).toEqual([
      undefined,
      undefined,
    ]);
  });

  test('can run as a trial on loopback, without a backup', async () => {
    expect(await nextTo({}, '')).toBeUndefined();
  });

  test('is no trial if clients on other machines can reach it', async () => {
    expect(await nextTo({}, '', '0.0.0.0')).toBe('formerLeader');
  });
});

test('a member next to another journal boots no nodes, unless a leader with its own journal confirms it', () => {
  const participation = { conflicting: [], otherGroup: [] };
  const node = Object.assign(new EventEmitter(), { status: () => ({ participation, leaderId: 0 }) });
  const refusal = watchIsolation(node as never);
  expect(refusal()).toBeUndefined();
  for (const differing of [{ conflicting: [2] }, { otherGroup: [2] }]) {
    node.emit('participationChange', { ...participation, ...differing });
    const isRefusing = [0, 2, 3].map(
      (leaderId) => node.emit('leaderChange', { leaderId }) && refusal() !== undefined,
    );
    expect(isRefusing).toEqual([true, true, false]);
  }
});

test.each([
  ['member/wal/0.wal', ''],
  ['raft/raft.db', ''],
  ['PG_VERSION', '16'],
  ['raft/vote.json', '{"leader_id":{"term":1,"node_id":1}}'],
])('a directory with the file %s of another program is refused', async (name, content) => {
  const dataDir = scratchDirectory();
  await refuseForeignDirectory(dataDir);
  addFile(join(dataDir, name), content);
  await expect(refuseForeignDirectory(dataDir)).rejects.toMatchObject({ code: 'refused' });
});

test('the directory of another member or of another cluster is refused', async () => {
  const { node, cluster } = await aConfig();
  const storage = openWalStorage({ dataDir: node.dataDir, clusterId: cluster.id, nodeId: node.id });
  await storage.log.open();
  await storage.log.close();
  await refuseOtherMember({ node, cluster });
  for (const other of [
    { node: { ...node, id: 2 }, cluster },
    { node, cluster: { ...cluster, id: 'other' } },
  ])
    await expect(refuseOtherMember(other)).rejects.toMatchObject({ code: 'refused' });
});
