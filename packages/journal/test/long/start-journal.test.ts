import { readFileSync } from 'node:fs';
import { status } from '@grpc/grpc-js';
import { BootClient } from '@pact-journal/boot-stream';
import type { User } from '@pact-journal/journal-auth';
import { JournalClient } from '@pact-journal/journal-client';
import { emptyDelta, encodeCommand, RULES_NEWEST, type CommandResult } from '@pact-journal/journal-state';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { isNotLeaderError, RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { RpcError, RpcServer } from '@pact-journal/rpc-server';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  createJournalMachine,
  startJournal,
  type RunningJournal,
  type JournalOptions,
} from '../../src/index.ts';
import { commitOf } from '../support.ts';

interface Running extends Pick<JournalOptions, 'machine'> {
  readonly node: RaftNode<CommandResult>;
  readonly journal: RunningJournal;
  readonly address: string;
}

/** Returns the leader first. */
async function startGroup(
  options: Omit<JournalOptions, 'machine' | 'node'>,
): Promise<[Running, Running, Running]> {
  const network = new MemoryNetwork({ clock: systemClock });
  const members = [1, 2, 3].map((id) => ({ id: toNodeId(id), address: String(id), attributes: {} }));
  const group = await Promise.all(
    members.map(async ({ id }): Promise<Running> => {
      const machine = createJournalMachine();
      const stores = { logStore: new MemoryLogStore(), snapshotStore: new MemorySnapshotStore() };
      const transport = network.transport(id);
      const node = await RaftNode.start({
        id,
        bootstrap: { members },
        stateMachine: machine,
        transport,
        ...stores,
      });
      const journal = startJournal({ ...options, machine, node });
      const server = new RpcServer(journal.service);
      const { port } = await server.listen('127.0.0.1', 0);
      onTestFinished(() =>
        journal
          .stop()
          .then(() => server.close())
          .then(() => node.stop()),
      );
      return { address: `127.0.0.1:${String(port)}`, journal, machine, node };
    }),
  );
  await expect.poll(() => group.some(({ node }) => node.status().role === 'leader')).toBe(true);
  const rank = ({ node }: Running): number => (node.status().role === 'leader' ? 0 : 1);
  const sorted = group.toSorted((a, b) => rank(a) - rank(b)) as [Running, Running, Running];
  for (const { address, node } of group)
    await sorted[0].node.updateMember({
      id: node.id,
      address: String(node.id),
      attributes: { grpc: address },
    });
  await Promise.all(group.map(({ node }) => node.linearizableRead()));
  return sorted;
}

function clientOf({ address }: Running, token?: string): JournalClient {
  const client = new JournalClient({ endpoints: [address], ...(token !== undefined && { token }) });
  onTestFinished(() => client.close());
  return client;
}

test('a follower forwards a commit, and the leader stores the overlay that each member boots from', async () => {
  const [leader, follower, other] = await startGroup({ admit: 'everyone' });
  await clientOf(follower).assignNode('n1', 'ml');
  const { sequence } = await clientOf(follower).commit(
    { vcluster: 'ml' },
    { kernel: { 'vm.swappiness': '10' } },
  );
  await expect.poll(() => other.machine.state.overlay('ml')?.version).toBe(sequence);
  const boots = new BootClient({ endpoints: [other.address] });
  onTestFinished(() => boots.close());
  expect((await boots.boot({ nodeId: 'n1' })).config.kernel).toMatchObject({
    'vm.swappiness': { value: '10' },
  });
  expect(leader.machine.state.level.applied).toBe(RULES_NEWEST);
});

test('the leader applies a commit without decoding it, and the followers reach the same hash', async () => {
  const [leader, follower] = await startGroup({ admit: 'everyone' });
  const client = clientOf(leader);
  await client.append(commitOf('vm.x', '1', { Node: 'n1' }));
  const apply = vi.spyOn(leader.machine.state, 'apply');
  await client.append(commitOf('vm.x', '"2"', { Node: 'n1' }));
  expect(apply).toHaveBeenCalledOnce();
  await expect.poll(() => follower.machine.state.headHash).toBe(leader.machine.state.headHash);
});

test('a program commits on the leader, once per request ID', async () => {
  const [leader, follower] = await startGroup({ admit: 'everyone' });
  const command = { type: 'AppendEntry', entry: commitOf('vm.x', '1', 'Global') } as const;
  for (const _ of [1, 2])
    expect(await leader.journal.commit(command, 'once')).toEqual({ sequence: 0, pendingApproval: false });
  expect(leader.machine.state.entryCount).toBe(1);
  await expect(follower.journal.commit(command)).rejects.toSatisfy(isNotLeaderError);
  const anonymous = { ...command.entry, author: { ...anIdentity(), principal: '' } };
  await expect(leader.journal.commit({ ...command, entry: anonymous })).rejects.toBeInstanceOf(RpcError);
  for (const wrong of [undefined, { type: 'Commit' }, { type: 'AppendEntry' }])
    await expect(leader.journal.commit(wrong as never)).rejects.toMatchObject({
      code: status.INVALID_ARGUMENT,
    });
});

test('each commit stores what it was given, even if the program reuses the object', async () => {
  const [{ journal, machine }] = await startGroup({ admit: 'everyone' });
  const item = { action: 'Add' as const, key: 'vm.x', previous: null, value: '' };
  const entry = { ...commitOf('vm.x', '', 'Global'), state_delta: { ...emptyDelta(), kernel: [item] } };
  const command = { type: 'AppendEntry', entry } as const;
  await Promise.all(
    ['1', '2', '3'].map((value) => {
      item.value = value;
      return journal.commit(command);
    }),
  );
  expect(machine.state.history('kernel', 'vm.x').map(({ value }) => value)).toEqual(['1', '2', '3']);
});

