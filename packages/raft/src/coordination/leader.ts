import { EventEmitter } from 'node:events';
import { doubled } from '@pact-journal/utilities/internal/timing';
import { hasEnded } from '../calls/failures.ts';
import { checkWait, onAbort, WAIT_OPTIONS, waitFor, waitUntil } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { leaseContext } from './held-lock.ts';
import type { HeldLock } from './held-lock.ts';
import { describeLock, DRAIN_TIMEOUT_MS, pause } from './leases.ts';
import type { Lock } from './lock.ts';

/** The events of a {@link Leader}. Listeners can be async: a stop waits for them. */
export interface LeaderEvents {
  /**
   * This process leads. `lock.token` is the fencing token, and `lock.signal` aborts at the end. If a listener fails, this
   * process gives up the role, and takes part again after a pause.
   */
  elected: [lock: HeldLock];
  /** This process no longer leads. No other one leads before this event, unless this process hangs. */
  lost: [];
}

const PAUSE_MIN_MS = 1_000;
const PAUSE_MAX_MS = 30_000;

/** Elects one process, which leads until it resigns, stops or is cut off. */
export class Leader extends EventEmitter<LeaderEvents> {
  readonly #lock: Lock;
  #campaign: AbortController | undefined;
  /** Resolves when the last campaign is over. */
  #ended: Promise<void> = Promise.resolve();
  #held: HeldLock | undefined;

  constructor(lock: Lock) {
    super();
    this.#lock = lock;
  }

  /** True while this process leads. */
  get isLeader(): boolean {
    return this.#held?.signal.aborted === false && this.#held.isHeld;
  }

  /** Takes part in the election, until `resign` is called. */
  campaign(): void {
    if (this.#campaign !== undefined) return;
    const { signal } = (this.#campaign = new AbortController());
    this.#ended = leaseContext.outside(() => this.#run(signal));
  }

  /** Leaves the election. Resolves when the listeners of `lost` have ended, and another process can lead. */
  async resign(options: WaitingOptions = {}): Promise<void> {
    checkWait('resign', options, WAIT_OPTIONS);
    const campaign = this.#campaign;
    this.#campaign = undefined;
    if (campaign === undefined) return;
    if (this.#held?.isValid === true) leaseContext.leaveAlone(this.#held);
    campaign.abort();
    const { name, group } = this.#lock;
    await waitFor(this.#ended, options, () => `waiting to give up ${describeLock(name)}: ${group.explain()}`);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { name, group } = this.#lock;
    for (let failures = 0; !signal.aborted;) {
      let hasFailed = false;
      try {
        if (failures > 0) await pause(group, doubled(failures, PAUSE_MIN_MS, PAUSE_MAX_MS), { signal });
        const held = await this.#lock.acquire({ signal });
        // `lost` has reported the loss of the lock.
        await held.guard(() => this.#lead(held, signal, () => (hasFailed = true))).catch(() => undefined);
      } catch (error) {
        if (signal.aborted || hasEnded(error)) return;
        group.report(`the campaign for ${describeLock(name)}`, error);
        hasFailed = true;
      }
      failures = hasFailed ? failures + 1 : 0;
    }
  }

  async #lead(held: HeldLock, campaign: AbortSignal, onFailure: () => void): Promise<void> {
    if (campaign.aborted || held.signal.aborted) return;
    const { group, leases } = this.#lock;
    const unlisten = onAbort(campaign, () => held.askToEnd('is given up'));
    const over = new Promise<void>((resolve) => onAbort(held.signal, resolve));
    this.#held = held;
    const work = this.#tell('elected', held, () => {
      onFailure();
      held.askToEnd('is given up, because a listener has failed');
    });
    await over;
    unlisten();
    const cleanUp = this.#tell('lost', held, () => undefined);
    // `resign` does not wait for the work, because the work itself may wait for `resign`.
    if (leases.stopping.aborted) await Promise.all([work, cleanUp]);
    else if (held.isValid)
      await waitUntil<void>({}, group.explain, (resolve) => {
        void Promise.all(campaign.aborted ? [cleanUp] : [work, cleanUp]).then(() => resolve());
        return group.clock.setTimer(DRAIN_TIMEOUT_MS, resolve);
      });
  }

  /** Calls all listeners, and reports their errors. Resolves when they have ended. */
  async #tell(event: keyof LeaderEvents, held: HeldLock, onFailure: () => void): Promise<void> {
    const { name, group, leases } = this.#lock;
    const end = leases.begin(describeLock(name));
    const listeners = this.rawListeners(event) as ((lock?: HeldLock) => unknown)[];
    await Promise.all(
      listeners.map(async (listener) => {
        try {
          // The timers of a leader are its work too, and a program may keep them for its next leadership.
          if (event === 'elected')
            await leaseContext.run(
              held,
              () => listener.call(this, held),
              () => this.#held,
            );
          else if (held.isValid) await leaseContext.run(held, () => listener.call(this));
          else await leaseContext.outside(() => listener.call(this));
        } catch (error) {
          if (held.signal.aborted && error instanceof Error && error.name === 'AbortError') return;
          group.report(`a listener of the event ${event} of ${describeLock(name)}`, error);
          onFailure();
        }
      }),
    );
    end();
  }
}
