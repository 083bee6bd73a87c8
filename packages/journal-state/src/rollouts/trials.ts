/** Keeps a value from many nodes until a few have tried it. The first node of a rollout may get only a harmless part of the change. */
import { deltaIn } from '../parse/change-parts.ts';
import type { Steps } from '../steps.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ComputeNodeId, StateDelta, VClusterId } from '../types.ts';

/** Names what a node would try: its virtual cluster, and each value that changes for it there. */
type Trials = readonly string[];

/** What the nodes of a rollout would try. */
export class RolloutTrials {
  readonly #change: Change;
  /** Many nodes share a list, so the memory follows the size of the change. */
  readonly #lists = new Map<string, Trials>();
  readonly #ofNodes = new Map<ComputeNodeId, readonly Trials[]>();

  constructor(change: Change) {
    this.#change = change;
  }

  /** `effect`: how the change alters the values of the node. */
  add(Node: ComputeNodeId, vclusterId: VClusterId | undefined, effect: StateDelta): void {
    const declared = deltaIn(this.#change, { Node });
    const [shared, own]: [string[], string[]] = [[JSON.stringify([vclusterId])], []];
    for (const kind of DELTA_KINDS) {
      const ownKeys = new Set(declared?.[kind].map(({ key }) => key));
      for (const { key, spec, value } of effect[kind])
        (ownKeys.has(key) ? own : shared).push(JSON.stringify([vclusterId, kind, key, value, spec]));
    }
    const lists = [shared, own].map((list) => {
      const name = list.join();
      const known = this.#lists.get(name) ?? list;
      this.#lists.set(name, known);
      return known;
    });
    this.#ofNodes.set(Node, lists);
  }

  /** Returns a test whether a node would get a value that none of these nodes has tried. */
  untriedAfter(passed: Iterable<ComputeNodeId>): (nodeId: ComputeNodeId) => boolean {
    const verdicts = new Map<Trials, boolean>();
    for (const nodeId of passed)
      for (const list of this.#ofNodes.get(nodeId) ?? []) verdicts.set(list, false);
    const tried = new Set([...verdicts.keys()].flat());
    return (nodeId) =>
      (this.#ofNodes.get(nodeId) ?? []).some((list) => {
        const isUntried = verdicts.get(list) ?? list.some((trial) => !tried.has(trial));
        verdicts.set(list, isUntried);
        return isUntried;
      });
  }

  /** Returns the nodes of a wave, without those that would give an untried value to more than `most` nodes. Yields after each node. */
  *limit(
    wave: readonly ComputeNodeId[],
    passed: Iterable<ComputeNodeId>,
    most: number,
  ): Steps<readonly ComputeNodeId[]> {
    const [tried, untried] = [new Set<string>(), new Map<Trials, Trials>()];
    for (const nodeId of passed) {
      for (const list of this.#ofNodes.get(nodeId) ?? []) {
        if (!untried.has(list)) for (const trial of list) tried.add(trial);
        untried.set(list, []);
      }
      yield;
    }
    const counts = new Map<string, number>();
    const taken: ComputeNodeId[] = [];
    for (const nodeId of wave) {
      const lists = (this.#ofNodes.get(nodeId) ?? []).map((list) => {
        const rest = untried.get(list) ?? list.filter((trial) => !tried.has(trial));
        untried.set(list, rest);
        return rest;
      });
      if (lists.every((list) => list.every((trial) => (counts.get(trial) ?? 0) < most))) {
        for (const trial of lists.flat()) counts.set(trial, (counts.get(trial) ?? 0) + 1);
        taken.push(nodeId);
      }
      yield;
    }
    return taken;
  }
}