test('the roles of the identities from admit decide, also through a follower', async () => {
  const roles: Record<string, string> = { 'Bearer ops': 'pact-ops-ml', 'Bearer viewer': 'pact-viewer-ml' };
  const [leader, follower] = await startGroup({
    admit: ({ headers }) => {
      const role = roles[headers.authorization ?? ''];
      if (role === undefined)
        return { type: 'refused', status: new RpcError(status.UNAUTHENTICATED, 'unknown token') };
      const identity: User = {
        kind: 'user',
        principal: role,
        principalType: 'Human',
        roles: [role],
        expiresAtMs: Infinity,
      };
      return { type: 'admitted', identity, expiresAtMs: Infinity };
    },
  });
  const changes = { kernel: { 'vm.swappiness': '10' } };
  await clientOf(follower, 'ops').commit({ vcluster: 'ml' }, changes);
  await expect(clientOf(follower, 'ops').commit('global', changes)).rejects.toThrow(/not allowed/u);
  await expect(clientOf(follower, 'viewer').commit({ vcluster: 'ml' }, changes)).rejects.toThrow(
    /not allowed/u,
  );
  await expect(clientOf(follower).config({ vcluster: 'ml' })).rejects.toThrow(/unknown token/u);
  expect([...leader.machine.state.entries({})].map(({ author }) => author.principal)).toEqual([
    'pact-ops-ml',
  ]);
});

test('a call is refused if admit throws, or returns neither a refusal nor an identity', async () => {
  const admitted = (identity: object) => ({ type: 'admitted', identity, expiresAtMs: Infinity });
  const results = [
    undefined,
    { type: 'refused' },
    admitted({ principal: 'ada', roles: [] }),
    admitted({ kind: 'user', principal: 'ada', roles: 'pact-viewer-ml' }),
  ];
  const causes: unknown[] = [];
  const [leader] = await startGroup({
    admit: ({ headers }) => results[Number(JSON.parse(headers.authorization?.slice(7) ?? ''))] as never,
    onWarning: (_, cause) => causes.push(cause),
  });
  for (const token of ['not-json', '0', '1', '2', '3'])
    await expect(clientOf(leader, token).config({ vcluster: 'ml' })).rejects.toThrow(
      /cannot identify the caller/u,
    );
  expect(causes[0]).toBeInstanceOf(SyntaxError);
});

test('a stop does not wait forever for a commit without a majority', async () => {
  const [leader, ...followers] = await startGroup({ admit: 'everyone' });
  const client = clientOf(leader);
  await client.commit('global', { kernel: { 'vm.x': '1' } });
  for (const { node } of followers) await node.stop();
  const [{ lastIndex }, ended] = [leader.node.status(), vi.fn()];
  client.commit('global', { kernel: { 'vm.x': '2' } }).then(ended, ended);
  await expect.poll(() => leader.node.status().lastIndex).toBeGreaterThan(lastIndex);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const stopped = leader.journal.stop();
  vi.advanceTimersByTime(10_000);
  vi.useRealTimers();
  await stopped;
  expect(ended).not.toHaveBeenCalled();
  await leader.node.stop();
});

test('a journal stays at the level of its options, and refuses what needs a higher one', async () => {
  const [leader] = await startGroup({ admit: 'everyone', featureLevel: 17 });
  await expect.poll(() => leader.machine.state.level.applied).toBe(17);
  const command = { type: 'SetClockBack', author: anIdentity(), by_ms: 1 } as const;
  await expect(leader.journal.commit(command)).rejects.toThrow(
    /has level 17: upgrade all members, and then pass that featureLevel to startJournal$/u,
  );
});

test('wrong options are refused with their name', async () => {
  const [{ machine, node }] = await startGroup({ admit: 'everyone' });
  const start = (options: object): RunningJournal =>
    startJournal({ node, machine: createJournalMachine(), admit: 'everyone', ...options });
  expect(() => start({ admit: undefined })).toThrow(/^admit: /u);
  expect(() => start({})).toThrow('machine: pass the state machine of this node');
  expect(() => start({ machine })).toThrow(/^machine: /u);
  expect(() => start({ machine: {} })).toThrow(/^machine: /u);
  expect(() => start({ node: undefined })).toThrow(/^node: /u);
  expect(() => start({ featureLevel: RULES_NEWEST + 1 })).toThrow(/^featureLevel: /u);
  expect(() => start({ featureLevel: 16 })).toThrow(
    /^featureLevel: .*: pass 17 while a member runs version 0\.21$/u,
  );
});

test('the machine stops at a command of a later version, even if it knows neither its type nor its fields', () => {
  const known = encodeCommand({ command: { type: 'RaiseFeatureLevel' }, time: '2026-11-30T08:00:00.000Z' });
  const later = {
    ...(JSON.parse(Buffer.from(known).toString()) as object),
    command: { type: 'New' },
    a: 1,
    rules: RULES_NEWEST + 1,
  };
  const entry = { index: 7, term: 1, data: Buffer.from(JSON.stringify(later)) };
  expect(() => createJournalMachine().apply([entry as never])).toThrow(/^log entry 7 needs a newer version/u);
});

test('the README prints the example that the tests run', () => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  expect(read('../../README.md')).toContain(read('../../../../apps/examples/src/journal.ts'));
});
