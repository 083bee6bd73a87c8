/** One journal server, from start to stop. */
import { join } from 'node:path';
import { loadHttpClient } from '@pact-journal/outgoing-http/internal/requests';
import type { RaftError } from '@pact-journal/raft-core';
import { Security } from '@pact-journal/journal-auth/internal/tls';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import {
  createMember,
  JournalClock,
  JournalMachine,
  runLeaderJobs,
} from '@pact-journal/journal/internal/member';
import { BootFailureLog } from '@pact-journal/fleet/internal/server';
import { formatAddress, type Address, type ServerConfig } from '../config/index.ts';
import { Alarms } from './alarms/alarms.ts';
import { localPaths } from './health/endpoints.ts';
import { HistoryRepairs } from './history/history-guard.ts';
import { keepHistory, type History } from './history/history.ts';
import { HistoryIndex } from './index/history-index.ts';
import { inaccessibleItem } from './lifecycle/data-owner.ts';
import type { ServerError } from './lifecycle/errors.ts';
import { listenPlain } from './boots/plain-port.ts';
import { portLimits } from './rpc/port-limits.ts';
import { listenHttp, type HttpEndpoint } from './health/http.ts';
import { checkListeners, listenersOf, listenError, type Listener } from './lifecycle/listening.ts';
import { openLocalSocket } from './rpc/local-socket.ts';
import type { Logger } from './lifecycle/log.ts';
import type { ReadyLine } from './lifecycle/ready-line.ts';
import { OwnMembership } from './raft/own-membership.ts';
import { DiskUsage } from './alarms/disk-usage.ts';
import { createFeatures, type Features } from './features.ts';
import type { ServerHost, ServerMember } from './member.ts';
import { ServerMetrics } from './metrics/metrics.ts';
import { watchIsolation } from './raft/isolation.ts';
import { KeyRing } from './secrets/key-ring.ts';
import { rendererFor } from './threads/renderer.ts';
import { capacityChecks } from './wiring/capacity.ts';
import { RaftGroup } from './raft/raft-group.ts';
import { watchRaft } from './metrics/raft-watch.ts';
import { startError } from './lifecycle/start-errors.ts';
import { Tracing } from './traces/tracing.ts';
import { watchParticipation } from './raft/member-participation.ts';
import { founders, selfMember } from './raft/members.ts';

export interface ServerOptions {
  readonly log: Logger;
  /** Version of this program, for the status and the metrics. */
  readonly version: string;
  /** Cancels the start, for example while no member of the cluster responds. */
  readonly signal: AbortSignal;
  /** The repairs of earlier servers in this process. */
  readonly repairs?: HistoryRepairs;
}

/** The reason why a server has failed. */
export interface ServerFailure {
  readonly error: ServerError;
}

/**
 * Starts a server. Resolves when it listens and takes part in the cluster, possibly before there is a leader. If it
 * fails, it closes everything and throws {@link ServerError}.
 */
export async function startServer(config: ServerConfig, options: ServerOptions): Promise<RunningServer> {
  const { bootHttp } = config.listen;
  const plain = bootHttp === undefined ? [] : [plainListener(bootHttp)];
  await checkListeners([...Object.values(listenersOf(config)), ...plain]);
  const inaccessible = await inaccessibleItem(config.node.dataDir);
  if (inaccessible !== undefined) options.log.warn(inaccessible);
  const server = new RunningServer(config, options);
  try {
    await server.open();
    return server;
  } catch (error) {
    await server.stop();
    throw startError(error, config.node.dataDir);
  }
}

const plainListener = (address: Address): Listener => ({
  address,
  purpose: 'boots over HTTP',
  flag: '--listen-boot-http',
});

const EVERYBODY = 'everyone who can connect to this member can read and change everything';
/** Maximum time to record certificates and refused attempts to enroll, in milliseconds. Without a leader, it is not possible. */
const RECORD_MS_MAX = 1_000;
/** Maximum time to wait for the last snapshot, in milliseconds. The disk can hang. */
const SNAPSHOT_MS_MAX = 5_000;
/** Minimum time for running responses when connections close, in milliseconds. */
const CLOSE_MS_MIN = 250;

