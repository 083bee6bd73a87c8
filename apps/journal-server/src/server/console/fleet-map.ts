/** Arranges compute nodes in blocks for the map. A node costs about one byte. */
import type { JournalState } from '@pact-journal/journal-state';
import {
  conditionOf,
  type Condition,
  type NodeFacts,
  NODES_PER_STEP,
  naturalOrder,
} from '@pact-journal/fleet/internal/server';
import type { FleetAnswer, FleetBlock, NameRun } from './answers.ts';

type Groups = ReturnType<JournalState['groups']>;

/** Returns `rack#` for `rack7`. */
const familyOf = (group: string): string => group.replaceAll(/\d+/gu, '#');

/**
 * `by` is `vcluster`, `groups`, or a family of numbered groups such as `rack#`. The default is the family with the most
 * nodes. A node is in each of its chosen groups, or else in its virtual cluster.
 */
export function* fleetMap(
  nodes: readonly NodeFacts[],
  groups: Groups,
  by: string,
  withinMs: number,
): Generator<void, Omit<FleetAnswer, 'silent_members'>, undefined> {
  const byFamily = new Map<string, Groups[number][]>();
  for (const group of groups) {
    const family = byFamily.get(familyOf(group.name)) ?? [];
    byFamily.set(familyOf(group.name), family);
    family.push(group);
  }
  const families = [...byFamily]
    .filter(([, members]) => members.length > 1)
    .map(([name, members]) => ({ name, size: members.reduce((sum, each) => sum + each.nodes.length, 0) }))
    .sort((a, b) => b.size - a.size)
    .map(({ name }) => name);
  const arrangements = [...families, 'vcluster', ...(groups.length > 0 ? ['groups'] : [])];
  const chosen = arrangements.includes(by) ? by : (arrangements[0] ?? 'vcluster');
  const blocksOf = yield* groupBlocks(
    groups.filter(({ name }) => chosen === 'groups' || familyOf(name) === chosen),
  );

  const counts: Record<Condition, number> = { current: 0, outdated: 0, drifted: 0, failed: 0, silent: 0 };
  const vclusters = new Map<string | null, readonly Block[]>();
  const used = new Set<Block>();
  for (const [at, facts] of nodes.entries()) {
    if (at % NODES_PER_STEP === 0) yield;
    if (facts.isDecommissioned) continue;
    const { node_id: id, vcluster_id: vcluster } = facts.summary;
    const { condition } = conditionOf(facts, withinMs);
    counts[condition] += 1;
    if (!vclusters.has(vcluster)) vclusters.set(vcluster, [new Block('vcluster', vcluster ?? '')]);
    for (const block of blocksOf.get(id) ?? vclusters.get(vcluster) ?? []) used.add(block.add(id, condition));
  }
  const blocks = [...used];
  const order = yield* naturalOrder(blocks.map(({ kind, name }) => `${kind} ${name}`));
  return { by: chosen, arrangements, counts, blocks: order.flatMap((at) => blocks[at]?.answer() ?? []) };
}

function* groupBlocks(groups: Groups): Generator<void, ReadonlyMap<string, readonly Block[]>, undefined> {
  const blocksOf = new Map<string, readonly Block[]>();
  let steps = 0;
  for (const { name, nodes } of groups) {
    const own = [new Block('group', name)];
    for (const id of nodes) {
      blocksOf.set(id, blocksOf.get(id)?.concat(own) ?? own);
      if ((steps += 1) % NODES_PER_STEP === 0) yield;
    }
  }
  return blocksOf;
}

class Block {
  readonly kind: FleetBlock['kind'];
  readonly name: string;
  readonly #runs: [...NameRun][] = [];
  readonly #letters: string[] = [];

  constructor(kind: FleetBlock['kind'], name: string) {
    this.kind = kind;
    this.name = name;
  }

  add(id: string, condition: Condition): this {
    this.#letters.push(condition.charAt(0));
    const run = this.#runs.at(-1);
    if (run !== undefined && run[1] !== '' && id === following(run)) run[3] += 1;
    else {
      const [, before = id, digits = '', after = ''] = /^(.*?)(\d{1,15})(\D*)$/su.exec(id) ?? [];
      this.#runs.push([before, digits, after, 1]);
    }
    return this;
  }

  answer(): FleetBlock {
    return { kind: this.kind, name: this.name, names: this.#runs, conditions: this.#letters.join('') };
  }
}

const following = ([before, first, after, count]: NameRun): string =>
  before + String(Number(first) + count).padStart(first.length, '0') + after;
