/** The newest package inventory of each compute node, and its form in the file and between members. */
import { z } from 'zod';
import { statusOf, type KeptInventory } from './inventory.ts';
import { fromParts, PARTS, sharedText, type PackageLines } from './package-lines.ts';
import { combined, type InventoryRow } from './version-history.ts';

const place = z.number();
const time = z.number().min(0).max(8.64e15);
/** A list has positions in `texts`. A row has a node, its time, a position in `texts`, and positions in `lists`. */
const Page = z.object({
  texts: z.array(z.string()),
  lists: z.array(z.array(place).length(PARTS)),
  rows: z.array(z.tuple([z.string(), time, place, place, place, place, z.array(z.tuple([time, place]))])),
});

/** A page that has reached one of these takes no further lists. Its receiver hashes each list. */
const PAGE_LENGTH = 512 * 1024;
const PAGE_LISTS = 100;
const PAGE_ROWS = 1_000;

function itemAt<Item>(items: readonly Item[], at: number): Item {
  const item = items[at];
  if (item === undefined) throw new Error('a row is incomplete');
  return item;
}

export class InventoryTable {
  readonly #rows = new Map<string, InventoryRow>();
  readonly nodes: string[] = [];
  revision = 0;

  get(nodeId: string): InventoryRow | undefined {
    return this.#rows.get(nodeId);
  }

  report(nodeId: string, inventory: KeptInventory, nowMs: number): void {
    // The clock of another member can be ahead.
    const atMs = Math.max(Math.floor(nowMs), (this.get(nodeId)?.atMs ?? 0) + 1);
    this.#merge(nodeId, { ...inventory, atMs, arrivals: [[atMs, inventory.installed]] });
  }

  /** Yields lines of JSON. */
  *pages(nodeIds: readonly string[]): Generator<string> {
    // Similar nodes must be neighbors. Otherwise, each page would repeat all variants, and have room for only a few nodes.
    const alike = new Map<string | undefined, string[]>();
    const idOf = (nodeId: string): string => this.get(nodeId)?.installed.id ?? '';
    for (const nodeId of nodeIds.toSorted((a, b) => Number(idOf(a) > idOf(b)) - Number(idOf(a) < idOf(b)))) {
      const sample = this.get(nodeId)?.installed.parts[0];
      if (alike.get(sample)?.push(nodeId) === undefined) alike.set(sample, [nodeId]);
    }
    for (const left = [...alike.values()].flat(); left.length > 0;) yield this.#takePage(left);
  }

  /** Throws if the page is damaged. */
  mergePage(line: string): void {
    const { data: page } = Page.safeParse(JSON.parse(line));
    if (page === undefined) throw new Error('expected texts, lists and rows');
    const lists = page.lists.map((places) => fromParts(places.map((at) => itemAt(page.texts, at))));
    for (const [nodeId, atMs, text, installed, pending, outdated, arrivals] of page.rows) {
      const status = sharedText(itemAt(page.texts, text));
      if (typeof statusOf({ status }).system !== 'string') throw new Error('a row has no system');
      this.#merge(nodeId, {
        status,
        installed: itemAt(lists, installed),
        pending: itemAt(lists, pending),
        outdated: itemAt(lists, outdated),
        atMs,
        arrivals: arrivals.map(([ms, at]) => [ms, itemAt(lists, at)]),
      });
    }
  }

  #merge(nodeId: string, row: InventoryRow): void {
    const known = this.get(nodeId);
    if (known === undefined) this.nodes.push(nodeId);
    this.#rows.set(
      nodeId,
      known === undefined ? row : known.atMs > row.atMs ? combined(row, known) : combined(known, row),
    );
    this.revision += 1;
  }

  /** Encodes nodes from the end of `left`, and removes them there. */
  #takePage(left: string[]): string {
    const page: z.infer<typeof Page> = { texts: [], lists: [], rows: [] };
    const [texts, lists] = [new Map<string, number>(), new Map<string, number>()];
    let length = 0;
    const text = (each: string): number => {
      if (!texts.has(each)) length += Buffer.byteLength(each);
      const at = texts.get(each) ?? page.texts.push(each) - 1;
      texts.set(each, at);
      return at;
    };
    const list = ({ id, parts }: PackageLines): number => {
      const at = lists.get(id) ?? page.lists.push(parts.map(text)) - 1;
      lists.set(id, at);
      return at;
    };
    while (left.length > 0 && page.rows.length < PAGE_ROWS) {
      const nodeId = left.pop() ?? '';
      const row = this.get(nodeId);
      if (row === undefined) continue;
      const needed = [row.installed, row.pending, row.outdated, ...row.arrivals.map(([, lines]) => lines)];
      const isFree = texts.has(row.status) && needed.every(({ id }) => lists.has(id));
      if (!isFree && (length >= PAGE_LENGTH || lists.size >= PAGE_LISTS)) {
        left.push(nodeId);
        break;
      }
      const arrivals = row.arrivals.map(([atMs, lines]): [number, number] => [atMs, list(lines)]);
      page.rows.push([
        nodeId,
        row.atMs,
        text(row.status),
        list(row.installed),
        list(row.pending),
        list(row.outdated),
        arrivals,
      ]);
    }
    return JSON.stringify(page);
  }
}
