import type { NodeId } from '@pact-journal/raft-core';
import type { PeerFeatures } from '../features.ts';
import type { GrpcPeerStats } from '../stats.ts';
import { CallStreams } from './call-streams.ts';
import { Lane } from './lane.ts';
import type { LaneHost } from './lane.ts';

/** The connection for snapshots and calls is closed after this time without use. */
const CALLS_IDLE_MS = 30_000;

/** All connections to one peer at one address. */
export class PeerLink {
  readonly address: string;
  readonly control: Lane;
  readonly bulk: Lane;
  /** The version of the peer's program, or an empty text if the peer has not sent it. */
  softwareVersion = '';
  features: PeerFeatures | undefined;
  readonly #host: LaneHost;
  #calls: { readonly client: CallStreams; readonly idle: NodeJS.Timeout } | undefined;

  constructor(peer: NodeId, address: string, host: LaneHost) {
    this.address = address;
    this.#host = host;
    this.control = new Lane('control', peer, address, host);
    this.bulk = new Lane('bulk', peer, address, host);
  }

  connect(): void {
    this.control.connect();
    this.bulk.connect();
  }

  /** Returns the connection for snapshots and calls, and opens it if necessary. */
  callClient(): CallStreams {
    if (this.#calls === undefined) {
      const client = new CallStreams(this.#host.open());
      const idle = setTimeout(() => this.closeCalls(), CALLS_IDLE_MS);
      idle.unref();
      this.#calls = { client, idle };
    }
    this.#calls.idle.refresh();
    return this.#calls.client;
  }

  stats(): GrpcPeerStats {
    const { control, bulk, features } = this;
    return {
      address: this.address,
      connected: control.state === 'ready' && bulk.state === 'ready',
      queuedBytes: control.queuedBytes + bulk.queuedBytes,
      sentMessages: control.sentMessages + bulk.sentMessages,
      sentBytes: control.sentBytes + bulk.sentBytes,
      droppedMessages: control.droppedMessages + bulk.droppedMessages,
      reconnects: Math.max(0, control.connections - 1) + Math.max(0, bulk.connections - 1),
      softwareVersion: this.softwareVersion,
      ...(features === undefined ? {} : { features }),
      lastError: control.lastError ?? bulk.lastError,
    };
  }

  async close(): Promise<void> {
    this.closeCalls();
    await Promise.all([this.control.close(), this.bulk.close()]);
  }

  /** Closes the connection for snapshots and calls. The next use opens a new one, without the delay after a failure. */
  closeCalls(): void {
    if (this.#calls === undefined) return;
    clearTimeout(this.#calls.idle);
    this.#calls.client.close();
    this.#calls = undefined;
  }
}