/** Resolves when all work has ended, or after `ms`. */
const within = (ms: number, work: readonly unknown[]): Promise<unknown> =>
  Promise.race([Promise.all(work), new Promise((resolve) => setTimeout(resolve, ms).unref())]);

export class RunningServer {
  readonly log: Logger;
  /** Resolves when consensus or storage has failed. Never rejects. */
  readonly failed: Promise<ServerFailure>;
  /** Resolves when the server must restart. Call `between` while it is stopped. Never rejects. */
  readonly restartWanted: Promise<{ readonly between: () => Promise<void> }>;
  readonly #config: ServerConfig;
  readonly #version: string;
  readonly #startedMs = performance.now();
  readonly #stopSignal = new AbortController();
  /** Aborts when the start is canceled or `stop` is called. */
  readonly #signal: AbortSignal;
  readonly #alarms = new Alarms();
  readonly #clock = new JournalClock();
  #security: Security | undefined;
  #group: RaftGroup | undefined;
  readonly #repairs: HistoryRepairs;
  #history: History | undefined;
  #index: HistoryIndex | undefined;
  #member: ServerMember | undefined;
  #features: Features | undefined;
  #endJobs = (): void => undefined;
  #tracing: Tracing | undefined;
  #http: HttpEndpoint | undefined;
  #plainPort: HttpEndpoint | undefined;
  #localSocket: Awaited<ReturnType<typeof openLocalSocket>> | undefined;
  #fail: (failure: ServerFailure) => void = () => undefined;
  #restart: (wanted: { readonly between: () => Promise<void> }) => void = () => undefined;
  #fatal: string | undefined;
  #stopped: Promise<void> | undefined;

  constructor(config: ServerConfig, options: ServerOptions) {
    this.#config = config;
    this.log = options.log;
    this.#version = options.version;
    this.#repairs = options.repairs ?? new HistoryRepairs();
    this.#signal = AbortSignal.any([options.signal, this.#stopSignal.signal]);
    this.failed = new Promise((resolve) => {
      this.#fail = resolve;
    });
    this.restartWanted = new Promise((resolve) => {
      this.#restart = resolve;
    });
  }

  /** Called once, by {@link startServer}. */
  async open(): Promise<void> {
    const { log } = this;
    const [config, version] = [this.#config, this.#version];
    const security = await Security.open({ config, log });
    this.#security = security;
    if (config.node.insecure) {
      const who = security.enforced ? 'everyone on the network can read the traffic' : EVERYBODY;
      log.warn(`INSECURE: ${who}, because --insecure is set`);
    }
    const hasBucket = config.backup.url.startsWith('s3://');
    if (hasBucket || config.loki.url !== '' || config.tracing.otlpUrl !== '') await loadHttpClient();
    if (config.tracing.otlpUrl !== '') this.#tracing = new Tracing(config, version, log);
    const machine = new JournalMachine({ log, tracing: this.#tracing });
    const group = await RaftGroup.start({
      config,
      machine,
      log,
      version,
      alarms: this.#alarms,
      clock: this.#clock,
      security,
      onDamage: (message) => this.#history?.guard.noteReplaced(message),
      signal: this.#signal,
    });
    this.#group = group;
    const history = keepHistory({
      config,
      group,
      machine,
      security,
      log,
      alarms: this.#alarms,
      repairs: this.#repairs,
      signal: this.#signal,
    });
    this.#history = history;
    this.#index = new HistoryIndex({
      dataDir: config.node.dataDir,
      journal: () => machine.state,
      isWanted: () => group.level.levels.hasRisen && !machine.hasPreview,
      log,
    });
    const member = this.#createMember({ group, history, index: this.#index, machine, security });
    this.#member = member;
    const features = createFeatures(member);
    this.#features = features;
    this.#endJobs = runLeaderJobs(member, features.all);
    const failed = (error: RaftError): void => {
      this.#fatal = error.message;
      const between = history.guard.recoveryFrom(error);
      if (between === undefined) this.#fail({ error: startError(error, config.node.dataDir) });
      else this.#restart({ between });
    };
    watchParticipation(group.node, this.#alarms, {
      self: selfMember(config, version),
      founders: founders(config, version)?.members ?? [],
      joins: config.cluster.join.length > 0,
      founding: group.founding,
    });
    watchRaft(group.node, member.metrics, log, failed);
    this.#watchMembership(member.membership, features);
    member.metrics.snapshotOf(await group.snapshotTimeMs());
    for (const { start } of features.all) await start?.();
    await this.#listen(member, features);
    if (member.membership.state !== 'removed') features.clientPort.health.setServing(true);
    await group.joinIfNew();
  }

