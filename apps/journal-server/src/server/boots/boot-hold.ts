/** Lets a member catch up before it refuses the request of a node. A boot that it can serve never waits. */
import { RETRY_AFTER_KEY, statusOf, type BootCall } from '@pact-journal/boot-stream';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { Access, Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import type { LagGuard } from '../rpc/lag-guard.ts';
import { nodeIn } from './http-boots.ts';

export interface BootHoldOptions {
  readonly journal: () => JournalState;
  readonly lag: Pick<LagGuard, 'catchUp'>;
  /** Returns why this member must not boot compute nodes, or undefined. Such a member sends them to another one. */
  readonly refusal: () => string | undefined;
}

/** What follows the name of the node in a path. */
const ENDING = /(?:\/[^/]+|\.(?:tar|cpio)(?:\.\w+)?)$/u;

export class BootHold {
  readonly #options: BootHoldOptions;

  constructor(options: BootHoldOptions) {
    this.#options = options;
  }

  /** Returns undefined if the call can continue at once. The promise rejects with `UNAVAILABLE`. */
  call(call: BootCall<Caller>, access: Access): Promise<void> | undefined {
    const { method, nodeId, vclusterId } = call;
    const isKnown =
      method === 'SubscribeConfigUpdates' ||
      (vclusterId === '' ? this.#canBoot(nodeId) : this.#options.journal().knowsVCluster(vclusterId));
    return this.#unless(isKnown && access.ifAllowed((quiet) => quiet.authorizeBoot(call)) !== undefined);
  }

  /** Calls `serve` now or after catching up, or answers 503. `ownNode`: the node that `self` stands for. */
  request(
    exchange: HttpExchange,
    ownNode: string | undefined,
    isAllowed: (nodeId: string) => boolean,
    serve: () => void,
  ): void {
    const [ending] = ENDING.exec(exchange.path.slice(BOOT_PATHS.length)) ?? [];
    const nodeId = ending && nodeIn(exchange.path, ending, ownNode);
    const held = this.#unless(nodeId === undefined || (this.#canBoot(nodeId) && isAllowed(nodeId)));
    if (held === undefined) return serve();
    held
      .then(() => (exchange.closed ? undefined : serve()))
      .catch((error: unknown) => {
        const known = statusOf(error);
        respondStatus(exchange, known, Number(known.trailers[RETRY_AFTER_KEY]) || undefined);
      });
  }

  #canBoot(nodeId: string): boolean {
    const journal = this.#options.journal();
    const registered = journal.registry.get(nodeId);
    return registered === undefined
      ? journal.assignment(nodeId) !== undefined
      : registered.state !== 'Revoked';
  }

  #unless(isServed: boolean): Promise<void> | undefined {
    const { lag, refusal } = this.#options;
    return isServed || refusal() !== undefined ? undefined : lag.catchUp();
  }
}
