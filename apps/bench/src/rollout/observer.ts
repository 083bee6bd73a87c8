/** A login node that reserves nodes and tests samples. It never fails itself, and reports each node that is down when its hook ends. */
import type { BundleContent, MemoryNode } from '@pact-journal/fleet/internal/testing';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import type { Machine } from './machine.ts';
import type { SimulatedTime } from './timeline.ts';

export const OBSERVER = 'login1';
const HOOK_SECONDS = 15;
/** The longest pause between two looks at the reserved nodes. */
const LOOK_SECONDS = 10;

/** What an observer can find out about the other nodes. */
export interface Observed {
  readonly time: SimulatedTime;
  machineOf(node: string): Machine | undefined;
}

export class SimulatedObserver {
  readonly #node: MemoryNode;
  readonly #cluster: Observed;
  /** By the entries of their orders. An order without a report is under way. */
  readonly #reports = new Map<number, string | undefined>();
  #reserved: ReadonlySet<string> = new Set();
  #header: BundleContent['header'] | undefined;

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
    this.#reserve(new Set(header.reservations?.flatMap(({ nodes }) => nodes)));
    for (const order of header.observe ?? [])
      if (this.#reports.has(order.entry)) this.#send(order);
      else this.#begin(order);
  }

  #reserve(nodes: ReadonlySet<string>): void {
    for (const node of this.#reserved) if (!nodes.has(node)) this.#cluster.machineOf(node)?.release();
    for (const node of nodes) this.#cluster.machineOf(node)?.reserve();
    this.#reserved = nodes;
  }

  #send({ entry }: ObserverOrder, report = this.#reports.get(entry)): void {
    this.#reports.set(entry, report);
    if (report !== undefined)
      void this.#node.post('observed', `${String(entry)} ${this.#header?.stamp ?? ''}\n${report}`);
  }

  #begin(order: ObserverOrder): void {
    this.#reports.set(order.entry, undefined);
    if (order.phase === 'reserve') this.#later(1, order, () => this.#watchRoom(order));
    else this.#later(HOOK_SECONDS, order, () => this.#send(order, this.#test(order)));
  }

  #later(seconds: number, { entry }: ObserverOrder, work: () => void): void {
    this.#cluster.time.after(seconds, () => {
      if (this.#header?.observe?.some((each) => each.entry === entry) === true) work();
    });
  }

  /** A job takes a whole machine. One that reboots for a rollout is drained, so the observer keeps waiting for it. */
  #watchRoom(order: ObserverOrder): void {
    const lines = [...order.nodes, ...(order.peers ?? [])].flatMap((node) => {
      const { isBroken = true, isUp, job } = this.#cluster.machineOf(node) ?? {};
      if (isBroken) return `broken room ${node} the node is down`;
      return isUp === true && job === undefined
        ? ['cpu', 'room', 'empty'].map((check) => `works ${check} ${node}`)
        : `unknown room ${node} the node is allocated`;
    });
    if (lines.join('\n') !== this.#reports.get(order.entry)) this.#send(order, lines.join('\n'));
    this.#later(LOOK_SECONDS, order, () => this.#watchRoom(order));
  }

  #test({ awaitsJob, nodes, peers = [], phase }: ObserverOrder): string {
    if (phase === 'revert') return 'works failed-jobs *';
    const isUp = (node: string): boolean => this.#cluster.machineOf(node)?.isUp === true;
    const step = awaitsJob
      ? [`${[...nodes, ...peers].filter(isUp).length > 1 ? 'works' : 'unknown'} step *`]
      : [];
    const own = nodes.map(
      (node) => `${isUp(node) ? 'works' : 'broken'} ${awaitsJob ? 'job' : 'login'} ${node}`,
    );
    return [...own, ...step].join('\n');
  }
}
