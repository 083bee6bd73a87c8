import type { VClusterPolicy } from '@pact-journal/journal-state';
import { backoffMs } from '@pact-journal/utilities/internal/timing';
import { loadZstd } from '@pact-journal/zstd';
import { BootStreamError } from '../errors.ts';
import { DATA_SIZE_BYTES_MAX, RAW_SIZE_BYTES_MAX } from '../limits.ts';
import { KNOWN_OVERLAY_KEY, MIN_SEQUENCE_KEY, NODE_DELTA_KEY } from '../metadata.ts';
import {
  decompressBounded,
  effectiveConfig,
  matchesChecksum,
  parseDelta,
  parseOverlay,
  verifyChecksum,
} from './decode.ts';
import type { NodeConfig } from './decode.ts';
import { MemberConnections } from './member-connections.ts';
import type { MemberConnection, EndpointsOptions } from './member-connections.ts';
import { delay, fromServiceError, isRetryable } from './failures.ts';
import { receiveBoot } from './receive.ts';
import type { ReceivedOverlay } from './receive.ts';

/** The members that a `BootClient` tries, and its time limits. */
export interface BootClientOptions extends EndpointsOptions {
  /** How long a boot may take with all its attempts, in ms. Default 60,000. */
  readonly deadlineMs?: number;
  /** How long one attempt may take before the client tries another member, in ms. Default 20,000. */
  readonly attemptMsMax?: number;
  /**
   * How often the client tries each member. Default 5. Overloaded members do not count: the client tries them again
   * until the deadline.
   */
  readonly attemptsPerEndpointMax?: number;
  /** The size of the compressed overlay, and of the delta, in bytes. Default 16 MiB. */
  readonly dataSizeBytesMax?: number;
  /** The size of the decompressed overlay, in bytes. Default 64 MiB. */
  readonly rawSizeBytesMax?: number;
}

/** The options of one boot. */
export interface BootOptions {
  /** The name of the compute node. */
  readonly nodeId: string;
  /** Default: the virtual cluster to which the node is assigned. */
  readonly vclusterId?: string;
  /** The overlay of an earlier boot. If it is current, the member does not send it again. */
  readonly known?: ReceivedOverlay;
  /** The configuration must contain this sequence. */
  readonly minSequence?: number;
  /** Cancels the boot, with all its attempts. */
  readonly signal?: AbortSignal;
}

const ATTEMPT_MS_MAX = 20_000;

/** The verified data of a boot. It is still compressed. */
export interface FetchedBoot {
  /** The name of the compute node. */
  readonly nodeId: string;
  /** The name of the virtual cluster. */
  readonly vclusterId: string;
  /** The sequence of the overlay. */
  readonly baseVersion: number;
  /** The newest sequence of the node's own scope. 0 if it has no entries. */
  readonly nodeVersion: number;
  /** Pass it as `known` to a later boot, so that it is not sent again. */
  readonly overlay: ReceivedOverlay;
  /** False if the known overlay was current. */
  readonly overlaySent: boolean;
  /** `sha256:<hex>` of the compressed overlay. */
  readonly overlayChecksum: string;
  /** The size of the compressed overlay, even if it was not sent. */
  readonly overlaySizeBytes: number;
  /** The node's own values, as JSON. `parseDelta` reads it. */
  readonly delta: Uint8Array;
  /** The size of the delta as it was sent. */
  readonly deltaSizeBytes: number;
  /** The member that answered. */
  readonly endpoint: string;
  /** The number of attempts, from 1. */
  readonly attempts: number;
  /** The time from the call to the end, with all attempts, in ms. */
  readonly durationMs: number;
  /** The time from the start of the successful attempt to its first message, in ms. */
  readonly firstMessageMs: number;
  /** The time from the start of the successful attempt to the end of the overlay, in ms. */
  readonly overlayMs: number;
}

/** A boot with the decoded configuration of its node. */
export interface BootResult extends FetchedBoot {
  /** The policy of the virtual cluster, from the overlay. */
  readonly policy: VClusterPolicy;
  /** The declared configuration of the node: the overlay with the node's delta. */
  readonly config: NodeConfig;
}

/**
 * Boots compute nodes. It verifies everything, and tries another member if one fails or sends wrong data. All methods
 * fail with a {@link BootStreamError}.
 */
export class BootClient {
  readonly #options: BootClientOptions;
  readonly #endpoints: MemberConnections;

  constructor(options: BootClientOptions) {
    this.#options = options;
    this.#endpoints = new MemberConnections(options);
  }

