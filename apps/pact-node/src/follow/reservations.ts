/** On an observer, keeps the reservations that its bundle has, and ends the others. */
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { slurmHooksOf } from '../hooks.ts';
import { messageOf, say } from '../messages.ts';
import type { JournalContact } from './contact.ts';

type Order = NonNullable<BundleHeader['reservations']>[number];

const RENEW_SECONDS = 60;
const RETRY_SECONDS = 5;

export class Reservations {
  readonly #contact: JournalContact;
  /** By their rollouts. */
  readonly #kept = new Map<number, { readonly order: Order; readonly work: AbortController }>();
  readonly #cleanups = new Map<number, Promise<void>>();
  /** One change at a time, so that an earlier list of nodes never replaces a later one. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(contact: JournalContact) {
    this.#contact = contact;
  }

  /** Keeps the rollout's reservation unchanged until a canceled test has ended. It restores drains, which must come before users return. */
  holdUntil(rollout: number, ended: Promise<void>): void {
    const cleanup = Promise.all([this.#cleanups.get(rollout), ended]).then(() => {
      if (this.#cleanups.get(rollout) === cleanup) this.#cleanups.delete(rollout);
    });
    this.#cleanups.set(rollout, cleanup);
  }

  follow({ reservations = [], stamp }: BundleHeader): void {
    for (const [rollout, { order, work }] of this.#kept) {
      const next = reservations.find((each) => each.rollout === rollout);
      if (next?.nodes.join() === order.nodes.join()) continue;
      work.abort();
      this.#kept.delete(rollout);
      if (next === undefined) void this.#end(rollout);
    }
    for (const order of reservations) {
      if (this.#kept.has(order.rollout)) continue;
      const work = new AbortController();
      this.#kept.set(order.rollout, { order, work });
      void this.#renew(order, stamp, work.signal);
    }
  }

  /** Brings the rollout's reservation into the state that the newest bundle asks for. Returns Slurm's error. Never rejects. */
  async update(rollout: number): Promise<string | undefined> {
    await this.#cleanups.get(rollout);
    const failure = this.#queue
      .then(async () => {
        const hooks = await slurmHooksOf(this.#contact.host);
        return hooks === undefined
          ? 'the observer has no Slurm support'
          : hooks.reserve(this.#kept.get(rollout)?.order ?? { entry: 0, rollout, nodes: [] });
      })
      .catch(messageOf);
    this.#queue = failure;
    return failure;
  }

  async #end(rollout: number): Promise<void> {
    const failure = await this.update(rollout);
    if (failure !== undefined)
      say(`rollout-${String(rollout)}: its reservation ends only with its lease: ${failure}`);
  }

  /** Only a journal with a leader could end the reservation, so the lease is not renewed without one. */
  async #renew({ rollout }: Order, stamp: string, signal: AbortSignal): Promise<void> {
    const { host } = this.#contact;
    const isWanted = async (): Promise<boolean> =>
      (await this.#contact.open()).journal.confirmReservation(`${String(rollout)} ${stamp}\n`);
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const isRenewed =
        (isFirst || (await isWanted().catch(() => false))) && (await this.update(rollout)) === undefined;
      await host.clock.sleep(isRenewed ? RENEW_SECONDS : RETRY_SECONDS, signal);
    }
  }
}
