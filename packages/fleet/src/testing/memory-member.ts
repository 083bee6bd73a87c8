/** One member with the real Raft node, journal and fleet. Only its disks, its ports and its clock are simulated. */
import { credentials, type MethodDefinition } from '@grpc/grpc-js';
import type { User } from '@pact-journal/journal-auth';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { RULES_NEWEST, type JournalState } from '@pact-journal/journal-state';
import {
  createMember,
  GroupLevel,
  JournalClock,
  JournalGroup,
  JournalMachine,
  methodsOf,
  runLeaderJobs,
  type MemberLog,
} from '@pact-journal/journal/internal/member';
import { RaftNode, type NodeId, type RaftNodeOptions } from '@pact-journal/raft-core';
import { IncomingCall, RpcError, type RpcMethods } from '@pact-journal/rpc-server';
import { createFleet, type FleetParts } from '../create-fleet.ts';
import type { DataFiles } from '../data-files.ts';
import type { FleetHost, NodeRequest } from '../host.ts';
import { routerOf } from '../requests/router.ts';
import type { SimulatedTimers } from './simulated-timers.ts';

export interface MemoryMemberOptions extends Pick<FleetHost, 'askMember' | 'dataFiles'> {
  readonly id: NodeId;
  readonly raft: Pick<
    RaftNodeOptions<unknown>,
    'bootstrap' | 'clock' | 'logStore' | 'snapshotStore' | 'tickIntervalMs' | 'transport'
  >;
  readonly timers: SimulatedTimers;
  readonly hasSilentMembers: () => boolean;
  /** Replaces the default, which enforces the roles of the callers that a test names. */
  readonly security?: Partial<FleetHost['security']> | undefined;
  readonly waitMs?: number | undefined;
  /** The test takes the steps of rollouts itself. */
  readonly isManual?: boolean | undefined;
  /** Receives each warning and error. */
  readonly onWarning: (message: string, fields: object) => void;
}

const MESSAGE_BYTES_MAX = 16 * 2 ** 20;
const CONNECTIONS_MAX = 200_000;

const ignore = (): undefined => undefined;
const lacking = (what: string) => (): Promise<never> =>
  Promise.reject(new Error(`a member in memory has no ${what}`));

export const aUser = (principal: string, role = 'pact-platform-admin'): User => ({
  kind: 'user',
  principal,
  principalType: 'Human',
  roles: [role],
  expiresAtMs: Infinity,
});

/** The files survive a restart of their member. */
export function memoryFiles(): DataFiles {
  const contents = new Map<string, string>();
  return {
    pathOf: (name) => name,
    read: (name) => Promise.resolve(contents.get(name)),
    replace: (name, content) => Promise.resolve(void contents.set(name, [...content].join(''))),
  };
}

function logOf({ onWarning }: MemoryMemberOptions): MemberLog {
  const warn: MemberLog['warn'] = (fields, message) => onWarning(message, fields);
  return { debug: ignore, info: ignore, warn, error: warn, isLevelEnabled: () => false };
}

async function hostOf(options: MemoryMemberOptions, signal: AbortSignal): Promise<FleetHost> {
  const { askMember, dataFiles, hasSilentMembers, id, raft, timers, waitMs } = options;
  const machine = new JournalMachine();
  const node = await RaftNode.start({ ...raft, id, stateMachine: machine, randomSeed: id });
  const level = new GroupLevel({ id, version: '', holds: false }, machine);
  level.attach(node, (each) => ({
    id: each,
    version: '',
    level: RULES_NEWEST,
    holds: false,
    isConnected: true,
  }));
  const security: FleetHost['security'] = {
    enforced: true,
    memberChannel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false }),
    refused: ignore,
    bind: () => false,
    isCurrent: () => true,
    endRevoked: ignore,
    nameAuthorities: ignore,
    ...options.security,
  };
  return createMember({
    group: new JournalGroup(node, level, 'memory'),
    machine,
    clock: new JournalClock({ wallMs: () => timers.wallMs(), elapsedMs: () => timers.now() }),
    timers,
    log: logOf(options),
    security,
    hasProvider: security.enforced,
    keys: { get: ignore, encrypt: lacking('keys') },
    signer: { keyIn: lacking('signer'), sign: lacking('signer') },
    settings: {
      clusterId: 'memory',
      maxBootStreams: CONNECTIONS_MAX,
      maxSubscribers: CONNECTIONS_MAX,
      maxWaits: CONNECTIONS_MAX,
      waitMs,
    },
    maxMessageBytes: MESSAGE_BYTES_MAX,
    rebuildDelayMs: 0,
    dataFiles,
    askMember,
    hasSilentMembers,
    signal,
    isStopping: () => signal.aborted,
    refusal: ignore,
    rendererFor: ignore,
    reportScript: () => new Uint8Array(),
    observer: ignore,
    onOverlay: ignore,
    onBootCallEnd: ignore,
  });
}

/** As the leader, it runs only the driver of the rollouts. A test that needs other work in the background starts that feature itself. */
export class MemoryMember {
  readonly host: FleetHost;
  readonly parts: FleetParts;
  readonly methods: RpcMethods<Caller>;
  /** Answers a request of a node. */
  readonly serve: (request: NodeRequest) => void;
  readonly #stopping: AbortController;
  readonly #endJobs: () => void;

  private constructor(host: FleetHost, stopping: AbortController, isManual: boolean) {
    this.host = host;
    this.parts = createFleet(host);
    this.methods = methodsOf(this.parts.features);
    this.serve = routerOf(host, this.parts.features);
    this.#stopping = stopping;
    this.#endJobs = runLeaderJobs(host, [{ jobs: isManual ? [] : [this.parts.driver] }]);
  }

  static async start(options: MemoryMemberOptions): Promise<MemoryMember> {
    const stopping = new AbortController();
    return new MemoryMember(await hostOf(options, stopping.signal), stopping, options.isManual === true);
  }

  get state(): JournalState {
    return this.host.journal();
  }

  get isRunning(): boolean {
    return !this.#stopping.signal.aborted;
  }

  /** Calls a method with one response, through its encoding and the table of roles. Rejects with the `RpcError` that a client would get. */
  async call<Request, Response>(
    caller: Caller,
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { path } = method;
    const found = this.methods[path];
    if (found?.type !== 'unary') throw new TypeError(`${path} is no method with one response`);
    const origin = {
      address: undefined,
      share: caller,
      startedMs: 0,
      statusCode: undefined,
      onceClosed: ignore,
    };
    try {
      const call = new IncomingCall(origin, { ':path': path }, caller);
      return method.responseDeserialize(
        Buffer.from(await found.handle(method.requestSerialize(request), call)),
      );
    } catch (error) {
      const { code, message, trailers } = this.host.rpc.failure(error, path);
      throw new RpcError(code, message, trailers, { cause: error });
    }
  }

  /** Ends the waits of its nodes. Idempotent. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    this.#stopping.abort();
    this.#endJobs();
    await Promise.all(this.parts.features.map(async ({ stop }) => await stop?.()));
    await this.host.close();
    await this.host.group.node.stop();
  }
}
