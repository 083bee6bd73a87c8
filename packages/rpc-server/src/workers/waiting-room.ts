/** A queue in which addresses take turns. The items of one address keep their order. */
export class WaitingRoom<Item> {
  readonly #byAddress = new Map<string, Set<Item>>();
  /** A new iterator would have to skip all deleted entries each time. */
  #turns = this.#byAddress.entries();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(address: string, item: Item): void {
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? new Set<Item>()).add(item));
    this.#size += 1;
  }

  delete(address: string, item: Item): void {
    const items = this.#byAddress.get(address);
    if (items?.delete(item) !== true) return;
    this.#size -= 1;
    if (items.size === 0) this.#byAddress.delete(address);
  }

  /** Removes the next item, and returns it. */
  next(): Item | undefined {
    const turn = this.#turns.next().value ?? (this.#turns = this.#byAddress.entries()).next().value;
    if (turn === undefined) return undefined;
    const [address, items] = turn;
    const [item] = items;
    if (item !== undefined) this.delete(address, item);
    // The address gets its next turn after all that wait now.
    if (this.#byAddress.delete(address)) this.#byAddress.set(address, items);
    return item;
  }
}
