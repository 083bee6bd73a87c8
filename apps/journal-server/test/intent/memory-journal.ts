/** A journal in this process with the real services. The test controls its clock, and ends its rollouts. */
import { hash } from 'node:crypto';
import { credentials } from '@grpc/grpc-js';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import { journal } from '@pact-journal/journal-proto';
import {
  canonicalJson,
  encodeCommand,
  RULES_NEWEST,
  SYSTEM_IDENTITY,
  type Change,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import {
  byPath,
  createMember,
  GroupLevel,
  JournalClock,
  journalFeature,
  JournalGroup,
  JournalMachine,
  statusMethods,
} from '@pact-journal/journal/internal/member';
import { RaftNode, systemClock, toNodeId } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { RpcServer } from '@pact-journal/rpc-server';
import { expect, vi } from 'vitest';
import type { ServerMember } from '../../src/server/member.ts';
import { rolloutService, type RolloutServiceOptions } from '../../src/server/rollouts/rollout-service.ts';
import { runHere, type CliResult } from '../cli/run-cli.ts';

/** A merge builds parts of entries. If their keys are out of order, `verify` rejects the journal for good. */
function expectSoundHashes(state: JournalState): void {
  let previous = `sha256:${hash('sha256', '')}`;
  for (const { hash: stored, ...entry } of state.entries({})) {
    expect(stored, JSON.stringify(entry)).toBe(`sha256:${hash('sha256', previous + canonicalJson(entry))}`);
    previous = stored;
  }
}

export interface MemoryJournal {
  readonly state: JournalState;
  readonly endpoint: string;
  readonly run: (line: string, terminal?: boolean) => Promise<CliResult>;
  /** Advances the clock, and ends the TTLs and requests that are due. */
  readonly pass: (minutes: number) => Promise<void>;
  readonly step: (
    id: number,
    step: 'enlist' | 'invite' | 'wave' | 'pass' | 'complete' | 'undo',
    nodes?: readonly string[],
  ) => Promise<unknown>;
  readonly submit: (command: JournalCommand) => Promise<unknown>;
  readonly stop: () => Promise<void>;
}

const ignore = (): undefined => undefined;
const noNodes = (): Promise<Map<never, never>> => Promise.resolve(new Map<never, never>());

/**
 * `running`: the nodes that count as running pact-node. A test can change the list. With `security`, the port has TLS, and
 * callers need credentials.
 */
export async function memoryJournal(
  running: readonly string[] = [],
  hasSubmit = true,
  security?: Security,
): Promise<MemoryJournal> {
  const contact = { agoMs: 0, follows: true, hasLeft: false, lacksRendering: false, problems: [] };
  const contacts = () => new Map(running.map((nodeId) => [nodeId, { contact: { ...contact, nodeId } }]));
  const [id, machine] = [toNodeId(1), new JournalMachine()];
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
  const level = new GroupLevel({ id, version: '', holds: false }, machine, () => 'named');
  level.attach(node, () => ({ id, version: '', level: RULES_NEWEST, holds: false, isConnected: true }));
  let nowMs = Date.now();
  const clock = new JournalClock({ wallMs: () => nowMs, elapsedMs: () => nowMs });
  const member = createMember({
    ...{
      group: new JournalGroup(node, level, ''),
      machine,
      clock,
      maxMessageBytes: 2 ** 24,
      rebuildDelayMs: 5,
    },
    ...{ isStopping: () => false, refusal: ignore, rendererFor: ignore, observer: ignore, onOverlay: ignore },
    log: { debug: ignore, info: ignore, warn: ignore, error: console.error, isLevelEnabled: () => false },
    hasProvider: security !== undefined,
    security: security ?? {
      enforced: false,
      memberChannel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false }),
      refused: ignore,
    },
    keys: { get: ignore, encrypt: () => Promise.reject(new Error('this journal has no keys')) },
  });
  const details = { alarms: [], certificates: [], disk: undefined, insecure: true };
  const allNodes = () =>
    Array.from(machine.state.nodes(), (summary) => ({
      summary,
      version: -1,
      ...contacts().get(summary.node_id),
    }));
  const withoutNodes = {
    slurm: { all: [] },
    driver: {
      jobsEndOf: ignore,
      verdictOf: ({ change }: { change: Change }) => ({
        nodes: new Map(
          machine.state.review.nodesSeeing(change).map((name) => [name, { state: 'pending', output: '' }]),
        ),
        waitsFor: 'the test',
      }),
    },
    fleet: { byName: noNodes, all: () => Promise.resolve({ nodes: allNodes(), silentMembers: [] }) },
    outputs: { readerOf: () => String },
    undos: { statusOf: ignore },
  };
  const { methods } = journalFeature(
    member,
    () => Promise.resolve(contacts()),
    undefined,
    () => Promise.resolve(undefined),
  );
  const served = Object.entries(methods).filter(([path]) => hasSubmit || !path.endsWith('/SubmitChange'));
  const enrolled = {
    registry: () => machine.state.registry,
    find: () => Promise.resolve(),
    catchUp: () => member.lag.catchUp(),
  };
  const admit = security?.admit(
    () => [],
    enrolled,
    () => false,
  );
  const server = new RpcServer({
    ...security?.clientTls(),
    ...(admit && { admit }),
    statusOf: member.rpc.failure,
    methods: {
      ...Object.fromEntries(served),
      ...byPath(
        journal.ClusterServiceDefinition,
        statusMethods(member, {
          details: () => Promise.resolve(details),
          hasBackup: () => false,
          startedMs: 0,
        }),
      ),
      ...byPath(
        journal.RolloutServiceDefinition,
        rolloutService(member as unknown as ServerMember, withoutNodes as unknown as RolloutServiceOptions),
      ),
    },
  });
  const endpoint = `127.0.0.1:${String((await server.listen('127.0.0.1', 0)).port)}`;
  await vi.waitUntil(member.leads, { interval: 1, timeout: 30_000 });
  await node.propose(
    encodeCommand({ command: { type: 'RaiseFeatureLevel' }, rules: RULES_NEWEST, time: clock.timestamp() }),
  );
  return {
    state: machine.state,
    endpoint,
    run: (line, terminal = false) =>
      runHere(line.trim().split(/ +/u), { env: { PACT_ENDPOINT: endpoint }, terminal }),
    async pass(minutes) {
      nowMs += minutes * 60_000;
      for (const command of machine.state.dueExpirations(clock.timestamp()))
        await member.writer.submitOwn(command);
    },
    step: (rollout, step, nodes) =>
      member.writer.submitOwn({
        type: 'StepRollout',
        author: SYSTEM_IDENTITY,
        rollout: { id: rollout, step },
        ...(nodes && { nodes }),
      }),
    submit: (command) => member.writer.submitOwn(command),
    async stop() {
      await server.close();
      await member.close();
      await node.stop();
      expectSoundHashes(machine.state);
    },
  };
}
