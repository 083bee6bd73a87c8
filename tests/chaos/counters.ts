/** Clients that increment one counter under a lock, and another one in transactions. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';

export const COUNTERS = ['lock', 'transaction'] as const;
export type CounterName = (typeof COUNTERS)[number];

const PAUSE_MS = 150;
const OPEN_CALLS_MAX = 12;

export class CounterCheck {
  readonly problems: string[] = [];
  readonly acknowledged = new Set<number>();
  readonly name: CounterName;
  readonly #cluster: Cluster;
  #highest = 0;
  #open = 0;
  #unknown = 0;
  #isStopped = false;

  constructor(cluster: Cluster, name: CounterName) {
    this.#cluster = cluster;
    this.name = name;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Two clients on different members compete in each round. */
  async #run(): Promise<void> {
    for (let round = 0; !this.#isStopped; round += 1) {
      const running = this.#cluster.ids.filter((id) => this.#cluster.isRunning(id));
      for (const member of [round, round + 1].flatMap((turn) => running[turn % running.length] ?? []))
        if (this.#open < OPEN_CALLS_MAX) void this.increment(member);
      await sleep(PAUSE_MS);
    }
  }

  /** Returns true if the increment was acknowledged. */
  async increment(member: number): Promise<boolean> {
    const before = this.#highest;
    this.#open += 1;
    const value = await this.#cluster
      .client(member)
      .increment?.(this.name)
      .catch(() => void (this.#unknown += 1));
    this.#open -= 1;
    if (value === undefined || value === 'refused') return false;
    if (value === 'torn') return this.problems.push(`member ${member} has seen half of a transaction`) > 0;
    if (value <= before || this.acknowledged.has(value))
      this.problems.push(`an increment was lost: ${value} follows ${before}`);
    if (value > this.acknowledged.add(value).size + this.#unknown + this.#open)
      this.problems.push(`${value} is more than all increments`);
    this.#highest = Math.max(this.#highest, value);
    return true;
  }
}
