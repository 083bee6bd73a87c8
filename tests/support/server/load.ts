/** Writes to a cluster during a test, and records the results. */
import { JournalClient } from '@pact-journal/journal-client';
import { expect } from 'vitest';
import { commitOf, listing, stubs } from './calls.ts';

export interface LoadReport {
  /** Sequence of each acknowledged message. */
  readonly acknowledged: ReadonlyMap<string, number>;
  /** Errors despite the retries of the client. */
  readonly failures: readonly unknown[];
}

/** Appends without a pause, with a few concurrent calls. */
export class Load {
  readonly #client: JournalClient;
  readonly #acknowledged = new Map<string, number>();
  readonly #failures: unknown[] = [];
  readonly #workers: readonly Promise<void>[];
  #stopping = false;

  constructor(endpoints: readonly string[], workers = 4) {
    this.#client = new JournalClient({ endpoints });
    this.#workers = Array.from({ length: workers }, (_, worker) => this.#work(worker));
  }

  get count(): number {
    return this.#acknowledged.size;
  }

  /** Resolves after `more` further acknowledgements, which proves that the cluster currently accepts writes. */
  async goesOn(more = 20): Promise<void> {
    const target = this.count + more;
    await expect.poll(() => this.count, { timeout: 60_000, interval: 10 }).toBeGreaterThan(target);
  }

  async stop(): Promise<LoadReport> {
    this.#stopping = true;
    await Promise.all(this.#workers);
    this.#client.close();
    return { acknowledged: this.#acknowledged, failures: this.#failures };
  }

  async #work(worker: number): Promise<void> {
    for (let turn = 0; !this.#stopping; turn += 1) {
      const message = `w${String(worker)}-${String(turn)}`;
      try {
        const entry = commitOf(`load.${String(turn % 50)}`, message, { Node: `n${String(worker)}` });
        const { sequence } = await this.#client.append({ ...entry, policy_ref: message });
        this.#acknowledged.set(message, sequence);
      } catch (error) {
        this.#failures.push(error);
      }
    }
  }
}

/** Checks that every acknowledged entry exists exactly once, with its acknowledged sequence. */
export async function expectWhole(report: LoadReport, endpoint: string): Promise<void> {
  const client = stubs(endpoint);
  try {
    const highest = Math.max(...report.acknowledged.values());
    await expect
      .poll(async () => (await listing(client)).length, { timeout: 60_000 })
      .toBeGreaterThan(highest);
    const log = await listing(client);
    for (const [message, sequence] of report.acknowledged)
      expect(log[sequence]).toBe(`${String(sequence)} ${message}`);
    const messages = log.map((line) => line.slice(line.indexOf(' ') + 1)).filter((text) => text !== '');
    expect(new Set(messages).size).toBe(messages.length);
  } finally {
    client.close();
  }
}
