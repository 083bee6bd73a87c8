/** Selects the files of a node: the committed ones, or the ones with the change of its wave. */
import { BootFiles, isBootFilesError } from '@pact-journal/boot-files';
import { deltaSize, stagedJournal, type ActiveRollout, type JournalState } from '@pact-journal/journal-state';
import { TimeSlicer } from '@pact-journal/zstd';
import { setImmediate as nextTurn } from 'node:timers/promises';

const TURN_MS = 5;

export class WaveFiles {
  /** The files of the committed configuration. */
  readonly committed: BootFiles;
  readonly #journal: () => JournalState;
  /** A snapshot replaces the journal with its rollouts, so no entry outlives its journal. */
  readonly #staged = new WeakMap<ActiveRollout, BootFiles>();

  constructor(journal: () => JournalState) {
    this.#journal = journal;
    this.committed = new BootFiles({ view: journal });
  }

  /** The result is valid until the journal changes. */
  of(nodeId: string): BootFiles {
    const rollout = this.#journal().changes.rollouts.of(nodeId);
    return rollout === undefined ? this.committed : this.#filesWith(rollout);
  }

  /** Returns the nodes whose values or templates a rollout changes, sorted by name. Works in short turns. */
  async affectedBy(rollout: ActiveRollout): Promise<readonly string[]> {
    const journal = this.#journal();
    const { inventory, rollouts } = journal.changes;
    const reachesTemplates = rollouts.reachesTemplates(rollout);
    const leaving = new Set(rollout.change.moves.flatMap(({ nodes, to }) => (to === null ? nodes : [])));
    const affected: string[] = [];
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
      if (
        deltaSize(rollouts.changeFor(rollout, nodeId)) > 0 ||
        (reachesTemplates && (await this.#changesOutputs(rollout, nodeId)))
      )
        affected.push(nodeId);
    }
    return affected.sort();
  }

  async #changesOutputs(rollout: ActiveRollout, nodeId: string): Promise<boolean> {
    const outputs = async (files: BootFiles): Promise<string | undefined> => {
      await files.prepare(nodeId);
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
      files = new BootFiles({ view: () => staged });
      this.#staged.set(rollout, files);
    }
    return files;
  }
}
