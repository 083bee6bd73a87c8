/** Selects the files of a node: the committed ones, or the ones that its rollouts give it. */
import { BootFiles, isBootFilesError } from '@pact-journal/boot-files';
import type { JournalState } from '@pact-journal/journal-state';
import { journalAt, type ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';
import type { FleetHost } from '../host.ts';

type Moment = Parameters<typeof journalAt>[0];

export class WaveFiles {
  /** The files of the committed configuration. */
  readonly committed: BootFiles;
  readonly #journal: () => JournalState;
  readonly #renderer: () => ReturnType<FleetHost['rendererFor']>;
  /** A snapshot replaces the journal with its rollouts, so no entry outlives its journal. */
  readonly #staged = new WeakMap<Moment, BootFiles>();

  constructor({ journal, rendererFor }: Pick<FleetHost, 'journal' | 'rendererFor'>) {
    this.#journal = journal;
    this.#renderer = () => rendererFor(journal());
    this.committed = new BootFiles({ view: journal, renderer: this.#renderer });
  }

  /** The result is valid until the journal changes. `without`: as if the node lacked the change of this rollout. */
  of(nodeId: string, without?: ActiveRollout): BootFiles {
    return this.#filesAt(this.#journal().rollouts.momentOf(nodeId, without));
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

  /** Returns true if a rollout changes the output of a template of the node. */
  async changesOutputs(rollout: ActiveRollout, nodeId: string): Promise<boolean> {
    const outputs = async (files: BootFiles): Promise<string | undefined> => {
      await files.prepareStamp(nodeId);
      return files.stamp(nodeId).split('.')[1];
    };
    return this.#compare(
      rollout,
      false,
      async (before, after) => (await outputs(before)) !== (await outputs(after)),
    );
  }

  /** Returns the names of the node's items that a rollout changes, or undefined if there are too many. */
  changedNames(rollout: ActiveRollout, nodeId: string): Promise<readonly string[] | undefined> {
    return this.#compare(rollout, [], async (before, after) => {
      await Promise.all([before.prepare(nodeId), after.prepare(nodeId)]);
      return after.changesFrom(before, nodeId);
    });
  }

  async #compare<Result>(
    rollout: ActiveRollout,
    ifRemoved: NoInfer<Result>,
    compare: (before: BootFiles, after: BootFiles) => Promise<Result>,
  ): Promise<Result> {
    const [before, after] = this.#journal().rollouts.momentsOf(rollout);
    try {
      return await compare(this.#filesAt(before), this.#filesAt(after));
    } catch (error) {
      // The node was removed meanwhile.
      if (isBootFilesError(error)) return ifRemoved;
      throw error;
    }
  }

  #filesAt(moment: Moment | undefined): BootFiles {
    if (moment?.proposed === undefined) return this.committed;
    let files = this.#staged.get(moment);
    if (files === undefined) {
      const staged = journalAt(moment);
      files = new BootFiles({ view: () => staged, renderer: this.#renderer });
      this.#staged.set(moment, files);
    }
    return files;
  }
}
