import type { Member } from '@pact-journal/raft-core';
import { Lane } from '../gen/raft/v1/raft.ts';
import { defaultLimits, defaultTimings } from '../options.ts';
import type { GrpcTransportOptions } from '../options.ts';
import { CallStreams } from './call-streams.ts';
import { helloFrom, openClient } from './calling.ts';
import type { CallerOptions } from './calling.ts';

/** Makes the calls of `GrpcTransport.call` from a process that is no member and has no port. @internal */
export class PeerCaller {
  readonly #options: CallerOptions;
  readonly #clients = new Map<string, CallStreams>();

  constructor(
    options: Pick<GrpcTransportOptions, 'id' | 'clusterId' | 'channelCredentials' | 'channelOptions'>,
  ) {
    this.#options = { ...options, limits: defaultLimits, timings: defaultTimings };
  }

  /** Fails with `refused`, `unavailable` or `aborted`. */
  async call(
    to: Pick<Member, 'id' | 'address'>,
    data: Uint8Array,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const client = this.#clients.get(to.address) ?? new CallStreams(openClient(this.#options, to));
    this.#clients.set(to.address, client);
    const hello = helloFrom(this.#options, { to: to.id, lane: Lane.UNSPECIFIED, address: '' });
    return await client.call({ hello, data: Buffer.from(data) }, timeoutMs, `calling node ${to.id}`, signal);
  }

  /** Closes all connections. The next call opens a new one. */
  close(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }
}