  /**
   * Boots a node and returns its declared configuration. Fails with the ZstdError `unavailable` if this process cannot
   * use zstd.
   */
  async boot(options: BootOptions): Promise<BootResult> {
    loadZstd();
    return this.#attempt(options, (fetched) => {
      const { rawSizeBytesMax = RAW_SIZE_BYTES_MAX } = this.#options;
      const overlay = parseOverlay(decompressBounded(fetched.overlay.data, rawSizeBytesMax));
      if (overlay.vcluster_id !== fetched.vclusterId) {
        const [asked, sent] = [fetched.vclusterId, overlay.vcluster_id].map((id) => JSON.stringify(id));
        throw new BootStreamError('corrupt', `the overlay of ${asked} says that it is of ${sent}`);
      }
      const config = effectiveConfig(overlay, parseDelta(fetched.delta));
      return { ...fetched, policy: overlay.policy, config };
    });
  }

  /** Receives and verifies the data of a boot, but does not decompress it. For load tests and caches. */
  async fetch(options: BootOptions): Promise<FetchedBoot> {
    return this.#attempt(options, (fetched) => fetched);
  }

  /** Closes the connections. Open calls fail. */
  close(): void {
    this.#endpoints.close();
  }

  async #attempt<Result>(options: BootOptions, finish: (fetched: FetchedBoot) => Result): Promise<Result> {
    const { deadlineMs = 60_000, attemptMsMax = ATTEMPT_MS_MAX, attemptsPerEndpointMax = 5 } = this.#options;
    const startedMs = performance.now();
    const known = intact(options.known);
    const endMs = startedMs + deadlineMs;
    let counted = 0;
    for (let attempt = 1; ; attempt += 1) {
      let endpoint: MemberConnection | undefined;
      try {
        const timeoutMs = Math.min(attemptMsMax, endMs - performance.now());
        endpoint = await this.#endpoints.next(attempt - 1, timeoutMs, options.signal);
        const result = finish(await this.#fetchFrom(endpoint, options, known, startedMs, endMs, attempt));
        this.#endpoints.prefer(endpoint);
        return result;
      } catch (error) {
        const failure = fromServiceError(error, endpoint?.address ?? '');
        if (failure.code !== 'overloaded') counted += 1;
        const waitMs = this.#waitMs(attempt, failure);
        const givesUp =
          !isRetryable(failure) ||
          options.signal?.aborted === true ||
          counted >= attemptsPerEndpointMax * this.#endpoints.count ||
          performance.now() + waitMs >= endMs;
        if (givesUp) throw failure;
        await delay(waitMs, options.signal);
      }
    }
  }

  /** The client tries each member once without a delay. */
  #waitMs(attempt: number, failure: BootStreamError): number {
    const round = Math.floor(attempt / this.#endpoints.count);
    if (round === 0) return 0;
    return Math.max(backoffMs(round, 80, 4_000), failure.retryAfterMs ?? 0);
  }

  async #fetchFrom(
    endpoint: MemberConnection,
    options: BootOptions,
    known: ReceivedOverlay | undefined,
    startedMs: number,
    endMs: number,
    attempts: number,
  ): Promise<FetchedBoot> {
    const { attemptMsMax = ATTEMPT_MS_MAX, dataSizeBytesMax = DATA_SIZE_BYTES_MAX } = this.#options;
    const { nodeId, vclusterId = '', minSequence, signal } = options;
    if (signal?.aborted === true) throw new BootStreamError('cancelled', 'the caller gave up');
    const metadata = this.#endpoints.metadata();
    metadata.set(NODE_DELTA_KEY, 'separate');
    if (minSequence !== undefined) metadata.set(MIN_SEQUENCE_KEY, String(minSequence));
    if (known !== undefined) metadata.set(KNOWN_OVERLAY_KEY, known.checksum);
    const attemptStartedMs = performance.now();
    const timeoutMs = Math.min(attemptMsMax, endMs - attemptStartedMs);
    const deadline = Date.now() + timeoutMs;
    const call = endpoint.client.streamBootConfig({ nodeId, vclusterId }, metadata, { deadline });
    const cancel = (): void => call.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      const received = await receiveBoot(call, dataSizeBytesMax);
      const { overlay: sent, nodeDelta, complete } = received;
      const overlay = sent ?? known;
      if (overlay === undefined || overlay.version !== complete.baseVersion || nodeDelta.nodeId !== nodeId) {
        throw new BootStreamError('corrupt', `${endpoint.address} sent what was not asked for`);
      }
      if (sent !== undefined) verifyChecksum(sent.data, sent.checksum, 'overlay');
      verifyChecksum(nodeDelta.data, nodeDelta.checksum, 'node delta');
      return {
        nodeId,
        vclusterId: overlay.vcluster_id,
        baseVersion: complete.baseVersion,
        nodeVersion: complete.nodeVersion,
        overlay,
        overlaySent: sent !== undefined,
        overlayChecksum: overlay.checksum,
        overlaySizeBytes: overlay.data.byteLength,
        delta: nodeDelta.data,
        deltaSizeBytes: nodeDelta.data.byteLength,
        endpoint: endpoint.address,
        attempts,
        durationMs: performance.now() - startedMs,
        firstMessageMs: received.firstMessageMs - attemptStartedMs,
        overlayMs: received.overlayMs - attemptStartedMs,
      };
    } finally {
      signal?.removeEventListener('abort', cancel);
    }
  }
}

/** Returns the known overlay, or undefined if it is damaged. */
function intact(known: ReceivedOverlay | undefined): ReceivedOverlay | undefined {
  return known !== undefined && matchesChecksum(known.data, known.checksum) ? known : undefined;
}
