/** A member in this process with the real services on a port. The test controls its clock, and takes the steps of its rollouts. */
import { hash } from 'node:crypto';
import {
  MemoryGroup,
  MemoryNode,
  SimulatedTimers,
  type MemoryMember,
  type OpenWait,
} from '@pact-journal/fleet/internal/testing';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import { journal } from '@pact-journal/journal-proto';
import {
  canonicalJson,
  RULES_NEWEST,
  SYSTEM_IDENTITY,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import { byPath, statusMethods } from '@pact-journal/journal/internal/member';
import { RpcServer } from '@pact-journal/rpc-server';
import { expect, vi } from 'vitest';
import { runHere, type CliResult } from '../../packages/journal-cli/test/run-cli.ts';

/** A merge builds parts of entries. If their keys are out of order, `verify` rejects the journal for good. */
function expectSoundHashes(state: JournalState): void {
  let previous = `sha256:${hash('sha256', '')}`;
  for (const { hash: stored, ...entry } of state.entries({})) {
    expect(stored, JSON.stringify(entry)).toBe(`sha256:${hash('sha256', previous + canonicalJson(entry))}`);
    previous = stored;
  }
}

export interface MemoryJournal {
  readonly member: MemoryMember;
  readonly state: JournalState;
  readonly endpoint: string;
  readonly run: (line: string, terminal?: boolean) => Promise<CliResult>;
  /** Sends a report of a node, and resolves with the HTTP status. */
  readonly post: (node: string, route: string, body: object | string) => Promise<number>;
  /** Resolves when the running nodes have the newest entry. */
  readonly settle: () => Promise<void>;
  /** Advances the clock, and ends the TTLs and requests that are due. */
  readonly pass: (minutes: number) => Promise<void>;
  readonly step: (
    id: number,
    step: 'enlist' | 'invite' | 'wave' | 'pass' | 'complete' | 'undo',
    nodes?: readonly string[],
  ) => Promise<unknown>;
  /** Starts `pact-node` on these nodes, and stops it on all others. Half a minute passes if one stops. */
  readonly setRunning: (nodes: readonly string[]) => Promise<void>;
  readonly submit: (command: JournalCommand) => Promise<unknown>;
  readonly stop: () => Promise<void>;
}

/** Keeps these nodes waiting for their changes, as soon as they have a virtual cluster. They take each bundle, and check nothing. */
function following(member: MemoryMember, first: readonly string[]) {
  const waits = new Map<string, OpenWait>();
  let wanted = first;
  const follow = (name: string): void => {
    waits.delete(name);
    if (!wanted.includes(name) || member.state.assignment(name) === undefined || !member.isRunning) return;
    const node = new MemoryNode(name, () => member);
    const { sequence: applied, stamp } = node.fetch().header;
    const progress = { stamp, applied, problems: [], level: RULES_NEWEST, boot: 'b1' };
    waits.set(
      name,
      node.wait(progress, () => follow(name)),
    );
  };
  const connect = (): void => wanted.filter((name) => !waits.has(name)).forEach(follow);
  member.host.machine.onChanges(connect);
  /** Returns true if a node has stopped. */
  return (names: readonly string[]): boolean => {
    const stopped = [...waits].filter(([name]) => !names.includes(name));
    wanted = names;
    for (const [name, wait] of stopped) {
      wait.close();
      waits.delete(name);
    }
    connect();
    return stopped.length > 0;
  };
}

function serverOf({ host, methods }: MemoryMember, security: Security | undefined) {
  const details = { alarms: [], certificates: [], disk: undefined, insecure: true };
  const enrolled = {
    registry: () => host.journal().registry,
    find: () => Promise.resolve(),
    catchUp: () => host.lag.catchUp(),
  };
  const admit = security?.admit(
    () => [],
    enrolled,
    () => false,
  );
  const cluster = statusMethods(host, {
    details: () => Promise.resolve(details),
    hasBackup: () => false,
    startedMs: 0,
  });
  return new RpcServer({
    ...security?.clientTls(),
    ...(admit && { admit }),
    statusOf: host.rpc.failure,
    methods: { ...methods, ...byPath(journal.ClusterServiceDefinition, cluster) },
  });
}

/** `running`: the nodes that run pact-node. With `security`, the port has TLS, and callers need credentials. */
export async function memoryJournal(
  running: readonly string[] = [],
  security?: Security,
): Promise<MemoryJournal> {
  const timers = new SimulatedTimers(Date.now());
  const group = await MemoryGroup.start({
    timers,
    security: { enforced: security !== undefined },
    waitMs: Infinity,
    isManual: true,
  });
  const member = group.leader;
  const { host, state } = member;
  // A command waits for the driver's first look at its rollout, and no driver runs here.
  vi.spyOn(member.parts.driver, 'verdictOf').mockImplementation(({ change }) => ({
    nodes: new Map(state.review.nodesSeeing(change).map((name) => [name, { state: 'pending', output: '' }])),
    waitsFor: 'the test',
  }));
  const setRunning = following(member, running);
  const server = serverOf(member, security);
  const endpoint = `127.0.0.1:${String((await server.listen('127.0.0.1', 0)).port)}`;
  return {
    member,
    state,
    endpoint,
    async run(line, terminal = false) {
      await timers.settle();
      return runHere(line.trim().split(/ +/u), { env: { PACT_ENDPOINT: endpoint }, terminal });
    },
    async post(node, route, body) {
      const text = typeof body === 'string' ? body : JSON.stringify(body);
      const response = new MemoryNode(node, () => member).post(route, text);
      // The member collects reports for a moment.
      await timers.advance(1_000);
      return response;
    },
    settle: () => timers.settle(),
    async pass(minutes) {
      await timers.advance(minutes * 60_000);
      for (const command of state.dueExpirations(host.clock.timestamp()))
        await host.writer.submitOwn(command);
    },
    step: (rollout, step, nodes) =>
      host.writer.submitOwn({
        type: 'StepRollout',
        author: SYSTEM_IDENTITY,
        rollout: { id: rollout, step },
        ...(nodes && { nodes }),
      }),
    setRunning: async (nodes) => void (await timers.advance(setRunning(nodes) ? 30_000 : 0)),
    submit: (command) => host.writer.submitOwn(command),
    async stop() {
      await server.close();
      await group.stop();
      expectSoundHashes(state);
    },
  };
}
