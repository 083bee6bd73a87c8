/**
 * Keeps users' jobs off an untested canary while its rounds cannot. A round checks the reservation only after a member has answered, and
 * not in an emergency. But an outage of the journal is also what ends the reservation's lease.
 */
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { slurmHooksOf } from '../hooks.ts';
import { messageOf, say } from '../messages.ts';
import type { Host } from '../system/host.ts';
import { IdleHook } from './hooks.ts';

/** Longer than the pause between two rounds of a check, and far shorter than the last two minutes of a lease. */
const CHECK_SECONDS = 20;

export class CanaryGuard {
  readonly #host: Host;
  #work = new AbortController();
  /** The rollout whose untested change the node has. */
  #untested: number | undefined;
  /** It drains once, so that a person can resume the node. */
  #drain: IdleHook | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Call this with the stored header at the start, and then before each round applies its bundle. */
  async follow({ isUntested, mode, rollout }: BundleHeader): Promise<void> {
    this.#work.abort();
    this.#work = new AbortController();
    const isEmergency = mode === 'emergency';
    // The rounds take over, and resume the node when it can get jobs.
    if (!isEmergency) await this.#endDrain();
    const named = isUntested === true ? rollout?.id : undefined;
    // In an emergency, the node keeps the change even if the rollout has ended.
    this.#untested = isEmergency ? (named ?? this.#untested) : named;
    if (this.#untested !== undefined)
      this.#watch(this.#untested, isEmergency, this.#work.signal).catch((error: unknown) =>
        say(`cannot check the reservation of this node: ${messageOf(error)}`),
      );
  }

  async #endDrain(): Promise<void> {
    await this.#drain?.end();
    this.#drain = undefined;
  }

  /** A node in an emergency gets no revert, so it can keep the change for longer than any reservation lasts. It drains at once. */
  async #watch(id: number, isEmergency: boolean, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    if (isEmergency) this.#startDrain(id, 'an emergency');
    for (;;) {
      await host.clock.sleep(CHECK_SECONDS, signal);
      if (signal.aborted) return;
      const isExposed = isEmergency || (await (await slurmHooksOf(host))?.isUnreserved(id)) === true;
      if (isExposed && signal === this.#work.signal)
        this.#startDrain(id, isEmergency ? 'an emergency' : 'no reservation');
    }
  }

  /** Repeats only a drain that has failed. */
  #startDrain(id: number, cause: string): void {
    if (this.#drain !== undefined && this.#drain.failure === undefined) return;
    say(`rollout-${String(id)}: this node has ${cause}, and takes no job until its change is tested`);
    this.#drain = new IdleHook(this.#host, { id, isForReboot: false }, true);
  }
}
