/** Renders the templates that list other nodes before a node needs them. In a large site, that takes seconds. */
import { isBootFilesError, type BootFiles } from '@pact-journal/boot-files';
import type { JournalState } from '@pact-journal/journal-state';
import type { Timers } from '../timers.ts';

/** The configuration must stay the same for this long, because the next commit could outdate the result. */
const QUIET_MS = 1_000;
/** Limits the wasted work if each node has its own output. */
const VCLUSTERS_MAX = 4;

export interface EarlyRenderingOptions {
  readonly journal: () => JournalState;
  readonly files: Pick<BootFiles, 'prepareWhile'>;
  readonly timers: Timers;
  readonly onError: (error: unknown) => void;
}

export class EarlyRendering {
  readonly #options: EarlyRenderingOptions;
  #cancelTimer: () => void;
  #known: { readonly journal: WeakRef<JournalState>; readonly revision: string } | undefined;
  #isClosed = false;

  constructor(options: EarlyRenderingOptions) {
    this.#options = options;
    this.#cancelTimer = this.#renderLater();
  }

  /** Call this after the journal has changed, or a snapshot has replaced it. */
  changed(): void {
    const journal = this.#options.journal();
    const revision = journal.inventory.sharedRevision;
    if (this.#isClosed || (this.#known?.revision === revision && this.#known.journal.deref() === journal))
      return;
    this.#known = { journal: new WeakRef(journal), revision };
    this.#cancelTimer();
    this.#cancelTimer = this.#renderLater();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
  }

  #renderLater(): () => void {
    return this.#options.timers.setTimer(QUIET_MS, () => void this.#render());
  }

  async #render(): Promise<void> {
    const { files, journal, onError } = this.#options;
    const known = this.#known;
    const isWanted = (): boolean => !this.#isClosed && this.#known === known;
    try {
      for (const nodeId of journal().inventory.nodesOfLargest(VCLUSTERS_MAX))
        await files.prepareWhile(nodeId, isWanted);
    } catch (error) {
      // A node can lose its assignment meanwhile.
      if (!isBootFilesError(error)) onError(error);
    }
  }
}
