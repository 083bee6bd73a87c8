/**
 * Finds out whether a change only returns to values that a proof has tested. Such a change is often a repair, which must not wait
 * for a test job on a cluster that can run none.
 *
 * A proof tests two configurations: the committed one before its wave, and the one that its rollout commits. Each counts only
 * if no other commit has changed an item that can break jobs since its test began.
 */
import { isDeepStrictEqual } from 'node:util';
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import {
  DELTA_KINDS,
  entrySeq,
  type ConfigEntry,
  type JournalState,
  type StateDelta,
} from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { namesAbsentClasses } from '@pact-journal/journal-state/internal/rollouts';
import type { JobItems, KeyedItem } from './items.ts';

/** Test jobs have worked on this node with its committed values of this entry. */
interface Evidence {
  readonly nodeId: string;
  readonly at: number;
  /** The entry that has begun the test. Other commits between it and `at` were not tested. */
  readonly testedAt: number;
}

interface NodeChange {
  readonly effect: StateDelta;
  readonly reboots: boolean;
  /** The files that only get another output. */
  readonly templates: readonly KeyedItem[];
}

/** How many of an observer's newest entries are searched, and how many configurations are compared for a kind of node. */
const [ENTRIES_MAX, COMPARED_MAX] = [500, 8];

/** Returns the entry that has committed the rollout, if its canary has passed this test without a person's decision. */
function commitAfter(journal: JournalState, id: number, test: number): number | undefined {
  const end = journal.rollouts.endOf(id);
  if (end === undefined || end < test || journal.entry(entrySeq(end))?.rollout?.step !== 'complete')
    return undefined;
  // A newer change can have replaced a part of what the canary had.
  if (!isDeepStrictEqual(journal.entry(entrySeq(id))?.change, journal.entry(entrySeq(end))?.change))
    return undefined;
  for (let at = test + 1; at < end; at += 1) {
    const mark = journal.entry(entrySeq(at))?.rollout;
    if (mark?.step === 'start' || mark?.id !== id) continue;
    if (mark.step === 'observe' || namesAbsentClasses(mark.reason)) break;
    if (mark.step === 'pause' || mark.step === 'aside') return undefined;
  }
  return end;
}

/** Returns the order for the test whose results the entry `sequence` records, if it is among the observer's `entries`. */
function orderBefore(id: number, sequence: number, entries: readonly ConfigEntry[]): number | undefined {
  const orders = entries.filter(
    (each) =>
      each.sequence < sequence &&
      each.rollout?.step === 'observe' &&
      each.rollout.id === id &&
      each.rollout.survey?.phase === 'before',
  );
  return orders.length === 0 ? undefined : Math.max(...orders.map((each) => each.sequence));
}

function evidenceIn(
  journal: JournalState,
  { rollout, sequence }: ConfigEntry,
  entries: readonly ConfigEntry[],
): readonly Evidence[] {
  if (rollout?.step !== 'observe' || rollout.survey?.awaits_job !== true) return [];
  const { awaits_step, baseline = [], nodes, phase } = rollout.survey;
  if (phase === 'after') {
    const at = commitAfter(journal, rollout.id, sequence);
    return at === undefined ? [] : nodes.map((nodeId) => ({ nodeId, at, testedAt: sequence }));
  }
  const testedAt = phase === 'wave' ? orderBefore(rollout.id, sequence, entries) : undefined;
  if (testedAt === undefined) return [];
  const hasWorked = (position: number): boolean => {
    const checks = baseline[position]?.split(' ') ?? [];
    const lacksStep = checks.includes('!step') || (awaits_step === true && checks.includes('?step'));
    return checks.includes('job') && !lacksStep;
  };
  const isCommitted = (Node: string): boolean =>
    journal.rollouts.proposalsAt({ Node }, sequence).length === 0;
  return nodes.flatMap((nodeId, position) =>
    hasWorked(position) && isCommitted(nodeId) ? { nodeId, at: sequence, testedAt } : [],
  );
}

export class ProvenValues {
  readonly #journal: JournalState;
  readonly #items: Pick<JobItems, 'testFor'>;
  readonly #modelOf: (nodeId: string) => string;
  /** By the observers of a policy, the newest first. */
  readonly #evidence = new Map<string, readonly Evidence[]>();
  readonly #known = new Map<string, boolean>();

  constructor(journal: JournalState, items: Pick<JobItems, 'testFor'>, modelOf: (nodeId: string) => string) {
    this.#journal = journal;
    this.#items = items;
    this.#modelOf = modelOf;
  }

  /** Returns true if the node's values after the change are proven. Nodes with the same `jobProof` and the same scopes share the result. */
  includes(nodeId: string, jobProof: string, change: NodeChange): boolean {
    const scopes = this.#scopesOf(nodeId);
    const key = scopes + jobProof;
    const isProven =
      this.#known.get(key) ??
      this.#evidenceFor(nodeId)
        .filter((each) => this.#scopesOf(each.nodeId) === scopes)
        .slice(0, COMPARED_MAX)
        .some((evidence) => this.#returnsTo(evidence, nodeId, change));
    this.#known.set(key, isProven);
    return isProven;
  }

  #scopesOf(nodeId: string): string {
    const journal = this.#journal;
    return JSON.stringify([
      journal.assignment(nodeId),
      journal.inventory.groupsOf(nodeId),
      this.#modelOf(nodeId),
    ]);
  }

  #evidenceFor(nodeId: string): readonly Evidence[] {
    const journal = this.#journal;
    const { observers = [] } = journal.review.policyOfNode(nodeId) ?? {};
    const found =
      this.#evidence.get(observers.join()) ??
      observers
        .flatMap((Node) => [
          ...journal.entries({ scope: { Node }, entry_types: ['ServiceLifecycle'], limit: ENTRIES_MAX }),
        ])
        .flatMap((entry, _, entries) => evidenceIn(journal, entry, entries))
        .sort((a, b) => b.at - a.at);
    this.#evidence.set(observers.join(), found);
    return found;
  }

  /** All items that can break jobs must be as they were then, because an earlier slurm.conf can name a script that is gone. */
  #returnsTo({ at, testedAt }: Evidence, Node: string, { effect, reboots, templates }: NodeChange): boolean {
    // The output of a template can depend on other nodes.
    if (templates.some(({ key }) => effect.files.every((item) => item.key !== key))) return false;
    const [since, affectsJobs] = [this.#journal.diff({ Node }, at), this.#items.testFor(Node)];
    const untested = this.#journal.diff({ Node }, testedAt, at - 1);
    return DELTA_KINDS.every((kind) => {
      const counts = (item: KeyedItem): boolean =>
        kind === 'packages' ||
        (reboots && kind === 'kernel') ||
        item.key === UPDATES_PATH ||
        item.key.startsWith(VARIABLES_FOLDER) ||
        affectsJobs(item);
      const changed = effect[kind].filter((item) => reboots || counts(item));
      const matters = (item: KeyedItem): boolean =>
        counts(item) || changed.some(({ key }) => key === item.key);
      if (untested[kind].some(matters)) return false;
      const earlier = new Map(
        since[kind].map((item) => [item.key, JSON.stringify([item.previous, item.previous_spec])]),
      );
      return (
        changed.every(({ key, spec, value }) => earlier.get(key) === JSON.stringify([value, spec])) &&
        since[kind].filter(counts).every(({ key }) => effect[kind].some((item) => item.key === key))
      );
    });
  }
}
