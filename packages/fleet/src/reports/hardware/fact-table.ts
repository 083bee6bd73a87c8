/** The newest hardware facts of each compute node. Members merge their rows in any order, with the same result. */
import { LRUCache } from 'lru-cache';

/** The texts are headers `pact-facts`. Times come from the clock of the journal, in ms. */
export interface FactRow {
  readonly text: string;
  readonly atMs: number;
  /** The earliest report. It is the basis of the node's first change. */
  readonly first: string;
  readonly firstMs: number;
  /** Two reports have differed, so the journal can have an entry. */
  readonly hasVaried: boolean;
  /** Its header `pact-slurm`: the node's names in Slurm, with commas between them. */
  readonly slurm?: string | undefined;
}

/** The form in the file, and between members. `text` and `first` are positions in `texts`. */
interface Page {
  readonly texts: readonly string[];
  readonly rows: readonly (readonly [
    nodeId: string,
    text: number,
    atMs: number,
    first: number,
    firstMs: number,
    hasVaried: boolean,
    slurm?: string,
  ])[];
}

/** A page stays below 3 MiB, even if no two texts are equal. */
export const NODES_PER_PAGE = 1_000;
const SHARED_TEXTS_MAX = 10_000;

export class FactTable {
  readonly #rows = new Map<string, FactRow>();
  /** Only grows, so that a node keeps its page. */
  readonly nodes: string[] = [];
  readonly #texts = new LRUCache<string, string>({ max: SHARED_TEXTS_MAX, memoMethod: (text) => text });
  /** Grows when the facts of a node change. */
  revision = 0;

  get(nodeId: string): FactRow | undefined {
    return this.#rows.get(nodeId);
  }

  merge(nodeId: string, row: FactRow): void {
    const known = this.#rows.get(nodeId);
    const other = known ?? row;
    const { text, atMs } = row.atMs >= other.atMs ? row : other;
    const { first, firstMs } = row.firstMs < other.firstMs ? row : other;
    const hasVaried = row.hasVaried || other.hasVaried || row.text !== other.text;
    // A report can lack the names, and the earlier ones then stay.
    const slurm = row.atMs >= other.atMs ? (row.slurm ?? other.slurm) : (other.slurm ?? row.slurm);
    if (known === undefined) this.nodes.push(nodeId);
    if (known?.text !== text || known.first !== first || known.slurm !== slurm) this.revision += 1;
    this.#rows.set(nodeId, {
      text: this.#texts.memo(text),
      atMs,
      first: this.#texts.memo(first),
      firstMs,
      hasVaried,
      ...(slurm !== undefined && { slurm }),
    });
  }

  /** Returns one line of JSON. */
  page(nodeIds: readonly string[]): string {
    const texts = new Map<string, number>();
    const place = (text: string): number => texts.get(text) ?? texts.set(text, texts.size).size - 1;
    const rows = nodeIds.flatMap((nodeId): Page['rows'] => {
      const row = this.#rows.get(nodeId);
      if (row === undefined) return [];
      const fields = [
        nodeId,
        place(row.text),
        row.atMs,
        place(row.first),
        row.firstMs,
        row.hasVaried,
      ] as const;
      return [row.slurm === undefined ? fields : [...fields, row.slurm]];
    });
    return JSON.stringify({ texts: [...texts.keys()], rows } satisfies Page);
  }

  /** Returns one of the pages of the whole table, from 0, or undefined after the last one. */
  pageAt(index: number): string | undefined {
    const nodes = this.nodes.slice(index * NODES_PER_PAGE, (index + 1) * NODES_PER_PAGE);
    return nodes.length === 0 ? undefined : this.page(nodes);
  }

  /** Returns the nodes of the page. Throws if it is damaged. */
  mergePage(line: string): readonly string[] {
    const { texts, rows } = JSON.parse(line) as Page;
    return rows.map(([nodeId, newest, atMs, earliest, firstMs, hasVaried, slurm]) => {
      const [text, first] = [texts[newest], texts[earliest]];
      if (
        typeof nodeId !== 'string' ||
        typeof text !== 'string' ||
        typeof first !== 'string' ||
        !Number.isFinite(atMs + firstMs)
      )
        throw new Error('a row is incomplete');
      this.merge(nodeId, {
        text,
        atMs,
        first,
        firstMs,
        hasVaried,
        ...(typeof slurm === 'string' && { slurm }),
      });
      return nodeId;
    });
  }
}