  #createMember(
    opened: Pick<ServerHost, 'group' | 'history' | 'index' | 'machine' | 'security'>,
  ): ServerMember {
    const { group, history, security } = opened;
    const [config, log] = [this.#config, this.log];
    const { dataDir } = config.node;
    // An empty member is not in the list of members yet.
    const isJoining = config.cluster.join.length > 0 || group.node.status().groupId === '';
    const membership = new OwnMembership({ node: group.node, dataDir, isJoining, log });
    const isolation = watchIsolation(group.node);
    const [metrics, failures] = [new ServerMetrics(), new BootFailureLog(log)];
    const features = (): Features['all'] => this.#features?.all ?? [];
    const host: ServerHost = {
      ...{ ...opened, config, log, membership, metrics, rendererFor },
      version: this.#version,
      tracing: this.#tracing,
      alarms: this.#alarms,
      clock: this.#clock,
      signal: this.#signal,
      startedMs: this.#startedMs,
      hasProvider: config.auth.issuer !== '',
      keys: new KeyRing(config.storage.secretKeyDir || join(dataDir, 'secret-keys')),
      usage: new DiskUsage(dataDir, () => group.logStore.shortage === 'diskFull'),
      maxMessageBytes: config.limits.maxMessageSize,
      rebuildDelayMs: config.overlay.rebuildDelay,
      observer: metrics.call.bind(metrics),
      onOverlay: (event) => {
        metrics.overlay(event);
        failures.overlay(event);
      },
      allAlarms: () => [...this.#alarms.list(), ...features().flatMap(({ alarms }) => alarms?.() ?? [])],
      refusal: () => {
        const outsider =
          membership.state === 'joining' && history.isPreviewing() ? undefined : membership.refusal;
        return features().reduce((reason, { refusal }) => reason ?? refusal?.(), outsider) ?? isolation();
      },
      removal: () => (membership.state === 'removed' ? membership.refusal : undefined),
      restart: (between) => this.#restart({ between }),
      isStopping: () => this.#stopped !== undefined,
      fatal: () => this.#fatal,
    };
    const member: ServerMember = createMember({
      ...host,
      ...capacityChecks(host, () => member.leaderClient),
      askMember: ((...call) => member.leaderClient.ask(...call)) satisfies ServerMember['askMember'],
    });
    security.onRenewal(() => member.leaderClient.renew());
    return member;
  }

  async #listen(member: ServerMember, features: Features): Promise<void> {
    const { security } = member;
    const { boots, clientPort, console: page, endpoints: routes } = features;
    const listeners = listenersOf(this.#config);
    const { metrics, grpc: clients } = this.#config.listen;
    this.#http = await listenHttp({
      address: metrics,
      routes,
      more: (request) => page.answer(request),
      certificate: security.browserTls(),
      local: localPaths(this.#config),
      maxConnections: portLimits(this.#config.limits.maxConnections).metrics,
      maxHeaderBytes: this.#config.limits.maxHeaderSize,
      gateways: this.#config.limits.gateways,
      onConnectionRefused: security.tooManyConnections('metrics port'),
      onNotLocal: (path, address) => {
        security.refused({ reason: 'notLocal', method: path, address });
      },
    }).catch(async (error: unknown) => {
      throw await listenError(listeners.metrics, error);
    });
    security.onRenewal(() => {
      const certificate = security.browserTls();
      if (certificate !== undefined) this.#http?.renewTls?.(certificate);
    });
    await clientPort.server.listen(clients.host, clients.port).catch(async (error: unknown) => {
      throw await listenError(listeners.grpc, error);
    });
    boots.view.opened();
    this.#plainPort = await this.#listenPlain(member, features);
    this.#localSocket = await openLocalSocket({
      dataDir: this.#config.node.dataDir,
      nodeId: this.#config.node.id,
      ...clientPort.served,
      log: this.log,
    });
  }

  async #listenPlain(
    member: ServerMember,
    { boots, clientPort }: Features,
  ): Promise<HttpEndpoint | undefined> {
    const address = this.#config.listen.bootHttp;
    if (address === undefined) return undefined;
    return listenPlain({
      ...{ ...boots, address, member },
      workers: clientPort.workers.options,
      maxDurationMs: boots.bootServer.limits.bootDurationMsMax,
    }).catch(async (error: unknown) => {
      throw await listenError(plainListener(address), error);
    });
  }

  /** Moves clients to other members if this one is removed, because it receives no more commits. */
  #watchMembership(membership: OwnMembership, { boots, clientPort, endAppends }: Features): void {
    const { id } = this.#config.node;
    membership.listen({
      onRemoved: () => {
        const message = `member ${String(id)} was removed from the cluster: stop it and delete its data directory. Never use its id again`;
        this.#alarms.raise('removed', message);
        clientPort.health.setServing(false);
        boots.bootServer.endRefused();
        boots.waits.endRefused();
        void endAppends();
      },
      onReadmitted: () => {
        this.#alarms.clear('removed');
        this.log.warn(`member ${String(id)} is in the cluster again`);
        this.#restart({ between: () => Promise.resolve() });
      },
    });
  }

  /**
   * Resolves when the member can respond. A cluster with one voter has a leader then. A larger cluster can still wait
   * for members.
   */
  async ready(): Promise<ReadyLine> {
    const group = this.#group;
    if (group === undefined)
      throw new Error('assertion failed: a server is opened before it is asked whether it is ready');
    // With a full disk, it cannot become the leader, but it serves reads and boots.
    if (group.isSoleVoter())
      await Promise.race([group.leads().then(() => this.#member?.raiser.raise()), group.waitsForRoom]);
    const { node, listen } = this.#config;
    const { role } = group.facts();
    return {
      id: node.id,
      role: role === 'candidate' ? 'follower' : role,
      grpc: formatAddress(listen.grpc),
      raft: formatAddress(listen.raft),
      metrics: formatAddress(listen.metrics),
      data_dir: node.dataDir,
      pid: process.pid,
    };
  }

  /**
   * Refuses new boots, transfers leadership, waits up to `limits.drain_timeout` for running requests and the last
   * export, and closes everything. Idempotent. Never rejects.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    this.#stopSignal.abort(new Error('the server is stopping'));
    const { all = [], clientPort } = this.#features ?? {};
    clientPort?.health.setServing(false);
    this.#endJobs();
    const deadlineMs = performance.now() + this.#config.limits.drainTimeout;
    const leftMs = (): number => Math.max(CLOSE_MS_MIN, deadlineMs - performance.now());
    await within(
      RECORD_MS_MAX,
      all.map(({ stop }) => stop?.()),
    );
    // First transfer leadership, so that clients find the new leader while this member still responds.
    await this.#handOver();
    await within(
      leftMs(),
      all.map(({ drain }) => drain?.()),
    );
    clientPort?.health.endWatches();
    await clientPort?.server.close(leftMs());
    await this.#plainPort?.close();
    await this.#localSocket?.close(0);
    await this.#member?.close();
    for (const { close } of all) await close?.(leftMs());
    await within(SNAPSHOT_MS_MAX, [this.#history?.pace.stop()]);
    await this.#index?.close();
    await this.#group?.node.stop();
    await this.#tracing?.close();
    this.#security?.close();
    await this.#http?.close();
  }

  /** Reads the certificates and keys again, as the server also does every `tls.reload_interval`. Never rejects. */
  async reloadCertificates(): Promise<void> {
    await this.#security?.reloadCertificates();
  }

  async #handOver(): Promise<void> {
    const group = this.#group;
    if (group === undefined || this.#fatal !== undefined) return;
    if (group.facts().role !== 'leader' || group.isSoleVoter()) return;
    await group.transferLeadership(undefined).catch((error: unknown) => {
      this.log.warn({ reason: reasonOf(error) }, 'cannot transfer leadership before the stop');
    });
  }
}
