/** A login node that tests samples. It never fails itself, and reports each node that is down when its hook ends. */
import {
  findingsIn,
  type ObserverFinding,
  type ObserverOrder,
} from '@pact-journal/journal-state/internal/rollouts';

export const OBSERVER = 'login1';
const HOOK_SECONDS = 15;

export class SimulatedObserver {
  /** By the entries of their orders. */
  readonly reports = new Map<number, readonly ObserverFinding[]>();
  #running: { readonly entry: number; readonly endsAt: number } | undefined;

  /** Runs one order at a time. Returns true if there was one to work on. */
  work(orders: readonly ObserverOrder[], now: number, isUp: (node: string) => boolean): boolean {
    const order = orders.find(({ entry }) => !this.reports.has(entry));
    if (order === undefined) return false;
    const { entry, nodes } = order;
    if (this.#running?.entry !== entry) this.#running = { entry, endsAt: now + HOOK_SECONDS };
    if (now < this.#running.endsAt) return true;
    const lines = nodes.map((node) => `${isUp(node) ? 'works' : 'broken'} login ${node}`);
    this.reports.set(entry, findingsIn(lines.join('\n'), nodes));
    return true;
  }
}
