import type { stream } from '@pact-journal/journal-proto';
import type { ResponseStream } from '@pact-journal/rpc-server';
import { BootStreamError } from '../errors.ts';
import { DEFAULT_BOOT_LIMITS } from '../limits.ts';
import type { BootLimits } from '../limits.ts';
import { isRegistered } from '../source.ts';
import type { BootSource } from '../source.ts';
import { Boots } from './boots.ts';
import type { AdmittedBoot } from './boots.ts';
import type { Interest } from './interest.ts';
import { statusOf } from './status.ts';
import { Subscriptions } from './subscriptions.ts';
import type { SubscriptionStats, SubscriptionTerms } from './subscriptions.ts';
import type { BootConditions } from './validate.ts';

/** The options of a `BootServer`. */
export interface BootServerOptions {
  /** This member's copy of the journal. */
  readonly source: BootSource;
  /** Replaces some of `DEFAULT_BOOT_LIMITS`. */
  readonly limits?: Partial<BootLimits>;
}

/** The counters of a `BootServer`. */
export interface BootServerStats extends SubscriptionStats {
  /** The number of boots that are running now. */
  readonly bootsActive: number;
  /** The number of boots that have started. */
  readonly bootsAdmitted: number;
  /** The number of boots that the limits have refused. */
  readonly bootsRefused: number;
}

const DEFAULT_VCLUSTER = 'default';

/** Serves the boots and subscriptions of one member. Use {@link bootMethods} to add them to a server. */
export class BootServer {
  /** The limits in effect, including the defaults. */
  readonly limits: BootLimits;
  readonly #source: BootSource;
  readonly #boots: Boots;
  readonly #subscriptions: Subscriptions;
  #bootsActive = 0;
  #bootsAdmitted = 0;
  #bootsRefused = 0;
  #closed = false;
  readonly #whenIdle: (() => void)[] = [];

  constructor(options: BootServerOptions) {
    this.limits = { ...DEFAULT_BOOT_LIMITS, ...options.limits };
    this.#source = options.source;
    this.#boots = new Boots(options.source, this.limits);
    this.#subscriptions = new Subscriptions(options.source, this.limits);
  }

  /**
   * Agents without a configured virtual cluster name `default`. If the journal knows the node, this means its assignment,
   * as an empty name does.
   */
  ofAssignedNode<Request extends Interest>(request: Request): Request {
    const { nodeId, vclusterId } = request;
    const isPlaceholder = nodeId !== '' && vclusterId === DEFAULT_VCLUSTER;
    const view = this.#source.view();
    const isKnown = view.assignment(nodeId) !== undefined || isRegistered(view, nodeId);
    return isPlaceholder && isKnown ? { ...request, vclusterId: '' } : request;
  }

  /** The file of a Rust agent still names the old virtual cluster after a move, so the assignment wins. @internal */
  ofAgent<Request extends Interest>(request: Request): Request {
    const isAssigned = this.#source.view().assignment(request.nodeId) !== undefined;
    return isAssigned ? { ...request, vclusterId: '' } : this.ofAssignedNode(request);
  }

  /** Serves a boot. Throws `overloaded` if too many are open. */
  boot(call: ResponseStream, request: stream.BootConfigRequest, conditions: BootConditions): void {
    this.#admit(call);
    this.#boots.serve(call, request, conditions);
  }

  /**
   * Admits a boot that does not use gRPC, with the same limits. Throws `overloaded` or `unavailable` if it is refused.
   * Calls `serve` when it is the turn of its share, unless the client is gone by then.
   */
  admit(call: AdmittedBoot, serve: () => void): void {
    this.#boots.check();
    this.#admit(call);
    this.#boots.queue(call, serve);
  }

  #admit(call: Pick<AdmittedBoot, 'onceClosed'>): void {
    if (this.#closed) throw this.#shuttingDown();
    if (this.#bootsActive >= this.limits.bootStreamsMax) {
      this.#bootsRefused += 1;
      const message = `this member already serves ${this.#bootsActive} boots: try again later`;
      throw new BootStreamError('overloaded', message, { retryAfterMs: this.#retryAfterMs() });
    }
    this.#bootsActive += 1;
    this.#bootsAdmitted += 1;
    call.onceClosed(() => this.#release());
  }

  #release(): void {
    this.#bootsActive -= 1;
    if (this.#bootsActive > 0) return;
    for (const resolve of this.#whenIdle.splice(0)) resolve();
  }

  /** Serves a subscription until the client or the server ends it. */
  subscribe(call: ResponseStream, request: stream.SubscribeRequest, terms: SubscriptionTerms): void {
    if (this.#closed) call.end(statusOf(this.#shuttingDown()));
    else this.#subscriptions.serve(call, request, terms);
  }

  /** Returns the counters of boots and subscriptions, for metrics. */
  stats(): BootServerStats {
    return {
      bootsActive: this.#bootsActive,
      bootsAdmitted: this.#bootsAdmitted,
      bootsRefused: this.#bootsRefused,
      ...this.#subscriptions.stats(),
    };
  }

  /**
   * Ends the open subscriptions. Call it when the source starts to refuse calls. Open boots then end by themselves,
   * without their last message.
   */
  endRefused(): void {
    this.#subscriptions.endRefused();
  }

  /** Ends the subscriptions and refuses new calls. Open boots continue. You can call it twice. */
  close(): void {
    this.#closed = true;
    this.#subscriptions.close();
  }

  /** Closes, and resolves when the last boot has ended. */
  drain(): Promise<void> {
    this.close();
    return this.#bootsActive === 0
      ? Promise.resolve()
      : new Promise((resolve) => this.#whenIdle.push(resolve));
  }

  #shuttingDown(): BootStreamError {
    const message = 'this member is shutting down: try another member';
    return new BootStreamError('unavailable', message, { retryAfterMs: this.#retryAfterMs() });
  }

  #retryAfterMs(): number {
    return Math.round(this.limits.retryAfterMs * (0.5 + Math.random()));
  }
}
