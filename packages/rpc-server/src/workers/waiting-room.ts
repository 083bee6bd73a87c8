/** Impatient clients give up soon after this time. */
const LONG_WAIT_MS = 2_500;
const NEWCOMERS_MAX = 1_024;

/** All times are from performance.now. */
interface Line<Item> {
  readonly arrivalsMs: Map<Item, number>;
  lastMs: number;
}

/**
 * A queue in which addresses take turns, each with its oldest item. After an item that has waited long, the newest one gets a turn.
 * Otherwise, a long queue would only reach clients that have given up, and their retries would keep it long.
 */
export class WaitingRoom<Item> {
  readonly #byAddress = new Map<string, Line<Item>>();
  /** A new iterator would have to skip all deleted entries each time. */
  #turns = this.#byAddress.entries();
  /** Newest last. Some have left the queue. */
  readonly #newcomers: (readonly [address: string, item: Item])[] = [];
  #isNewcomersTurn = false;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(address: string, item: Item, nowMs: number = performance.now()): void {
    const line = this.#byAddress.get(address) ?? { arrivalsMs: new Map<Item, number>(), lastMs: -Infinity };
    // A flood from one address would always have the newest item.
    if (nowMs - line.lastMs > LONG_WAIT_MS) this.#newcomers.push([address, item]);
    if (this.#newcomers.length > NEWCOMERS_MAX) this.#newcomers.shift();
    line.arrivalsMs.set(item, nowMs);
    line.lastMs = nowMs;
    this.#byAddress.set(address, line);
    this.#size += 1;
  }

  /** Returns false if the item does not wait. */
  delete(address: string, item: Item): boolean {
    const items = this.#byAddress.get(address)?.arrivalsMs;
    if (items?.delete(item) !== true) return false;
    this.#size -= 1;
    if (items.size === 0) this.#byAddress.delete(address);
    if (this.#size === 0) this.#newcomers.length = 0;
    return true;
  }

  /** Removes the next item, and returns it. */
  next(nowMs: number = performance.now()): Item | undefined {
    return (this.#isNewcomersTurn ? this.#takeNewest() : undefined) ?? this.#takeInTurn(nowMs);
  }

  #takeNewest(): Item | undefined {
    this.#isNewcomersTurn = false;
    for (let last = this.#newcomers.pop(); last !== undefined; last = this.#newcomers.pop())
      if (this.delete(...last)) return last[1];
    return undefined;
  }

  #takeInTurn(nowMs: number): Item | undefined {
    const turn = this.#turns.next().value ?? (this.#turns = this.#byAddress.entries()).next().value;
    const [oldest] = turn?.[1].arrivalsMs ?? [];
    if (turn === undefined || oldest === undefined) return undefined;
    const [[address, line], [item, arrivalMs]] = [turn, oldest];
    this.delete(address, item);
    this.#isNewcomersTurn = nowMs - arrivalMs > LONG_WAIT_MS;
    // The address gets its next turn after all that wait now.
    if (this.#byAddress.delete(address)) this.#byAddress.set(address, line);
    return item;
  }
}
