/** Iterates over the records of a section, which are read in batches. */
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';

/**
 * Returns the records of all batches one by one, and pauses regularly so that it does not block the event loop. It is
 * faster than an async generator, because it creates only one promise per record. Do not call `next` again before the
 * last call has resolved.
 */
export class RecordIterator implements AsyncIterableIterator<Uint8Array> {
  readonly #batches: AsyncGenerator<Iterable<Uint8Array>>;
  readonly #slicer = new TimeSlicer();
  #records: Iterator<Uint8Array, unknown> | undefined;

  constructor(batches: AsyncGenerator<Iterable<Uint8Array>>) {
    this.#batches = batches;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Uint8Array, undefined>> {
    if (this.#records !== undefined && !this.#slicer.isUsedUp) {
      const { done, value } = this.#records.next();
      if (done !== true) return Promise.resolve({ done: false, value });
      this.#records = undefined;
    }
    return this.#continue();
  }

  async #continue(): Promise<IteratorResult<Uint8Array, undefined>> {
    await this.#slicer.pause();
    for (;;) {
      if (this.#records !== undefined) {
        const { done, value } = this.#records.next();
        if (done !== true) return { done: false, value };
      }
      const batch = await this.#batches.next();
      if (batch.done === true) return { done: true, value: undefined };
      this.#records = batch.value[Symbol.iterator]();
    }
  }

  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    this.#records = undefined;
    await this.#batches.return(undefined);
    return { done: true, value: undefined };
  }
}
