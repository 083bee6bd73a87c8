/** Keeps a member from beginning the answers to its waiting nodes faster than its workers and its network send them. */
import type { HttpExchange } from '@pact-journal/rpc-server';
import { sleep, type Timers } from '../timers.ts';

const ANSWERS_MAX = 1_024;
/** An older answer no longer counts, so that nodes without power only delay the others. */
const PATIENCE_MS = 5_000;
const CHECK_MS = 5;

export class AnswerPace {
  /** When each answer began, as a time of `timers.now`. The oldest comes first. */
  readonly #underWay = new Map<Pick<HttpExchange, 'onceClosed'>, number>();
  readonly #timers: Timers;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get isFull(): boolean {
    return this.#underWay.size >= ANSWERS_MAX;
  }

  add(exchange: Pick<HttpExchange, 'onceClosed'>): void {
    this.#underWay.set(exchange, this.#timers.now());
    exchange.onceClosed(() => this.#underWay.delete(exchange));
  }

  async untilRoom(): Promise<void> {
    while (this.isFull) {
      await sleep(this.#timers, CHECK_MS);
      for (const [exchange, beganMs] of this.#underWay) {
        if (this.#timers.now() - beganMs < PATIENCE_MS) break;
        this.#underWay.delete(exchange);
      }
    }
  }
}
