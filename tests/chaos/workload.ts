/** Paced clients that read, write and swap on all members. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import { History, type Caller } from './history.ts';
import { seeded, type Random } from './random.ts';

const CLIENTS = 6;
const PAUSE_MAX_MS = 150;
/** A client then continues, so that a paused member also gets new calls. A late answer is still recorded. */
const PATIENCE_MS = 300;
/** All clients use one key until it has this many steps, or this many open ones. Each open step doubles the checker's search. */
const KEY_MAX = { steps: 30, open: 8 } as const;

export class Workload {
  readonly history = new History();
  readonly #cluster: Cluster;
  readonly #isStale: boolean;
  readonly #clients: readonly Promise<void>[];
  #key = { number: 0, steps: 0, open: 0 };
  #isStopped = false;

  constructor(cluster: Cluster, seed: number, isStale: boolean) {
    this.#cluster = cluster;
    this.#isStale = isStale;
    this.#clients = Array.from({ length: CLIENTS }, (_, client) =>
      this.#run(client, seeded(`${seed}/${client}`)),
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#clients);
  }

  /** Reads each key that was used, to find writes that were lost later. */
  async readAll(): Promise<void> {
    const { ids } = this.#cluster;
    await Promise.all(
      ids.map(async (member, client) => {
        const caller = { client, member, calls: this.#cluster.client(member) };
        for (let key = client; key <= this.#key.number; key += ids.length)
          await this.#cluster.until(
            'the last reads',
            async () => (await this.history.read(caller, `k${key}`, false)) !== undefined,
          );
      }),
    );
  }

  async #run(client: number, random: Random): Promise<void> {
    while (!this.#isStopped) {
      const { ids } = this.#cluster;
      const member = ids[client % ids.length] ?? 0;
      if (this.#cluster.isRunning(member) && !this.#cluster.isSlow) {
        const caller = { client, member, calls: this.#cluster.client(member) };
        await Promise.race([this.#step(caller, random()), sleep(PATIENCE_MS)]);
      }
      await sleep(random() * PAUSE_MAX_MS);
    }
  }

  async #step(caller: Caller, choice: number): Promise<void> {
    if (this.#key.steps >= KEY_MAX.steps || this.#key.open >= KEY_MAX.open)
      this.#key = { number: this.#key.number + 1, steps: 0, open: 0 };
    const key = this.#key;
    key.steps += 1;
    key.open += 1;
    await this.#operate(caller, `k${key.number}`, choice);
    key.open -= 1;
  }

  async #operate(caller: Caller, key: string, choice: number): Promise<void> {
    if (choice < 0.3) {
      await this.history.write(caller, key);
      return;
    }
    const reading = await this.history.read(caller, key, this.#isStale);
    if (reading !== undefined && choice < 0.6) await this.history.write(caller, key, reading);
  }
}
