/** Selects the files of a node: the committed ones, or the ones with the change of its wave. */
import { BootFiles, isBootFilesError } from '@pact-journal/boot-files';
import { deltaSize, type JournalState } from '@pact-journal/journal-state';
import {
  RolloutTrials,
  stagedJournal,
  type ActiveRollout,
} from '@pact-journal/journal-state/internal/rollouts';
import { TimeSlicer } from '@pact-journal/utilities/internal/timing';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { rendererFor } from '../threads/renderer.ts';

const TURN_MS = 5;

export class WaveFiles {
  /** The files of the committed configuration. */
  readonly committed: BootFiles;
  readonly #journal: () => JournalState;
  /** A snapshot replaces the journal with its rollouts, so no entry outlives its journal. */
  readonly #staged = new WeakMap<ActiveRollout, BootFiles>();

  constructor(journal: () => JournalState) {
    this.#journal = journal;
    this.committed = new BootFiles({ view: journal, renderer: () => rendererFor(journal()) });
  }

  /** The result is valid until the journal changes. */
  of(nodeId: string): BootFiles {
    const rollout = this.#journal().rollouts.of(nodeId);
    return rollout === undefined ? this.committed : this.#filesWith(rollout);
  }

  /** A node in a wave has its committed addresses until it reboots, and the new ones after that. */
  addresses(nodeId: string): readonly string[] {
    return [...new Set([this.committed, this.of(nodeId)])].flatMap((files) => files.addresses(nodeId));
  }

  /** Like `addresses`, in the form `10.0.0.5/24`. */
  addressesWithPrefixes(nodeId: string): readonly string[] {
    return [...new Set([this.committed, this.of(nodeId)])].flatMap((files) =>
      files.addressesWithPrefixes(nodeId),
    );
  }

  /** Returns the nodes whose values or templates a rollout changes, in the order of their waves. Works in short turns. */
  async affectedBy(rollout: ActiveRollout): Promise<{
    readonly affected: readonly string[];
    readonly trials: RolloutTrials;
    readonly installsPackages: boolean;
  }> {
    let installsPackages = false;
    const trials = new RolloutTrials(rollout.change);
    const journal = this.#journal();
    const { inventory, rollouts } = journal;
    const reachesTemplates = rollouts.reachesTemplates(rollout);
    const leaving = new Set(rollout.change.moves.flatMap(({ nodes, to }) => (to === null ? nodes : [])));
    const byVCluster = new Map<string | undefined, string[]>();
    const slicer = new TimeSlicer(TURN_MS);
    for (const nodeId of inventory.nodes()) {
      if (slicer.isUsedUp) {
        await nextTurn();
        slicer.restart();
      }
      // A node without a configuration, before or after the change, cannot try it.
      const state = journal.registry.get(nodeId)?.state;
      const isAssigned = journal.assignment(nodeId) !== undefined && !leaving.has(nodeId);
      if (state === 'Revoked' || (state === undefined && !isAssigned)) continue;
      const effect = rollouts.changeFor(rollout, nodeId);
      installsPackages ||=
        effect.packages.length > 0 &&
        journal.policy(journal.assignment(nodeId) ?? '').manage_packages === true;
      if (deltaSize(effect) > 0 || (reachesTemplates && (await this.#changesOutputs(rollout, nodeId)))) {
        trials.add(nodeId, journal.assignment(nodeId), effect);
        const alike = byVCluster.get(journal.assignment(nodeId)) ?? [];
        alike.push(nodeId);
        byVCluster.set(journal.assignment(nodeId), alike);
      }
    }
    // A change can be wrong in only one virtual cluster, so each wave has its share of all of them.
    const affected = [...byVCluster.values()]
      .flatMap((alike) => alike.sort().map((nodeId, at) => ({ nodeId, share: at / alike.length })))
      .sort((a, b) => a.share - b.share || (a.nodeId < b.nodeId ? -1 : 1))
      .map(({ nodeId }) => nodeId);
    return { affected, trials, installsPackages };
  }

  async #changesOutputs(rollout: ActiveRollout, nodeId: string): Promise<boolean> {
    const outputs = async (files: BootFiles): Promise<string | undefined> => {
      await files.prepareStamp(nodeId);
      return files.stamp(nodeId).split('.')[1];
    };
    try {
      return (await outputs(this.committed)) !== (await outputs(this.#filesWith(rollout)));
    } catch (error) {
      // The node was removed meanwhile.
      if (isBootFilesError(error)) return false;
      throw error;
    }
  }

  #filesWith(rollout: ActiveRollout): BootFiles {
    let files = this.#staged.get(rollout);
    if (files === undefined) {
      const staged = stagedJournal(this.#journal(), rollout);
      files = new BootFiles({ view: () => staged, renderer: () => rendererFor(this.#journal()) });
      this.#staged.set(rollout, files);
    }
    return files;
  }
}
