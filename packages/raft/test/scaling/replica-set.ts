/** Replicas with the real nodes and the real rules for founding, joining and leaving. Time, disks, the network and DNS are simulated. */
import { RaftNode, toNodeId } from '@pact-journal/raft-core';
import type { NodeId } from '@pact-journal/raft-core';
import {
  LedgerStateMachine,
  ManualClock,
  MemoryLogStore,
  MemoryNetwork,
  MemorySnapshotStore,
} from '@pact-journal/raft-core/testing';
import { GroupMembership } from '../../src/group-membership.ts';
import { askForReport, encodeReport, REPORT } from '../../src/health/member-report.ts';
import { leaveAtStop } from '../../src/leave-group.ts';
import { answerCall, askToJoin, askToLeave, relayToLeader } from '../../src/member-calls.ts';
import { REPLICA_LOST_MS } from '../../src/options.ts';
import { FoundingGuard } from '../../src/replicas/founding-guard.ts';
import { foundersOf, replicaOf } from '../../src/replicas/replica-options.ts';
import type { Replicas } from '../../src/replicas/replica-options.ts';

/** A wrong response of DNS: an old address, no record, or an error. */
export type DnsFault = 'stale' | 'missing' | 'failing';

interface Replica {
  readonly node: RaftNode<number>;
  readonly ledger: LedgerStateMachine;
  readonly leave: () => Promise<void>;
  readonly disconnect: () => Promise<void>;
}

export const FOUNDERS = 3;

export class ReplicaSet {
  readonly clock = new ManualClock();
  readonly running = new Map<number, Replica>();
  readonly fatalErrors: string[] = [];
  /** Applies to replicas that start from now on. */
  founding: Replicas['founding'] = 'auto';
  readonly network: MemoryNetwork;
  readonly #volumes = new Map<number, { logStore: MemoryLogStore; snapshotStore: MemorySnapshotStore }>();
  readonly #dns = new Map<string, { fault: DnsFault }>();
  #nextSeed: number;

  constructor(seed: number) {
    this.#nextSeed = seed * 1000;
    this.network = new MemoryNetwork({ clock: this.clock, randomSeed: seed });
  }

  async start(number: number): Promise<void> {
    const { clock } = this;
    const id = toNodeId(number);
    const replicas = { address: 'r-{n}:1', founders: FOUNDERS, founding: this.founding };
    const [members, own] = [foundersOf(replicas), replicaOf(replicas, id)];
    const volume = this.#volumes.get(id) ?? {
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
    };
    this.#volumes.set(id, volume);
    const [ledger, transport, caller] = [
      new LedgerStateMachine(),
      this.network.transport(id),
      this.#callerOf(id),
    ];
    const guard = new FoundingGuard({
      id,
      replicas,
      knowsGroup: async (replica) => (await askForReport(caller, replica.id, 2_000)).knowsGroup,
      hasRecord: (host) => this.#hasRecord(id, Number(host.slice(2)) + 1),
    });
    const node = await RaftNode.start({
      ...{ id, clock, transport, ...volume, stateMachine: ledger, ownAddress: own },
      ...(id <= FOUNDERS
        ? { bootstrap: { members, mayFound: () => guard.obstacle === undefined } }
        : { initialPeers: members }),
      ...{ tickIntervalMs: 250, electionTicks: 4, commitIndexDelayMs: 0, stopHandoverMs: 0 },
      ...{ snapshotIntervalEntries: 40, logRetentionEntries: 20, randomSeed: (this.#nextSeed += 1) },
    });
    const isRunning = () => this.running.get(id)?.node === node;
    node.on('fatal', ({ error }) => isRunning() && this.fatalErrors.push(`member ${id}: ${error.message}`));
    const membership = new GroupMembership({
      ...{ node, members, hasReplicas: true, removeLostAfterMs: REPLICA_LOST_MS },
      askToJoin: (to) => askToJoin(caller, to, own.address),
      now: () => clock.now(),
    });
    let isStopping = false;
    clock.setTimer(1_000, function tick() {
      if (!isRunning() || isStopping) return;
      if (node.status().participation.waiting === 'bootstrapping') void guard.check();
      void membership.tick();
      clock.setTimer(1_000, tick);
    });
    const leave = async () => {
      isStopping = true;
      if (id <= FOUNDERS) return;
      await leaveAtStop({
        node,
        clock,
        configured: members,
        askToLeave: (to) => askToLeave(caller, to),
        explain: () => '',
      });
    };
    this.running.set(id, { node, ledger, leave, disconnect: () => transport.stop() });
  }

  /** Like SIGTERM. */
  async stop(id: number): Promise<void> {
    await this.running
      .get(id)
      ?.leave()
      .catch(() => undefined);
    this.kill(id);
  }

  kill(id: number): void {
    const [replica, volume] = [this.running.get(id), this.#volumes.get(id)];
    if (replica === undefined || volume === undefined) return;
    this.running.delete(id);
    this.#volumes.set(id, { logStore: volume.logStore.crash(), snapshotStore: volume.snapshotStore.crash() });
    void replica.disconnect();
    void replica.node.stop();
    // A real transport notices the closed connection.
    for (const other of this.running.keys()) this.network.send(toNodeId(other), toNodeId(id), []);
  }

  loseVolume(id: number): void {
    this.#volumes.delete(id);
  }

  /** For a while, `from` gets a wrong response for the name of `to`, and so cannot reach it. */
  misresolve(from: number, to: number, fault: DnsFault, forMs: number): void {
    const [key, entry] = [`${from} ${to}`, { fault }];
    this.#dns.set(key, entry);
    this.network.block(toNodeId(from), toNodeId(to));
    this.clock.setTimer(forMs, () => {
      if (this.#dns.get(key) !== entry) return;
      this.#dns.delete(key);
      this.network.unblock(toNodeId(from), toNodeId(to));
    });
  }

  get isDnsRight(): boolean {
    return this.#dns.size === 0;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.setTimer(ms, resolve));
  }

  #hasRecord(from: number, to: number): Promise<boolean> {
    const fault = this.#dns.get(`${from} ${to}`)?.fault;
    if (fault === 'failing') return Promise.reject(new Error('EAI_AGAIN'));
    return Promise.resolve(fault === undefined ? this.running.has(to) : fault === 'stale');
  }

  #callerOf(from: NodeId): Parameters<typeof askToJoin>[0] {
    const answer = async (to: NodeId, request: Uint8Array) => {
      const node = this.running.get(to)?.node;
      if (node === undefined || this.#dns.has(`${from} ${to}`)) throw new Error('no connection');
      if (request[0] === REPORT) return encodeReport(node.status(), to <= FOUNDERS);
      return await (relayToLeader(node, this.#callerOf(to), from, request) ??
        answerCall(node, from, request));
    };
    return {
      call: (to, request, timeoutMs) =>
        new Promise((resolve, reject) => {
          const cancel = this.clock.setTimer(timeoutMs, () => reject(new Error('no response')));
          void answer(to, request).then(resolve, reject).finally(cancel);
        }),
    };
  }
}
