/** Builds the bundles that the members would send to the nodes. */
import type { JournalState } from '@pact-journal/journal-state';
import { fieldsOfDuty, journalOfWave, type Duty } from '@pact-journal/journal-state/internal/rollouts';
import type { SimulatedBundle } from './agent.ts';
import type { MachineValues } from './values.ts';

export type ReadValues = (view: JournalState, node: string) => MachineValues;

export interface Offer extends SimulatedBundle {
  readonly duty: Duty;
}

interface Version {
  readonly number: number;
  readonly values: MachineValues;
}

export class Bundles {
  readonly #read: ReadValues;
  readonly #byNode = new Map<string, Offer>();
  /** All values are in one virtual cluster, so nodes with the same view of the journal have the same values. */
  readonly #byView = new Map<JournalState, Version>();
  /** Equal values share one object. */
  readonly #byText = new Map<string, Version>();

  constructor(read: ReadValues) {
    this.#read = read;
  }

  /** Forgets the bundles of these nodes, or everything. */
  forget(nodes?: readonly string[]): void {
    for (const node of nodes ?? []) this.#byNode.delete(node);
    if (nodes !== undefined) return;
    this.#byNode.clear();
    this.#byView.clear();
  }

  of(journal: JournalState, node: string): Offer {
    const known = this.#byNode.get(node);
    if (known !== undefined) return known;
    const { number, values } = this.#versionIn(journalOfWave(journal, node), node);
    const duty = journal.rollouts.dutyOf(node);
    const [orders, mode] = [
      fieldsOfDuty(duty),
      journal.nodeState(node) === 'Emergency' ? 'emergency' : 'observe',
    ];
    const stamp = JSON.stringify([number, mode, orders]);
    const header = {
      node,
      sequence: journal.entryCount - 1,
      stamp,
      tag: stamp,
      mode,
      managesPackages: false,
      recordedGroups: undefined,
      isPartial: false,
      ...orders,
    };
    const offer = { duty, header, values };
    this.#byNode.set(node, offer);
    return offer;
  }

  #versionIn(view: JournalState, node: string): Version {
    const known = this.#byView.get(view);
    if (known !== undefined) return known;
    const values = this.#read(view, node);
    const text = JSON.stringify(values);
    const version = this.#byText.get(text) ?? { number: this.#byText.size, values };
    this.#byText.set(text, version);
    this.#byView.set(view, version);
    return version;
  }
}
