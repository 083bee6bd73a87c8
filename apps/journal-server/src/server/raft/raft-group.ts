/** This member's part in the cluster: storage, network and state machine of one RaftNode. */
import { existsSync } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { CommandResult } from '@pact-journal/journal-state';
import { COMMAND_SIZE_BYTES_MAX, OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import {
  RaftError,
  RaftNode,
  toLogIndex,
  isRaftError,
  toNodeId,
  toTerm,
  type Member,
  type SnapshotChunkRef,
  type SnapshotSource,
  type StoredSnapshot,
} from '@pact-journal/raft-core';
import { silentMembers } from '@pact-journal/raft-core/internal/health';
import { ConnectionAcceptor } from '@pact-journal/rpc-server';
import {
  defaultTimings,
  GrpcTransport,
  type CallerRefusalCounts,
  type TransportEvent,
} from '@pact-journal/raft-grpc';
import { openWalStorage, type DirectorySnapshotStore, type WalStorage } from '@pact-journal/wal-storage';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import { makeDirectory } from '@pact-journal/utilities/internal/system';
import {
  GroupLevel,
  JournalGroup,
  type JournalClock,
  type JournalMachine,
  type MemberLevel,
  type SnapshotFacts,
} from '@pact-journal/journal/internal/member';
import { formatAddress, type ServerConfig } from '../../config/index.ts';
import type { Alarms } from '../alarms/alarms.ts';
import { ServerError } from '../lifecycle/errors.ts';
import { refuseForeignDirectory } from '../lifecycle/foreign-directory.ts';
import { refuseHeldLevel } from '../lifecycle/held-level.ts';
import { refuseOtherMember } from '../lifecycle/other-member.ts';
import { FoundingVeto } from './founding/founding-veto.ts';
import { askForMembers, askToJoin } from './joining.ts';
import type { Voters } from './leader-watch.ts';
import type { Logger } from '../lifecycle/log.ts';
import { logDataLoss, logOutdatedFounders } from './member-participation.ts';
import { founders, ownAddress, readdress, selfMember } from './members.ts';
import { MembershipChanges } from './membership-changes.ts';
import { portLimits, limitsOf } from '../rpc/port-limits.ts';
import { PeerEventLog } from './peer-events.ts';
import { readdressed } from './readdressed-transport.ts';
import type { SilentMember } from './silent-members.ts';

/** The format of the data directory at today's feature levels. */
const DIRECTORY_FORMAT = 3;

export interface RaftGroupOptions {
  readonly config: ServerConfig;
  readonly machine: JournalMachine;
  readonly log: Logger;
  readonly version: string;
  readonly alarms: Alarms;
  readonly clock: JournalClock;
  readonly security: Pick<Security, 'peerTransport' | 'renewsPeer' | 'memberChannel' | 'tooManyConnections'>;
  /** Called when a file of the log or a snapshot is damaged. The node replaces it. */
  readonly onDamage?: (message: string) => void;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

export class RaftGroup extends JournalGroup {
  readonly changes: MembershipChanges;
  readonly founding: FoundingVeto;
  readonly #config: ServerConfig;
  readonly snapshots: DirectorySnapshotStore;
  readonly logStore: Pick<WalStorage['log'], 'firstIndex' | 'entries' | 'shortage' | 'endFile' | 'purge'>;
  /** Resolves when a write waits for room on the disk or for a file descriptor for the first time. */
  readonly waitsForRoom: Promise<void>;
  readonly #self: Member;
  readonly #joiner: Parameters<typeof askToJoin>[0];
  readonly #transport: GrpcTransport;

  private constructor(
    node: RaftNode<CommandResult>,
    {
      transport,
      storage,
      waitsForRoom,
      level,
      founding,
    }: {
      transport: GrpcTransport;
      storage: WalStorage;
      waitsForRoom: Promise<void>;
      level: GroupLevel;
      founding: FoundingVeto;
    },
    options: RaftGroupOptions,
  ) {
    const { config, version } = options;
    super(node, level, config.cluster.id, readdress(config));
    this.founding = founding;
    this.snapshots = storage.snapshots;
    this.logStore = storage.log;
    this.waitsForRoom = waitsForRoom;
    this.#transport = transport;
    this.#config = config;
    this.#self = selfMember(config, version);
    // The library's advice names its own options and methods. Operators get theirs from the alarms.
    node.problems.configure({ explainsCalls: false });
    node.on('roleChange', ({ role }) => {
      // The new leader may commit what was proposed here. This member learns of it only when it can write its log again.
      const shortage = this.shortage();
      if (role !== 'leader' && shortage !== undefined) node.abandonProposals(0, shortage);
    });
    this.#joiner = joinerOf(options);
    this.changes = new MembershipChanges(node, {
      whoLeads: () => this.whoLeads(),
      isSoleVoter: () => this.isSoleVoter(),
      members: () => this.facts().members,
      transferLeadership: () => this.transferLeadership(undefined),
    });
  }

  /**
   * Recovers the data directory and joins the cluster. If this member has its own journal, but the configuration lists
   * other members, an empty journal is put aside. Otherwise throws `misconfigured`.
   */
  static async start(options: RaftGroupOptions): Promise<RaftGroup> {
    const group = await RaftGroup.#open(options);
    const { config, log, machine } = options;
    const others = config.cluster.members.filter(({ id }) => id !== config.node.id).map(({ id }) => id);
    if (others.length === 0 || !group.isSoleVoter() || group.node.status().members.length > 1) return group;
    await group.leads();
    const { entryCount, operationCount } = machine.state;
    const isEmpty = entryCount === 0 && operationCount === 0;
    await group.node.stop();
    const { dataDir } = config.node;
    if (!isEmpty) {
      throw new ServerError(
        'misconfigured',
        `${dataDir} contains a journal with this member only, but cluster.members also lists ${others.join(', ')}. ` +
          'Remove the list and start this member. Then start the others with --join and an empty data directory, and promote each with "pact-journal member promote ID"',
      );
    }
    const aside = join(dataDir, `raft.unused-${String(Date.now())}`);
    await rename(join(dataDir, 'raft'), aside);
    log.warn(
      { aside },
      'this member started alone earlier, and its journal is empty: starting again with cluster.members',
    );
    return RaftGroup.#open(options);
  }

  static async #open(options: RaftGroupOptions): Promise<RaftGroup> {
    const { config, machine, log, version } = options;
    const { dataDir, id } = config.node;
    await refuseForeignDirectory(dataDir, log);
    await refuseOtherMember(config);
    const isNew = !existsSync(join(dataDir, 'raft'));
    await makeDirectory(dataDir);
    let outOfRoom = (): void => undefined;
    const waitsForRoom = new Promise<void>((resolve) => {
      outOfRoom = resolve;
    });
    const level = new GroupLevel({ id, version, holds: config.cluster.holdFeatureLevel }, machine);
    const storage: WalStorage = openWalStorage({
      dataDir,
      clusterId: config.cluster.id,
      nodeId: id,
      entriesPerFile: config.storage.entriesPerFile,
      // Commands are canonical JSON on one line.
      payload: 'json',
      // The store never lowers the format, so 1 keeps the directory readable for the release that has written it.
      format: () => (isNew || level.levels.hasRisen ? DIRECTORY_FORMAT : 1),
      onWarning: ({ message, ...where }) => {
        log.warn(where, message);
        if (where.code === 'writesPaused') outOfRoom();
        if (where.code === 'fileDamaged') options.onDamage?.(message);
        if (storage.log.shortage !== 'tooManyFiles') options.alarms.clear('tooManyFiles');
        else if (where.code === 'writesPaused') options.alarms.raise('tooManyFiles', message);
      },
    });
    machine.keepHistoryIn(storage.snapshots);
    const joining = isNew && config.cluster.join.length > 0;
    const initialPeers = joining ? await askForMembers(joinerOf(options)) : undefined;
    const bootstrap = founders(config, version);
    const address = ownAddress(config);
    const { heartbeatInterval, electionTimeout, maxPendingSize } = config.raft;
    const peerLog = new PeerEventLog(options.alarms, log);
    const { clock } = options;
    const transport = transportFor(options, level, (event) => {
      if (event.type === 'peerTime') clock.peerSaid(event.peer, event.timeMs);
      peerLog.observe(event);
    });
    const founding = new FoundingVeto({ ...options, channel: joinerOf(options).channel });
    const node = await RaftNode.start<CommandResult>({
      id: toNodeId(id),
      logStore: storage.log,
      snapshotStore: storage.snapshots,
      stateMachine: machine,
      transport: config.cluster.readdress ? readdressed(transport, readdress(config)) : transport,
      ...(bootstrap === undefined ? {} : { bootstrap: { ...bootstrap, vetoes: founding.vetoes } }),
      ...(initialPeers === undefined ? {} : { initialPeers }),
      ...(address === undefined ? {} : { ownAddress: address }),
      tickIntervalMs: heartbeatInterval,
      heartbeatTicks: 1,
      electionTicks: Math.round(electionTimeout / heartbeatInterval),
      proposalMaxBytes: COMMAND_SIZE_BYTES_MAX,
      pendingProposalsMaxBytes: maxPendingSize,
      snapshotIntervalEntries: config.storage.snapshotIntervalEntries,
      snapshotIntervalBytes: config.storage.snapshotIntervalSize,
      logRetentionEntries: config.storage.retainedEntries,
      logRetentionBytes: config.storage.snapshotIntervalSize,
    });
    try {
      if (config.cluster.holdFeatureLevel) refuseHeldLevel(machine.state, storage.log, version);
    } catch (error) {
      await node.stop();
      throw error;
    }
    level.attach(node, (each) => (each === id ? level.levels.self : levelOfPeer(each, transport)));
    logDataLoss(node, log);
    if (bootstrap !== undefined) logOutdatedFounders(node, bootstrap.members, log);
    founding.watch(node);
    if (bootstrap?.members.length === 1) {
      await founding.settled(node).catch(async (error: unknown) => {
        await node.stop();
        // `restore` needs an empty directory.
        if (isNew && node.status().groupId === '') await rm(join(dataDir, 'raft'), { recursive: true });
        throw error;
      });
    }
    const compareVoters = (): void => {
      clock.votersAre(node.status().confState.voters, id);
    };
    compareVoters();
    node.on('membershipChange', ({ members }) => {
      peerLog.keepOnly(members);
      compareVoters();
    });
    return new RaftGroup(node, { transport, storage, waitsForRoom, level, founding }, options);
  }

  /**
   * Copies the snapshot of another member at `index` into the store of this one, without using it. Returns the snapshot
   * and the number of copied bytes.
   */
  async fetchSnapshot(
    from: number,
    index: number,
    term: number,
    signal: AbortSignal,
  ): Promise<{ readonly stored: StoredSnapshot; readonly fetchedBytes: number }> {
    const { stored, source } = await this.#transport.fetchSnapshot(
      toNodeId(from),
      toLogIndex(index),
      toTerm(term),
      signal,
    );
    let fetchedBytes = 0;
    const counting: SnapshotSource = {
      read: async (sha256, offset, maxBytes) => {
        const bytes = await source.read(sha256, offset, maxBytes);
        fetchedBytes += bytes.length;
        return bytes;
      },
    };
    await this.snapshots.receive(stored, counting, signal);
    return { stored, fetchedBytes };
  }

  /** Returns the other members, with the addresses at which this one reaches them. */
  otherMembers(): readonly Member[] {
    return this.node
      .status()
      .members.filter(({ id }) => id !== this.#self.id)
      .map(this.readdress);
  }

  /** Refused callers at the Raft port, by reason. */
  get refusedCallers(): CallerRefusalCounts {
    return this.#transport.refusedCallers;
  }

  /** Returns the leader, and the voters that this member cannot reach. */
  voters(): Voters {
    const { leaderId, confState, id: self } = this.node.status();
    const missing = confState.voters.flatMap((id) => {
      const { address = '', lastError } = this.#transport.stats(id) ?? {};
      return id === self || lastError === undefined ? [] : [{ id, address }];
    });
    return {
      leaderId,
      voters: confState.voters,
      missing,
      ownAddress: this.#self.address,
      hasGivenWay: this.#hasGivenWay(),
    };
  }

  /** On the leader, returns the members that do not respond now. */
  silentMembers(): readonly SilentMember[] {
    return silentMembers(this.node.status()).map(({ id, address }) => {
      const stats = this.#transport.stats(id);
      return { id, address: stats?.address ?? address, error: stats?.lastError };
    });
  }

  override shortage(): string | undefined {
    const { shortage } = this.logStore;
    if (shortage === undefined) return undefined;
    const { id, dataDir } = this.#config.node;
    return shortage === 'diskFull'
      ? `the disk of member ${String(id)} (${dataDir}) is full: free some space`
      : `no file descriptor is left on member ${String(id)}: increase the limit for open files`;
  }

  /** Requests to join the configured cluster, unless this member is already in it. */
  async joinIfNew(): Promise<void> {
    const isMember = this.node.status().members.some(({ id }) => id === this.#self.id);
    if (this.#config.cluster.join.length > 0 && !isMember) await askToJoin(this.#joiner, this.#self);
  }

  /** Returns true if this member has the only vote, and may use it. */
  isSoleVoter(): boolean {
    const { confState, id } = this.node.status();
    return !this.#hasGivenWay() && confState.voters.length === 1 && confState.voters[0] === id;
  }

  /** Returns true if this member does not lead, because its cluster duplicates an older one, or a restored copy has replaced it. */
  #hasGivenWay(): boolean {
    return this.isDuplicate() || this.node.status().participation.waiting === 'replaced';
  }

  /** Returns true if this member has stopped serving, because its cluster duplicates an older one. */
  isDuplicate(): boolean {
    return this.node.status().participation.waiting === 'duplicate';
  }

  /**
   * Resolves when this member is the leader and has applied everything that was committed before. Also resolves if its cluster
   * has given way to another one, because it will never lead then.
   */
  leads(): Promise<void> {
    const { node } = this;
    return new Promise((resolve, reject) => {
      const finish = (error?: Error): void => {
        endJob();
        node.off('roleChange', check);
        node.off('participationChange', check);
        if (error === undefined) resolve();
        else reject(error);
      };
      const check = (): void => {
        const { lifecycle, fatal } = node.status();
        if (this.#hasGivenWay()) finish();
        else if (lifecycle !== 'running') finish(fatal ?? new RaftError('stopped', 'the node was stopped'));
      };
      const endJob = node.whileLeading(() => finish());
      node.on('roleChange', check);
      node.on('participationChange', check);
      check();
    });
  }

  /** Does nothing if `to` is already the leader. Without `to`, any successor counts. */
  async transferLeadership(to: number | undefined, deadlineMs?: number): Promise<void> {
    if (to === this.#self.id && this.whoLeads() === undefined) return;
    await this.prepareHandover();
    try {
      await this.node.transferLeadership(to === undefined ? undefined : toNodeId(to), deadlineMs);
    } catch (error) {
      const { leaderId = 0 } = this.node.status();
      const hasSuccessor =
        isRaftError(error, 'transferTimeout') && leaderId !== 0 && leaderId !== this.#self.id;
      if (to !== undefined || !hasSuccessor) throw error;
    }
  }

  async snapshot(): Promise<SnapshotFacts> {
    const before = this.snapshots.latest();
    const { meta, manifest, chunks } = await this.node.snapshot();
    const known = new Set([before?.manifest, ...(before?.chunks ?? [])].map((ref) => ref?.sha256));
    const size = (refs: readonly SnapshotChunkRef[]): number =>
      refs.reduce((sum, ref) => sum + ref.sizeBytes, 0);
    const all = [manifest, ...chunks];
    const written = all.filter(({ sha256 }) => !known.has(sha256));
    return { index: meta.index, term: meta.term, sizeBytes: size(all), writtenBytes: size(written) };
  }

  /** Returns the time of the newest snapshot on disk in milliseconds since 1970, or 0. */
  async snapshotTimeMs(): Promise<number> {
    const { snapshot } = this.node.status();
    if (snapshot === undefined) return 0;
    const name = `snap-${String(snapshot.term)}-${String(snapshot.index)}.json`;
    return stat(join(this.#config.node.dataDir, 'raft', 'snapshots', name)).then(
      ({ mtimeMs }) => mtimeMs,
      () => 0,
    );
  }

  /** On the leader: stores the configured addresses in the cluster if they have changed. */
  async persistAddresses(): Promise<void> {
    const changed = this.node.status().members.flatMap((member): readonly Member[] => {
      const { id, address, attributes } = this.readdress(member);
      const same =
        address === member.address &&
        attributes['grpc'] === member.attributes['grpc'] &&
        attributes['metrics'] === member.attributes['metrics'];
      return same ? [] : [{ id, address, attributes: withoutReserved(attributes) }];
    });
    for (const member of changed) await this.node.updateMember(member);
  }
}

function levelOfPeer(id: number, transport: GrpcTransport): MemberLevel {
  const { features, connected = false } = transport.stats(toNodeId(id)) ?? {};
  const [version, holds] = [features?.softwareVersion ?? '', features?.holds ?? false];
  return { id, version, level: features?.level, holds, isConnected: connected };
}

function withoutReserved(attributes: Member['attributes']): Member['attributes'] {
  return Object.fromEntries(Object.entries(attributes).filter(([name]) => !name.startsWith('raft-core:')));
}

function joinerOf({ config, log, signal, security }: RaftGroupOptions): Parameters<typeof askToJoin>[0] {
  return {
    addresses: config.cluster.join,
    channel: () => security.memberChannel(undefined),
    log,
    signal,
  };
}

function transportFor(
  { config, version, security, clock }: RaftGroupOptions,
  level: GroupLevel,
  onEvent: (event: TransportEvent) => void,
): GrpcTransport {
  const { listen, advertise } = config;
  const transport = new GrpcTransport({
    id: toNodeId(config.node.id),
    clusterId: config.cluster.id,
    listen: formatAddress(listen.raft),
    advertise: formatAddress(advertise.raft ?? listen.raft),
    ...(/^\d/u.test(version) ? { release: { version, oldestPeer: OLDEST_RELEASE.version } } : {}),
    features: level.announcement,
    limits: { maxEntryBytes: COMMAND_SIZE_BYTES_MAX },
    timeOfDayMs: () => clock.counted(),
    ...security.peerTransport(),
    connectionGuard: new ConnectionAcceptor({
      ...limitsOf(portLimits(config.limits.maxConnections).raft),
      handshakeTimeoutMs: defaultTimings.handshakeTimeoutMs,
      onRefused: security.tooManyConnections('Raft port'),
    }),
    onEvent,
  });
  security.renewsPeer(transport);
  return transport;
}
