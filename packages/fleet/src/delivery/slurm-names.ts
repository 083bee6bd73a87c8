/** Joins the journal's names of nodes with Slurm's. Inventories often have full host names, while Slurm has short ones. */
import type { JournalState } from '@pact-journal/journal-state';
import { usesSlurm } from './slurm-support.ts';

/** The reports of the nodes. `slurm` is their header `pact-slurm`. */
interface Reports {
  readonly revision: number;
  get(nodeId: string): { readonly slurm?: string | undefined } | undefined;
}

/** The header of a node that runs no slurmd. */
const NO_NAMES = '-';

const guessesFor = (nodeId: string): readonly string[] => [...new Set([nodeId, nodeId.replace(/\..*/u, '')])];

export class SlurmNames {
  readonly #journal: () => JournalState;
  readonly #reports: () => Reports;
  #index: { readonly key: string; readonly byName: ReadonlyMap<string, readonly string[]> } | undefined;

  constructor(journal: () => JournalState, reports: () => Reports) {
    this.#journal = journal;
    this.#reports = reports;
  }

  /** Returns the possible names of those nodes that are known to run slurmd. No other node's job can prove them. */
  of(nodeIds: readonly string[]): Readonly<Record<string, readonly string[]>> {
    const compute = nodeIds.filter((nodeId) => this.hasReportedNames(nodeId) || this.#declaresSlurmd(nodeId));
    return Object.fromEntries(compute.map((nodeId) => [nodeId, this.namesOf(nodeId)]));
  }

  hasReportedNames(nodeId: string): boolean {
    return this.#reported(nodeId).length > 0;
  }

  /** Returns the names that the node has reported. Until it reports some, it can have its full or its short name. */
  namesOf(nodeId: string): readonly string[] {
    const reported = this.#reported(nodeId);
    return reported.length > 0 ? reported : guessesFor(nodeId);
  }

  /** Returns the node that has this name in the Slurm of an observer, or else the name itself. */
  nodeFor(name: string, observer: string): string {
    return this.#byName.get(name)?.find((nodeId) => this.#isObservedBy(nodeId, observer)) ?? name;
  }

  /** Returns the nodes of an observer that can run slurmd. */
  computeNodesOf(observer: string): readonly string[] {
    const journal = this.#journal();
    return [...journal.inventory.nodes()].filter(
      (nodeId) =>
        (this.#reports().get(nodeId)?.slurm !== NO_NAMES || this.#declaresSlurmd(nodeId)) &&
        this.#isObservedBy(nodeId, observer) &&
        usesSlurm(journal, nodeId),
    );
  }

  #isObservedBy(nodeId: string, observer: string): boolean {
    return this.#journal().review.policyOfNode(nodeId)?.observers?.includes(observer) === true;
  }

  #reported(nodeId: string): readonly string[] {
    const header = this.#reports().get(nodeId)?.slurm ?? NO_NAMES;
    return header === NO_NAMES ? [] : header.split(',').filter(Boolean);
  }

  #declaresSlurmd(Node: string): boolean {
    const state = this.#journal().effectiveItem({ Node }, 'services', 'slurmd.service')?.value ?? 'disabled';
    return state !== 'disabled' && state !== 'masked';
  }

  /** A reported name goes before a guessed one. */
  get #byName(): ReadonlyMap<string, readonly string[]> {
    const journal = this.#journal();
    const key = [journal.nodeCount, this.#reports().revision].join();
    if (this.#index?.key === key) return this.#index.byName;
    const byName = new Map<string, readonly string[]>();
    for (const nodeId of journal.inventory.nodes()) {
      const isReported = this.hasReportedNames(nodeId);
      for (const name of this.namesOf(nodeId)) {
        const others = byName.get(name) ?? [];
        byName.set(name, isReported ? [nodeId, ...others] : [...others, nodeId]);
      }
    }
    this.#index = { key, byName };
    return byName;
  }
}
