/** Repeats a failed transaction only after growing pauses, to spare the mirror. */
import type { Reason } from '@pact-journal/boot-files/internal/protocol';
import { doubled } from '@pact-journal/utilities/internal/timing';
import type { Scene } from '../../scene.ts';
import type { PackageWishes } from './manager.ts';

/** By the names of the packages. */
export type PackageFailures = ReadonlyMap<string, Reason>;

export class TransactionBackoff {
  /** The last transaction of this process, if it has failed. */
  #failed:
    | {
        readonly key: string;
        readonly reasons: PackageFailures;
        readonly failures: number;
        readonly at: number;
      }
    | undefined;

  /** Returns the failures of `work`. During a pause, it returns the last failures instead. */
  async attempt(
    { host, bundle }: Scene,
    groups: readonly PackageWishes[],
    work: () => Promise<PackageFailures>,
  ): Promise<PackageFailures> {
    // A commit can repair the repository.
    const key = JSON.stringify([groups.flatMap((group) => [...group]), bundle.header.stamp]);
    const last = this.#failed?.key === key ? this.#failed : undefined;
    if (last !== undefined && host.clock.uptime() < last.at + doubled(last.failures, 60, 3_000))
      return last.reasons;
    const reasons = await work();
    this.#failed =
      reasons.size === 0
        ? undefined
        : { key, reasons, failures: (last?.failures ?? 0) + 1, at: host.clock.uptime() };
    return reasons;
  }
}
