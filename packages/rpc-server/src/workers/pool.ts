/** Passes waves of connections to worker processes, so that their handshakes and responses use all cores. */
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import type { CallConnection } from '../calls/call-stream.ts';
import { AddressRateLimiter } from '../connections/address-rate-limiter.ts';
import type { Arrival, Elsewhere } from '../connections/connection-acceptor.ts';
import type { FrontListener, FrontSettings } from '../connections/front.ts';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { TlsContext, TlsExtras, WorkerOptions } from '../options.ts';
import { RelayedConnection } from './relayed-stream.ts';
import { WaitingRoom } from './waiting-room.ts';
import { Worker } from './worker.ts';

/** Fewer connections than this are no wave: at once, and per second. They stay here, where their calls are faster. */
const CALM = { burst: 64, perSecond: 16 };
/** A wave lasts this much longer than its last excess, in ms. Nodes that wait for busy workers open no connections. */
const WAVE_END_MS = 5_000;
/** The pause after a worker could not start, in ms. */
const RETRY_MS = 10_000;

/** How long the queue waits for a place in a full port, and how often it checks, in ms. Silent clients never free one. */
const FULL = { patienceMs: 5_000, checkMs: 10 };

/**
 * Other programs can starve the workers, or delay their start. If they take fewer connections and relay fewer calls than this
 * within `patienceMs`, and the server is mostly idle, it serves up to `servedMax` itself. Workers that are only busy get no help,
 * because it would delay commits.
 */
const STARVED = { patienceMs: 1_000, takenMin: 128, callsMin: 8, busyShareMax: 0.25, servedMax: 256 };

export class WorkerPool implements Elsewhere {
  readonly #options: WorkerOptions;
  readonly #listener: FrontListener;
  readonly #workers = new Set<Worker>();
  readonly #room = new WaitingRoom<Socket>();
  readonly #calm: AddressRateLimiter;
  #settings: FrontSettings;
  #acceptor: Arrival | undefined;
  #fullSinceMs: number | undefined;
  #willCheck = false;
  #watchesProgress = false;
  /** How many connections the workers have taken. */
  #taken = 0;
  #calls = 0;
  #waveEndMs = 0;
  #retryMs = 0;
  #isClosed = false;

