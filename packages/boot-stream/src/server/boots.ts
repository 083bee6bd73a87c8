import { NO_VCLUSTER } from '@pact-journal/journal-state';
import type { NodeDelta } from '@pact-journal/journal-state';
import type { stream } from '@pact-journal/journal-proto';
import type { DividedOverlay, Overlay } from '@pact-journal/overlay-builder';
import { FairQueue, OK } from '@pact-journal/rpc-server';
import type { Frame, ResponseStream } from '@pact-journal/rpc-server';
import { BootStreamError } from '../errors.ts';
import type { BootLimits } from '../limits.ts';
import { checkSource, isRegistered } from '../source.ts';
import type { BootSource } from '../source.ts';
import { plannedEnd, plannedOverlay, type BootPlan } from '../wire/boot-plan.ts';
import { isEmpty } from '../wire/frames.ts';
import { DividedOverlays } from './divided-overlays.ts';
import { withAgentMounts } from './rust-agent.ts';
import { statusOf } from './status.ts';
import { checkId } from './validate.ts';
import type { BootConditions } from './validate.ts';

/** The content of a boot. All parts come from the same state of the journal. */
interface BootContent {
  readonly nodeDelta: NodeDelta;
  readonly overlay: Overlay | Promise<Overlay>;
  /** The overlay in parts, if the node needs one that already contains its own values. */
  readonly divided?: Promise<DividedOverlay>;
}

/** A boot in any protocol. */
export type AdmittedBoot = Pick<ResponseStream, 'share' | 'closed' | 'onceClosed'>;

/**
 * How many boots of one caller are sent at the same time. A node has one or two. The limit protects other callers from
 * one that does not read.
 */
const BOOTS_PER_CALLER = 512;
const QUEUE = { maxUnderWayPerCaller: BOOTS_PER_CALLER, restsAfterLongWork: true };

/** Calls `serve` when it is the turn of the call, unless it has ended by then. */
function inTurn(queue: FairQueue, call: AdmittedBoot, serve: () => void): void {
  queue.run(call.share, () => {
    if (call.closed) return;
    const end = new Promise<void>((resolve) => call.onceClosed(resolve));
    serve();
    return end;
  });
}

/** Serves StreamBootConfig calls. */
export class Boots {
  readonly #source: BootSource;
  readonly #limits: BootLimits;
  readonly #divided = new DividedOverlays();
  readonly #queue = new FairQueue(QUEUE);
  /** These boots do most of their work in promises, whose time a queue cannot measure. */
  readonly #otherQueue = new FairQueue({ ...QUEUE, maxPerTurn: 1 });

  constructor(source: BootSource, limits: BootLimits) {
    this.#source = source;
    this.#limits = limits;
  }

