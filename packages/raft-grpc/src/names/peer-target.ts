/** Makes a channel of grpc-js use `peerNames`. With the default resolver, each new channel would start another lookup. */
import { isIP } from 'node:net';
import { experimental, Metadata, status } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { peerNames, PROMPT_MS, REPEAT_MS } from './peer-names.ts';

const SCHEME = 'pact-peer';

/** Returns the target of a channel to a peer. TLS still checks the name in `address`. @internal */
export function peerTarget(address: string): string {
  const [, host] = /^([^:/]+):\d+$/u.exec(address) ?? [];
  if (host === undefined || isIP(host) !== 0) return address;
  experimental.registerResolver(SCHEME, PeerResolver);
  return `${SCHEME}:${address}`;
}

/** While a lookup is slow or fails, the channel gets the last known addresses. */
class PeerResolver implements experimental.Resolver {
  readonly #host: string;
  readonly #port: number;
  readonly #listener: experimental.ResolverListener;
  readonly #pauseMs: number;
  /** A lookup and the pause after it. A channel that cannot connect asks again after each result. */
  #round: { timer: NodeJS.Timeout; repeats: boolean } | undefined;

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  constructor(
    { path }: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    const [host = '', port] = path.split(':');
    this.#host = host;
    this.#port = Number(port);
    this.#listener = listener;
    this.#pauseMs = options['grpc.dns_min_time_between_resolutions_ms'] ?? 2 * REPEAT_MS;
  }

  updateResolution(): void {
    if (this.#round === undefined) void this.#resolve();
    else this.#round.repeats = true;
  }

  /** An idle channel calls this too, and can resolve again later. */
  destroy(): void {
    clearTimeout(this.#round?.timer);
    this.#round = undefined;
  }

  async #resolve(): Promise<void> {
    const timer = setTimeout(() => this.#report(peerNames.lastKnown(this.#host)), PROMPT_MS);
    const round = { timer, repeats: false };
    this.#round = round;
    let failure: unknown;
    const addresses = await peerNames.lookUp(this.#host).catch((error: unknown) => {
      failure = error;
      return systemCode(error) === 'ENOTFOUND' ? undefined : peerNames.lastKnown(this.#host);
    });
    if (this.#round !== round) return;
    clearTimeout(timer);
    round.timer = setTimeout(() => {
      this.#round = undefined;
      if (round.repeats) this.updateResolution();
    }, this.#pauseMs).unref();
    if (addresses !== undefined) return this.#report(addresses);
    const details = `Name resolution failed for target dns:${this.#host}:${this.#port} (${systemCode(failure) ?? String(failure)})`;
    const error = { code: status.UNAVAILABLE, details, metadata: new Metadata() };
    this.#listener({ ok: false, error }, {}, null, '');
  }

  #report(addresses: readonly string[] | undefined): void {
    const value = addresses?.map((host) => ({ addresses: [{ host, port: this.#port }] }));
    if (value !== undefined) this.#listener({ ok: true, value }, {}, null, '');
  }
}
