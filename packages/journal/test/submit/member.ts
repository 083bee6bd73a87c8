/** One member in memory that enforces the table of roles. The token of a client is `NAME:ROLE`. */
import { credentials } from '@grpc/grpc-js';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { JournalClient } from '@pact-journal/journal-client';
import { encodeCommand, RULES_NEWEST } from '@pact-journal/journal-state';
import { RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { RpcServer } from '@pact-journal/rpc-server';
import { onTestFinished, vi } from 'vitest';
import {
  createMember,
  GroupLevel,
  JournalClock,
  journalFeature,
  JournalGroup,
  JournalMachine,
} from '../../src/internal/member.ts';
import { log } from '../support.ts';

const ignore = (): undefined => undefined;

/** An embedded journal runs no rollouts. `hasProvider`: people can get tokens. */
export async function securedMember({ hasProvider = true, isEmbedded = false } = {}) {
  const id = toNodeId(1);
  const machine = new JournalMachine();
  const node = await RaftNode.start({
    id,
    bootstrap: { members: [{ id, address: '1', attributes: {} }] },
    stateMachine: machine,
    tickIntervalMs: 10,
    electionTicks: 2,
    transport: new MemoryNetwork({ clock: systemClock }).transport(id),
    logStore: new MemoryLogStore(),
    snapshotStore: new MemorySnapshotStore(),
  });
  const level = new GroupLevel({ id, version: '', holds: false }, machine);
  level.attach(node, () => ({ id, version: '', level: RULES_NEWEST, holds: false, isConnected: true }));
  const clock = new JournalClock({ wallMs: Date.now, elapsedMs: Date.now });
  const member = createMember({
    group: new JournalGroup(node, level, ''),
    machine,
    clock,
    log,
    maxMessageBytes: 2 ** 24,
    rebuildDelayMs: 5,
    isStopping: () => false,
    refusal: ignore,
    rendererFor: ignore,
    observer: ignore,
    onOverlay: ignore,
    hasProvider,
    security: {
      enforced: true,
      memberChannel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false }),
      refused: ignore,
    },
    keys: { get: ignore, encrypt: () => Promise.reject(new Error('this journal has no keys')) },
  });
  let duringNextPlan: (() => Promise<unknown>) | undefined;
  const contacts = async () => {
    const work = duringNextPlan;
    duringNextPlan = undefined;
    await work?.();
    return new Map<never, never>();
  };
  const server = new RpcServer<Caller>({
    statusOf: member.rpc.failure,
    methods: journalFeature(
      member,
      contacts,
      undefined,
      isEmbedded ? undefined : () => Promise.resolve(undefined),
    ).methods,
    admit: (call) => {
      const [, principal = '', role = ''] = String(call.headers['authorization']).split(/[ :]/u);
      const identity = {
        kind: 'user',
        principal,
        principalType: 'Human',
        roles: [role],
        expiresAtMs: Infinity,
      } as const;
      return { type: 'admitted', identity, expiresAtMs: Infinity };
    },
  });
  const endpoints = [`127.0.0.1:${(await server.listen('127.0.0.1', 0)).port}`];
  onTestFinished(async () => {
    await server.close();
    await member.close();
    await node.stop();
  });
  await vi.waitUntil(member.leads, { interval: 1, timeout: 30_000 });
  await node.propose(
    encodeCommand({ command: { type: 'RaiseFeatureLevel' }, rules: RULES_NEWEST, time: clock.timestamp() }),
  );
  return {
    state: machine.state,
    as(name: string, role: string): JournalClient {
      const client = new JournalClient({ endpoints, token: `${name}:${role}` });
      onTestFinished(() => client.close());
      return client;
    },
    /** Runs while the planner waits for the contacts of the nodes. */
    whilePlanning(work: () => Promise<unknown>): void {
      duringNextPlan = work;
    },
  };
}