  /** Answers the call, now or later. */
  serve(call: ResponseStream, request: stream.BootConfigRequest, conditions: BootConditions): void {
    let hasWaited = false;
    inTurn(this.#queue, call, () => this.#serve(call, request, conditions, hasWaited));
    hasWaited = true;
  }

  /** Queues a boot that does not use gRPC. */
  queue(call: AdmittedBoot, serve: () => void): void {
    inTurn(this.#otherQueue, call, serve);
  }

  /** Throws `unavailable` if the member must not serve boots. */
  check(): void {
    checkSource(this.#source);
  }

  #serve(
    call: ResponseStream,
    request: stream.BootConfigRequest,
    conditions: BootConditions,
    hasWaited: boolean,
  ): void {
    const { minSequence } = conditions;
    call.sendHeaders();
    try {
      if (hasWaited) conditions.authorize?.();
      checkSource(this.#source);
      checkId(request.nodeId, 'node_id');
      checkId(request.vclusterId, 'vcluster_id');
      if (request.nodeId === '')
        throw new BootStreamError('invalidRequest', 'node_id is empty: name the node that boots');
      const behind = minSequence !== undefined && this.#source.view().entryCount <= minSequence;
      if (behind) void this.#serveFenced(call, request, minSequence, conditions);
      else this.#send(call, this.#content(request, conditions), conditions);
    } catch (error) {
      call.end(statusOf(error));
    }
  }

  async #serveFenced(
    call: ResponseStream,
    request: stream.BootConfigRequest,
    minSequence: number,
    conditions: BootConditions,
  ): Promise<void> {
    const waiting = new AbortController();
    const timer = setTimeout(() => waiting.abort(), this.#limits.fenceWaitMsMax);
    call.onceClosed(() => waiting.abort());
    try {
      await this.#source.waitForSequence(minSequence, waiting.signal);
      conditions.authorize?.();
      if (!call.closed) this.#send(call, this.#content(request, conditions), conditions);
    } catch (error) {
      call.end(statusOf(this.#behind(minSequence, error)));
    } finally {
      clearTimeout(timer);
    }
  }

  #behind(minSequence: number, error: unknown): unknown {
    const { entryCount } = this.#source.view();
    if (entryCount > minSequence) return error;
    return new BootStreamError(
      'unavailable',
      `this member has applied ${entryCount} entries, not yet sequence ${minSequence}: try another member`,
      { cause: error },
    );
  }

  /** Reads everything in one turn of the event loop, so that the overlay and the delta belong to the same state. */
  #content(request: stream.BootConfigRequest, { appliesDelta, isAgent }: BootConditions): BootContent {
    const view = this.#source.view();
    const vclusterId =
      request.vclusterId === ''
        ? (view.assignment(request.nodeId) ?? (isRegistered(view, request.nodeId) ? NO_VCLUSTER : undefined))
        : request.vclusterId;
    if (vclusterId === undefined) {
      throw new BootStreamError(
        'notFound',
        `node ${JSON.stringify(request.nodeId)} is assigned to no virtual cluster: name one, or assign the node`,
      );
    }
    const committed = view.nodeDelta(request.nodeId);
    const staged = view.rollouts?.withWave(committed, vclusterId) ?? committed;
    const nodeDelta =
      isAgent === true ? { ...staged, delta: withAgentMounts(staged.delta, view, vclusterId) } : staged;
    const overlay = this.#source.currentOverlay(vclusterId);
    if (appliesDelta || isEmpty(nodeDelta.delta)) return { nodeDelta, overlay };
    return { nodeDelta, overlay, divided: this.#divided.get(view, vclusterId) };
  }

  #send(
    call: ResponseStream,
    { nodeDelta, overlay, divided }: BootContent,
    { knownOverlay }: BootConditions,
  ): void {
    const fail = (error: unknown): void => call.end(statusOf(error));
    const send = ({ data, ...current }: Overlay, parts?: DividedOverlay): void => {
      const plan: BootPlan = {
        shared: { overlay: [parts?.portable ?? data] },
        own: { overlay: current, nodeDelta, knownOverlay },
      };
      if (call.delegate({ name: 'streamResponse', plan }, fail)) return;
      this.#sendOverlay(call, plannedOverlay(plan), 0, (last) => this.#finish(call, plan, last));
    };
    if (divided === undefined && !(overlay instanceof Promise)) return send(overlay);
    const sendBuilt = async (): Promise<void> => {
      const built = await Promise.all([overlay, divided]);
      // The member may have stopped serving boots meanwhile.
      checkSource(this.#source);
      send(...built);
    };
    sendBuilt().catch(fail);
  }

  /**
   * Waits for room in the queue before each message except the last one. The last one is sent together with the end of
   * the stream.
   */
  #sendOverlay(
    call: ResponseStream,
    frames: readonly Frame[],
    first: number,
    end: (last?: Frame) => void,
  ): void {
    for (let index = first; index < frames.length - 1; index += 1) {
      if (call.closed) return;
      if (call.write(frames[index] ?? [])) continue;
      call.onDrain = () => {
        call.onDrain = undefined;
        this.#sendOverlay(call, frames, index + 1, end);
      };
      return;
    }
    end(frames.at(-1));
  }

  #finish(call: ResponseStream, plan: BootPlan, last: Frame = []): void {
    try {
      // The member may have stopped serving boots while the overlay was sent.
      checkSource(this.#source);
      call.end(OK, [...last, plannedEnd(plan)]);
    } catch (error) {
      call.end(statusOf(error));
    }
  }
}
