/** What the runs of a template in other threads have shown. It outlives commits, and never affects an output. */
import { LRUCache } from 'lru-cache';
import { Cache } from '../cache.ts';
import { keyOf, type Inquiry } from './remote-site.ts';
import type { RunResult } from './run.ts';

const INQUIRIES_MAX = 256;
export const SHORT_STEPS_MAX = 20_000;
/** Several nodes may render the same output at once only if that costs little. */
const REPEATABLE_STEPS_MAX = 500;
/** The outputs of all nodes in one message must fit among the prepared results. */
const LIGHT_BYTES_MAX = 128 * 1024;

class Habits {
  /** The cache's allowance for an entry covers it. */
  readonly sizeBytes = 0;
  /** What the first run, or the runs of two nodes, have asked about their own node. */
  readonly inquiries = new Map<string, Inquiry>();
  /** Who has asked the rest. Each node could have variables with other names. */
  readonly #askers = new LRUCache<string, string>({ maxSize: INQUIRIES_MAX, sizeCalculation: () => 1 });
  #listsNodes = false;
  #wasShort = false;
  #wasLight = false;

  /** True if a job can bring all values that the next run reads. */
  get isShort(): boolean {
    return this.#wasShort && !this.#listsNodes;
  }

  /** True if many nodes can render it at once. */
  get isLight(): boolean {
    return this.#wasLight && this.isShort;
  }

  asked(nodeId: string, inquiry: Inquiry): void {
    const [topic, details, [subject]] = inquiry;
    if (topic === 'nodes') this.#listsNodes = true;
    if (subject !== nodeId || this.inquiries.size >= INQUIRIES_MAX) return;
    const key = keyOf(topic, details);
    if (!this.#wasShort || (this.#askers.get(key) ?? nodeId) !== nodeId) this.inquiries.set(key, inquiry);
    this.#askers.set(key, nodeId);
  }

  ran({ file, read, steps }: RunResult): void {
    const isSmall = 'problem' in file || file.content.length <= LIGHT_BYTES_MAX;
    this.#wasShort = steps <= SHORT_STEPS_MAX;
    this.#wasLight = isSmall && (read === undefined || steps <= REPEATABLE_STEPS_MAX);
  }
}

const known = new Cache(8 * 1024 * 1024);

export const habitsOf = (hash: string): Habits => known.get(hash, () => new Habits());
