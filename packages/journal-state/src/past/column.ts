import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import { assert } from '../errors.ts';
import { position } from './cold-store.ts';
import type { ColdPart, ColdStore, Loaded, Sealing } from './cold-store.ts';
import { PAGE_NUMBERS } from './layout.ts';

interface Numbers extends Loaded {
  readonly numbers: Uint32Array<ArrayBuffer>;
}

const FIRST_CAPACITY = 16;
/** 32 GiB of numbers. A damaged snapshot cannot make this process allocate more pages. */
const PAGES_MAX = 2 ** 18;

const encode = (numbers: Uint32Array): readonly Uint8Array[] => [
  encodeUtf8(`{"numbers":[${numbers.join()}]}`),
];

function decode([record, ...more]: readonly Uint8Array[], count: number): Uint32Array<ArrayBuffer> {
  const json = record && (JSON.parse(decodeUtf8(record)) as { readonly numbers?: readonly number[] });
  if (more.length > 0 || json?.numbers?.length !== count)
    throw new Error(`it is not one record with ${String(count)} numbers`);
  return new Uint32Array(json.numbers);
}

const whole = (numbers: Uint32Array<ArrayBuffer>): Numbers => ({ numbers, sizeBytes: numbers.byteLength });

class Page implements ColdPart<Numbers> {
  readonly key: string;
  loaded: Numbers | undefined = undefined;
  isUsed = false;

  constructor(name: string, number: number) {
    this.key = `${name}/${position(number)}`;
  }

  encode({ numbers }: Numbers): Iterable<Uint8Array> {
    return encode(numbers);
  }

  decode(records: readonly Uint8Array[]): Numbers {
    return whole(decode(records, PAGE_NUMBERS));
  }
}

/** An append-only list of unsigned numbers of 32 bits. Its full pages can leave the memory. */
export class Column implements Sealing {
  readonly name: string;
  readonly #store: ColdStore;
  readonly #pages: Page[] = [];
  #open = new Uint32Array(0);
  #used = 0;

  constructor(store: ColdStore, name: string) {
    this.#store = store;
    this.name = name;
  }

  get length(): number {
    return this.#pages.length * PAGE_NUMBERS + this.#used;
  }

  get sealed(): readonly ColdPart<Loaded>[] {
    return this.#pages;
  }

  push(value: number): void {
    if (this.#used === this.#open.length) this.#makeRoom();
    this.#open[this.#used] = value;
    this.#used += 1;
  }

  /** Returns a number, which must exist. @throws HistoryReadError */
  at(index: number): number {
    const number = Math.floor(index / PAGE_NUMBERS);
    const page = this.#pages[number];
    const numbers = page === undefined ? this.#open : this.#store.get(page).numbers;
    return numbers[index - number * PAGE_NUMBERS] ?? 0;
  }

  #makeRoom(): void {
    if (this.#used < PAGE_NUMBERS) {
      const grown = new Uint32Array(Math.min(PAGE_NUMBERS, Math.max(FIRST_CAPACITY, 4 * this.#used)));
      grown.set(this.#open);
      this.#open = grown;
      return;
    }
    const page = new Page(this.name, this.#pages.length);
    this.#store.hold(page, whole(this.#open));
    this.#pages.push(page);
    this.#open = new Uint32Array(PAGE_NUMBERS);
    this.#used = 0;
  }

  /** The number of full pages, and of the numbers after them. */
  shape(): readonly number[] {
    return [this.#pages.length, this.#used];
  }

  restoreShape([pages = 0, used = 0]: readonly number[]): void {
    assert(this.length === 0, 'a column is restored once');
    if (pages > PAGES_MAX) throw new Error(`it has more than ${String(PAGES_MAX)} pages`);
    for (let number = 0; number < pages; number += 1) this.#pages.push(new Page(this.name, number));
    this.#used = used;
  }

  captureOpen(): () => Iterable<Uint8Array> {
    const numbers = this.#open.subarray(0, this.#used);
    return () => encode(numbers);
  }

  restoreOpen(records: readonly Uint8Array[]): void {
    this.#open = decode(records, this.#used);
  }
}
