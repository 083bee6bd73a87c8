/** A login node that tests samples. It never fails itself, and reports each node that is down when its hook ends. */
import type { BundleContent, MemoryNode } from '@pact-journal/fleet/internal/testing';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import type { SimulatedTime } from './timeline.ts';

export const OBSERVER = 'login1';
const HOOK_SECONDS = 15;
/** The longest pause between two looks at the queue. */
const LOOK_SECONDS = 20;

/** What an observer can find out about the other nodes. */
export interface Observed {
  readonly time: SimulatedTime;
  isUp(node: string): boolean;
  /** Returns when the node's job ends, or the present time. */
  freeAt(node: string): number;
}

export class SimulatedObserver {
  readonly #node: MemoryNode;
  readonly #cluster: Observed;
  /** By the entries of their orders. */
  readonly #reports = new Map<number, string>();
  #header: BundleContent['header'] | undefined;
  /** The entry of the order that its hook works on. It runs one at a time. */
  #running: number | undefined;

  constructor(node: MemoryNode, cluster: Observed) {
    this.#node = node;
    this.#cluster = cluster;
  }

  /** Takes its orders, and waits for the next ones. A member that has restarted gets the reports again. */
  follow(): void {
    const { header } = this.#node.fetch(this.#header);
    this.#header = header;
    const progress = {
      stamp: header.stamp,
      applied: header.sequence,
      problems: [],
      level: RULES_NEWEST,
      boot: '1',
    };
    this.#node.wait(progress, () => this.#cluster.time.after(1, () => this.follow()));
    this.#work();
  }

  #work(): void {
    const { observe: orders = [], stamp = '' } = this.#header ?? {};
    for (const { entry } of orders) {
      const report = this.#reports.get(entry);
      if (report !== undefined) void this.#node.post('observed', `${String(entry)} ${stamp}\n${report}`);
    }
    const order = orders.find(({ entry }) => !this.#reports.has(entry));
    if (order !== undefined && order.entry !== this.#running) this.#runHook(order);
  }

  #runHook({ awaitsJob, awaitsStep, entry, nodes: sample, phase }: ObserverOrder): void {
    const cluster = this.#cluster;
    const { time } = cluster;
    // Two placeholders, one after the other, get the next free CPUs, and keep them until the test after the change.
    const candidates = awaitsJob && phase === 'before' ? sample.filter((node) => cluster.isUp(node)) : [];
    const [first, ...others] = candidates.sort((a, b) => cluster.freeAt(a) - cluster.freeAt(b));
    const seenAt = first === undefined ? time.now : cluster.freeAt(first) + LOOK_SECONDS;
    const peer = awaitsStep ? others.find((node) => cluster.freeAt(node) >= seenAt) : undefined;
    const startsAt = peer === undefined ? seenAt : cluster.freeAt(peer) + LOOK_SECONDS;
    this.#running = entry;
    time.after(startsAt + HOOK_SECONDS - time.now, () => {
      if (this.#running !== entry) return;
      const lines = (first === undefined ? sample : [first]).map(
        (node) => `${cluster.isUp(node) ? 'works' : 'broken'} ${awaitsJob ? 'job' : 'login'} ${node}`,
      );
      this.#reports.set(entry, lines.join('\n'));
      this.#work();
    });
  }
}
