/** Stands in the server for one worker process. */
import { fork, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { FrontListener, FrontSettings } from '../connections/front.ts';
import { RelayedPeer } from '../connections/tls-peer.ts';
import { Channel, type Take } from './channel.ts';
import {
  CHANNEL_FD,
  CHECK_MS,
  type ConnectionNotice,
  type Control,
  type Notice,
  type Order,
} from './messages.ts';
import { RelayedConnection, RelayedStream, type WorkerLink } from './relayed-stream.ts';
import { StoredValues } from './stored-values.ts';

/** A worker that is silent for this many checks is killed. A pause of this process counts as one check. */
const SILENT_CHECKS_MAX = 6;
/** Node passes one socket at a time, and holds back the next one until the worker has confirmed it. */
const PASSING_MAX = 2;
/** A batch can have the calls of many nodes, and a commit waits for one slice in each of its turns. */
const SLICE_MS = 0.5;
const STDERR_LENGTH_MAX = 1_000;

export interface WorkerListener extends FrontListener {
  /** The worker can take another connection. */
  onRoom(): void;
  onExit(reason: string): void;
}

export class Worker {
  /** By their numbers. */
  readonly connections = new Map<number, RelayedConnection>();
  readonly exited: Promise<void>;
  isReady = false;
  readonly #listener: WorkerListener;
  readonly #child: ChildProcess;
  readonly #link: WorkerLink;
  #silentChecks = 0;
  #lastConnection = 0;
  #passing = 0;

  /** Throws if the process cannot be created. */
  constructor(settings: FrontSettings, program: string | undefined, listener: WorkerListener) {
    this.#listener = listener;
    // The entry point is next to this file. Both builds start the ES module, so the package has no other one.
    const isSource = import.meta.url.endsWith('.ts');
    const main = new URL(isSource ? './worker-main.ts' : './worker-main.js', import.meta.url);
    const conditions = isSource ? ['--conditions=@pact-journal/source'] : [];
    const child = fork(main, program === undefined ? [] : [program], {
      execArgv: ['--max-semi-space-size=16', '--v8-pool-size=1', ...conditions],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe'],
    });
    this.#child = child.on('error', () => undefined); // `close` follows.
    const pipe = (child.stdio as ChildProcess['stdio'] | undefined)?.[CHANNEL_FD];
    if (!(pipe instanceof Duplex)) throw new Error('no file descriptors are left');
    const channel = new Channel<Order, Notice>(pipe, (notice, take) => this.#receive(notice, take), SLICE_MS);
    const stored = new StoredValues(channel);
    this.#link = { channel, stored, streams: new Map(), hasProgram: program !== undefined };
    let stderr = '';
    child.stderr?.on('data', (data) => (stderr = `${stderr}${String(data)}`.slice(-STDERR_LENGTH_MAX)));
    const watchdog = setInterval(() => {
      if ((this.#silentChecks += 1) > SILENT_CHECKS_MAX) this.kill();
      else this.tell({ type: 'check' });
    }, CHECK_MS).unref();
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        clearInterval(watchdog);
        for (const { socket } of this.connections.values()) socket.destroy();
        listener.onExit(`${signal ?? `exit status ${String(code)}`} ${stderr}`.trim());
        resolve();
      });
    });
    this.tell({ type: 'start', settings });
  }

  /** The number of further connections that the worker can take now. */
  get room(): number {
    return this.isReady && this.#child.connected ? PASSING_MAX - this.#passing : 0;
  }

  tell(control: Control): void {
    if (this.#child.connected) this.#child.send(control, () => undefined);
  }

  /** The socket stays open in this process too, so that it counts for the limits. Destroying it ends the connection. */
  take(socket: Socket): void {
    const id = (this.#lastConnection += 1);
    const connection = new RelayedConnection(id, socket, this.#link.channel);
    this.connections.set(id, connection);
    socket.on('close', () => {
      for (const stream of connection.streams) stream.destroy();
      if (this.connections.delete(id)) this.tell({ type: 'drop', connection: id });
    });
    // Otherwise the server would wait for all of its workers when it closes, even for dead ones.
    Object.assign(socket, { server: undefined });
    this.#passing += 1;
    this.#child.send({ type: 'accept', connection: id } satisfies Control, socket, { keepOpen: true }, () => {
      this.#passing -= 1;
      this.#listener.onRoom();
    });
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  #receive(notice: Notice, take: Take): void {
    // The answer to a check can be far behind other messages.
    this.#silentChecks = 0;
    if (notice.type === 'ready') {
      this.isReady = true;
      this.#listener.onRoom();
    } else if ('connection' in notice) {
      const connection = this.connections.get(notice.connection);
      if (connection?.destroyed === false) this.#ofConnection(connection, notice);
    } else {
      const stream = this.#link.streams.get(notice.stream);
      if (stream !== undefined) stream.receive(notice, take);
      else if (notice.type === 'data') take();
    }
  }

  #ofConnection(connection: RelayedConnection, notice: ConnectionNotice): void {
    const { socket } = connection;
    switch (notice.type) {
      case 'greeted':
        connection.isHttp1 = notice.isHttp1;
        connection.binding = notice.binding;
        connection.peer = notice.peer && new RelayedPeer(notice.peer);
        return;
      case 'call':
        return this.#listener.onCall(
          new RelayedStream(notice.stream, connection, this.#link),
          notice.headers,
        );
      case 'flood':
        return this.#listener.onFlood(socket, notice.reason);
      case 'handshakeFailed': {
        const error = Object.assign(new Error(notice.message), { code: notice.code });
        return this.#listener.onHandshakeFailure(error, socket);
      }
      case 'gone':
        this.connections.delete(notice.connection);
        socket.destroy();
    }
  }
}