  constructor(options: WorkerOptions, settings: FrontSettings, listener: FrontListener) {
    this.#options = options;
    this.#settings = settings;
    this.#listener = listener;
    const connectionsBurst = options.waveSize ?? CALM.burst;
    this.#calm = new AddressRateLimiter({
      connectionsBurst,
      connectionsPerSecond: CALM.perSecond,
      penaltyMs: 0,
    });
  }

  get running(): number {
    return this.#workers.size;
  }

  get waiting(): number {
    return this.#room.size;
  }

  get connections(): number {
    return [...this.#workers].reduce((sum, { connections }) => sum + connections.size, 0);
  }

  /** The connections that workers have. */
  sockets(): readonly Socket[] {
    return [...this.#workers].flatMap(({ connections }) => [...connections.values()].map((it) => it.socket));
  }

  offer(socket: Socket, acceptor: Arrival): boolean {
    const address = socket.remoteAddress ?? '';
    if (!this.#isWave(address, acceptor)) return false;
    // If too many connections wait, it already counts as open.
    const isAdmitted = this.#room.size >= this.#options.maxWaiting;
    if (isAdmitted && !acceptor.admit(socket)) return true;
    this.#acceptor = acceptor;
    this.#room.add(address, socket);
    if (isAdmitted) socket.once('close', () => this.#room.delete(address, socket));
    this.#pass();
    this.#watchProgress();
    return true;
  }

  /** Closes this process's file descriptor for a worker's connection, so that the queue has room for a wave. */
  proven(connection: CallConnection): void {
    if (!(connection instanceof RelayedConnection)) return;
    const socket: Socket & { _handle?: { close(): void } | null } = connection.socket;
    if (this.#acceptor?.releases(socket, this.#options.maxReleased ?? 0) !== true) return;
    // Node does the same if it passes a socket for good. The object keeps the address, and can still be destroyed.
    socket._handle?.close();
    socket._handle = null;
  }

  renewTls(tls: TlsContext, extras: TlsExtras | undefined): void {
    const settings = this.#settings;
    this.#settings = {
      ...settings,
      tls: settings.tls && { ...settings.tls, ca: undefined, ...tls },
      tlsExtras: extras ?? settings.tlsExtras,
    };
    for (const worker of this.#workers) worker.tell({ type: 'renew', tls, extras });
  }

  /** Drops the waiting connections, and lets the others end with their open calls. */
  close(): void {
    this.#isClosed = true;
    while (this.#room.size > 0) this.#room.next()?.destroy();
    for (const worker of this.#workers) worker.tell({ type: 'close' });
  }

  /** Ends the workers. Call it after `close`. */
  async stop(): Promise<void> {
    for (const worker of this.#workers) worker.kill();
    await Promise.all([...this.#workers].map(({ exited }) => exited));
  }

  #isWave(address: string, acceptor: Arrival): boolean {
    if (this.#options.isPreferred?.(address) === true && this.#calm.admits('preferred')) return false;
    const nowMs = performance.now();
    if (!this.#calm.admits('others', nowMs)) this.#waveEndMs = nowMs + WAVE_END_MS;
    return nowMs < this.#waveEndMs || this.#lacksFiles(acceptor);
  }

  /** A connection that this process serves would keep its file descriptor. */
  #lacksFiles(acceptor: Arrival): boolean {
    return (this.#options.maxReleased ?? 0) > 0 && acceptor.isHalfFull();
  }

  #watchProgress(): void {
    if (this.#watchesProgress || this.#room.size === 0) return;
    this.#watchesProgress = true;
    const [taken, calls, before] = [this.#taken, this.#calls, performance.eventLoopUtilization()];
    setTimeout(() => {
      this.#watchesProgress = false;
      const isIdle = performance.eventLoopUtilization(before).utilization < STARVED.busyShareMax;
      const isStarved = this.#taken - taken < STARVED.takenMin && this.#calls - calls < STARVED.callsMin;
      if (isIdle && isStarved) this.#pass(STARVED.servedMax);
      this.#watchProgress();
    }, this.#options.patienceMs ?? STARVED.patienceMs).unref();
  }

  /** A busy worker takes sockets slowly, so the others get more of them. Up to `servedMax` do not wait for a worker. */
  #pass(servedMax = 0): void {
    const acceptor = this.#acceptor;
    let served = 0;
    while (acceptor !== undefined && this.#room.size > 0 && !this.#awaitsPlace(acceptor)) {
      const worker = this.#freest();
      if (worker === undefined) this.#startWorker();
      if (
        worker === undefined &&
        this.#workers.size > 0 &&
        ((served += 1) > servedMax || this.#lacksFiles(acceptor))
      )
        return;
      const socket = this.#room.next();
      if (socket === undefined || socket.destroyed || !acceptor.admit(socket)) continue;
      if (worker === undefined) acceptor.serve(socket);
      else {
        this.#taken += 1;
        worker.take(socket);
      }
    }
  }

  /** An overfull queue never waits, because its own connections take places. */
  #awaitsPlace(acceptor: Arrival): boolean {
    if (!acceptor.isFull() || this.#room.size > this.#options.maxWaiting) {
      this.#fullSinceMs = undefined;
      return false;
    }
    this.#fullSinceMs ??= performance.now();
    if (performance.now() - this.#fullSinceMs > FULL.patienceMs) return false;
    if (this.#willCheck) return true;
    this.#willCheck = true;
    setTimeout(() => {
      this.#willCheck = false;
      this.#pass();
    }, FULL.checkMs).unref();
    return true;
  }

  /** Among equals, returns the worker with the fewest connections. */
  #freest(): Worker | undefined {
    let best: Worker | undefined;
    for (const worker of this.#workers) {
      if (this.#isFull(worker)) continue;
      const lead = worker.room - (best?.room ?? 0);
      const hasFewer = best !== undefined && worker.connections.size < best.connections.size;
      if (lead > 0 || (lead === 0 && hasFewer)) best = worker;
    }
    return best;
  }

  #isFull({ connections }: Worker): boolean {
    return connections.size >= (this.#options.maxPerWorker ?? Infinity);
  }

  /** Starts one worker at a time, because a short wave may be over before it is ready. */
  #startWorker(): void {
    const workers = this.#workers;
    const usable = [...workers].filter((worker) => !this.#isFull(worker));
    const isEnough = workers.size >= this.#options.maxWorkers && usable.length > 0;
    if (isEnough || performance.now() < this.#retryMs) return;
    if ([...workers].some(({ isReady }) => !isReady)) return;
    const failed = (reason: string, hasStarted: boolean): void => {
      if (!hasStarted) this.#retryMs = performance.now() + RETRY_MS;
      if (!this.#isClosed) this.#options.onFailure(reason);
    };
    try {
      const worker: Worker = new Worker(this.#settings, this.#options.program, {
        ...this.#listener,
        onCall: (stream, headers) => {
          this.#calls += 1;
          this.#listener.onCall(stream, headers);
        },
        onRoom: () => this.#pass(),
        onExit: (reason) => {
          workers.delete(worker);
          failed(reason, worker.isReady);
          this.#pass();
        },
      });
      workers.add(worker);
    } catch (error) {
      failed(reasonOf(error), false);
    }
  }
}
