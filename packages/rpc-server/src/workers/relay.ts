/** In a worker: has the connections, and relays their calls to the server. It decides nothing and knows no state. */
import { X509Certificate } from 'node:crypto';
import { constants, type IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { breakOff } from '../calls/break-off.ts';
import { widen, type CallConnection, type CallStream } from '../calls/call-stream.ts';
import { ConnectionAcceptor, tcpSocketOf } from '../connections/connection-acceptor.ts';
import { Front, type FrontSettings } from '../connections/front.ts';
import { channelBindingOf, factsOf, readPeer } from '../connections/tls-peer.ts';
import { systemCode } from '@pact-journal/utilities/internal/system';
import type { TlsExtras } from '../options.ts';
import { Channel, type Take } from './channel.ts';
import { valueOf } from './cloning.ts';
import {
  CHECK_MS,
  type Control,
  type Notice,
  type Order,
  type StreamOrder,
  type TaskOrder,
} from './messages.ts';
import { ServedStream } from './served-stream.ts';
import type { Tasks } from './tasks.ts';

interface Connection {
  readonly socket: Socket;
  /** Undefined before the first call. */
  session: CallConnection | undefined;
}

/** The number of a connection, on its TCP socket. */
const ID = Symbol('connection');
const idOf = (socket: Socket): number => Number(Reflect.get(tcpSocketOf(socket), ID));

/**
 * Connections begin in groups, and then take each step together. That saves processor time in both processes, because the
 * code of a step stays in the caches, and one batch of messages serves the whole group.
 */
const GATHERING = { connectionsMax: 64, durationMs: 50 };

export class Relay {
  readonly #channel: Channel<Notice, Order>;
  readonly #front: Front;
  readonly #connections = new Map<number, Connection>();
  readonly #streams = new Map<number, { readonly stream: CallStream; readonly served: ServedStream }>();
  readonly #stored = new Map<number, object>();
  readonly #tasks: Tasks;
  /** The streams with orders in the present batch. */
  readonly #ordered = new Set<ServedStream>();
  #issuers: readonly X509Certificate[];
  readonly #gathered: Socket[] = [];
  #gathering: NodeJS.Timeout | undefined;
  #lastStream = 0;
  /** When the server has last sent anything, as a time of performance.now. */
  #heardMs = performance.now();

  constructor(settings: FrontSettings, pipe: Duplex, tasks: Tasks) {
    this.#tasks = tasks;
    const channel = new Channel<Notice, Order>(pipe, (order, take) => this.#obey(order, take));
    this.#channel = channel;
    // The channel's listener comes first, so this runs after each batch.
    pipe.on('data', () => {
      this.#heardMs = performance.now();
      for (const served of this.#ordered) served.flush();
      this.#ordered.clear();
    });
    this.#issuers = issuersOf(settings.tlsExtras);
    // The server limits the connections of all workers together.
    const limits = {
      maxConnections: Infinity,
      isCountedElsewhere: true,
      handshakeTimeoutMs: settings.timings.greetingMs,
      handshakesPerTurn: GATHERING.connectionsMax,
    };
    this.#front = new Front({ ...settings, forgetsHeaders: true }, new ConnectionAcceptor(limits), {
      isSilent: () => performance.now() - this.#heardMs > 2 * CHECK_MS,
      onCall: (stream, headers) => this.#onCall(stream, headers),
      onFlood: (socket, reason) => channel.send({ type: 'flood', connection: idOf(socket), reason }),
      onHandshakeFailure: (error, socket) => {
        const failure = { message: error.message, code: systemCode(error) };
        channel.sendLater({ type: 'handshakeFailed', connection: idOf(socket), ...failure });
      },
    });
    channel.send({ type: 'ready' });
  }

  control(control: Exclude<Control, { readonly type: 'start' }>, socket: Socket | undefined): void {
    this.#heardMs = performance.now();
    switch (control.type) {
      case 'accept':
        return this.#accept(control.connection, socket);
      case 'drop':
        return void this.#connections.get(control.connection)?.socket.destroy();
      case 'check':
        return this.#channel.send({ type: 'ready' });
      case 'renew':
        if (control.extras !== undefined) this.#issuers = issuersOf(control.extras);
        return this.#front.renewTls(control.tls, control.extras);
      case 'close':
        for (const gathered of this.#gathered.splice(0)) gathered.destroy();
        return this.#front.close();
    }
  }

  #accept(id: number, socket: Socket | undefined): void {
    const gone = (): void => {
      this.#connections.delete(id);
      this.#channel.sendLater({ type: 'gone', connection: id });
    };
    if (socket === undefined) return gone();
    this.#connections.set(id, { socket, session: undefined });
    Reflect.set(socket, ID, id);
    // The failure of a handshake is reported in the same turn, and must come first.
    socket.on('close', () => setImmediate(gone));
    socket.on('error', () => undefined); // `close` follows.
    this.#gathered.push(socket);
    if (this.#gathered.length >= GATHERING.connectionsMax) this.#serveGathered();
    else this.#gathering ??= setTimeout(() => this.#serveGathered(), GATHERING.durationMs);
  }

  #serveGathered(): void {
    clearTimeout(this.#gathering);
    this.#gathering = undefined;
    for (const socket of this.#gathered.splice(0))
      if (!socket.destroyed) this.#front.server.emit('connection', socket);
  }

  #onCall(stream: CallStream, headers: IncomingHttpHeaders): void {
    const { session } = stream;
    const id = session === undefined ? 0 : idOf(session.socket);
    const connection = this.#connections.get(id);
    if (session === undefined || connection === undefined) return;
    if (connection.session === undefined) {
      connection.session = session;
      const peer = readPeer(session.socket);
      const facts = { isHttp1: session.isHttp1 === true, peer: peer && factsOf(peer, this.#issuers) };
      const binding = peer === undefined ? channelBindingOf(session.socket) : undefined;
      this.#channel.send({ type: 'greeted', connection: id, ...facts, binding });
    }
    const streamId = (this.#lastStream += 1);
    this.#channel.send({ type: 'call', connection: id, stream: streamId, headers });
    this.#streams.set(streamId, { stream, served: new ServedStream(streamId, stream, this.#channel) });
    stream.on('close', () => this.#streams.delete(streamId));
  }

  #obey(order: Order, take: Take): void {
    if (order.type === 'task') return this.#ofTask(order, take);
    if ('stream' in order) return this.#ofStream(order, take);
    if ('value' in order) {
      if (order.type === 'store') this.#stored.set(order.value, valueOf(() => Buffer.from(take())) as object);
      else this.#stored.delete(order.value);
      return;
    }
    widen(this.#connections.get(order.connection)?.session, order.sizeBytes);
  }

  #ofStream(order: StreamOrder, take: Take): void {
    const pieces = order.type === 'write' ? order.pieces.map((each) => this.#pieceOf(each, take)) : [];
    const open = this.#streams.get(order.stream);
    if (open === undefined) return;
    this.#ordered.add(open.served);
    try {
      open.served.obey(order, pieces);
    } catch {
      // Node refuses some headers. That must not end the other connections.
      breakOff(open.stream, constants.NGHTTP2_INTERNAL_ERROR);
    }
  }

  #ofTask(order: TaskOrder, take: Take): void {
    const lists = order.shared.map(
      ([key, numbers]) => [key, numbers.map((each) => this.#storedAs(each))] as const,
    );
    const task = { name: order.name, plan: { shared: Object.fromEntries(lists), own: valueOf(take) } };
    const open = this.#streams.get(order.stream);
    if (open !== undefined) this.#tasks.run(open.stream.session, open.served, task, order);
  }

  #pieceOf(number: number, take: Take): Buffer {
    return number === 0 ? take() : (this.#storedAs(number) as Buffer);
  }

  #storedAs(number: number): object {
    const value = this.#stored.get(number);
    if (value === undefined) throw new Error('assertion failed: the server names only stored values');
    return value;
  }
}

function issuersOf(extras: TlsExtras | undefined): readonly X509Certificate[] {
  return (extras?.issuers ?? []).map((pem) => new X509Certificate(pem));
}
