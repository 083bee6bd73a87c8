/** The clients of the service `registers-http`. They repeat no request. */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { History } from '../chaos/history.ts';
import { eventually } from '../replicas/eventually.ts';
import { callsWith, runLoad, sendTo } from '../replicas/load.ts';
import type { Send } from '../replicas/load.ts';

const TIMEOUT_MS = 30_000;
const PAUSE_MS = 200;

export class Clients {
  readonly history: History = new History();
  readonly failures: string[] = [];
  requests = 0;
  /** Each of these numbers has its own key, so no later write can hide its loss. */
  readonly acknowledged: number[] = [];
  readonly #open = new Set<number>();
  readonly #stopping = new AbortController();
  readonly #running: Promise<unknown>;

  constructor(ip: string) {
    const fresh = this.#counted(sendTo(ip, 80, TIMEOUT_MS));
    // fetch has one pool per host name, so these clients keep their connections.
    appendFileSync('/etc/hosts', `${ip} registers-http\n`);
    const kept = this.#counted((path, init) =>
      fetch(`http://registers-http${path}`, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) }),
    );
    const { signal } = this.#stopping;
    this.#running = Promise.all([
      runLoad(
        (_, client) => ({ member: 0, calls: callsWith(client < 2 ? fresh : kept) }),
        this.history,
        signal,
      ),
      this.#writeNewKeys(fresh),
    ]);
  }

  /** Waits until each request that is now in progress has succeeded or failed. */
  async untilAnswered(): Promise<void> {
    const last = this.requests;
    await eventually(() => assert.ok(Math.min(...this.#open) > last));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  /** Reads each acknowledged key from one pod. */
  async assertNothingLost(ip: string): Promise<void> {
    const calls = callsWith(sendTo(ip, 8080, TIMEOUT_MS));
    assert.notEqual(this.acknowledged.length, 0);
    for (const number of this.acknowledged)
      assert.equal(
        (await calls.read(`once-${number}`, false)).value,
        number,
        `${ip} has lost once-${number}`,
      );
  }

  async #writeNewKeys(send: Send): Promise<void> {
    const calls = callsWith(send);
    for (let number = 1; !this.#stopping.signal.aborted; number += 1) {
      if (await calls.write(`once-${number}`, number).catch(() => false)) this.acknowledged.push(number);
      await sleep(PAUSE_MS);
    }
  }

  #counted(send: Send): Send {
    return async (path, init) => {
      const number = (this.requests += 1);
      this.#open.add(number);
      try {
        const response = await send(path, init);
        const body = await response.clone().text();
        if (![200, 204, 404, 412].includes(response.status)) throw new Error(`${response.status} ${body}`);
        return response;
      } catch (error) {
        const { cause } = error as Error;
        const reason = String(cause instanceof Error ? cause : error);
        this.failures.push(`${new Date().toISOString()} ${init?.method ?? 'GET'} ${path}: ${reason}`);
        throw error;
      } finally {
        this.#open.delete(number);
      }
    };
  }
}
