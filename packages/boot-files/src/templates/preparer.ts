/** Renders the large templates of a node ahead of time, while the event loop keeps running. */
import { setImmediate } from 'node:timers/promises';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Item } from '../system-file.ts';
import { inSlices, type Steps } from './steps.ts';
import { templatesOf } from './templates.ts';
import type { TemplateJournal } from './values.ts';

/** After this many interruptions by commits, the caller renders at once. Otherwise, steady commits would stop all boots. */
const RESTARTS_MAX = 8;

export class Preparer {
  readonly #view: () => TemplateJournal;
  /** One template is rendered at a time, because the waiting nodes can usually share it. */
  #running: Promise<void> | undefined;
  /** The waiting nodes continue one per turn of the event loop. Together, they would delay a heartbeat. */
  #lastTurn: Promise<void> = Promise.resolve();

  constructor(view: () => TemplateJournal) {
    this.#view = view;
  }

  /** Resolves when the templates among the files are rendered. `files` returns the node's present items by path. */
  async prepare(
    nodeId: ComputeNodeId,
    files: () => Iterable<readonly [string, Item]>,
    isWanted: () => boolean = () => true,
  ): Promise<void> {
    const finished = new Set<string>();
    let templates = templatesOf(this.#view());
    for (let restarts = 0; restarts <= RESTARTS_MAX && isWanted();) {
      const present = templates;
      const work = firstOf(files(), ([path, item]) =>
        finished.has(path) ? undefined : present.preparation(nodeId, path, item),
      );
      if (work === undefined) return;
      if (this.#running === undefined) {
        finished.add(work.path);
        this.#running = inSlices(
          work.steps,
          () => isWanted() && templatesOf(this.#view()) === present,
        ).finally(() => {
          this.#running = undefined;
        });
      }
      await this.#running;
      await (this.#lastTurn = this.#lastTurn.then(() => setImmediate()));
      templates = templatesOf(this.#view());
      if (templates === present) continue;
      finished.clear();
      restarts += 1;
    }
  }
}

function firstOf(
  files: Iterable<readonly [string, Item]>,
  stepsOf: (file: readonly [string, Item]) => Steps<unknown> | undefined,
): { readonly path: string; readonly steps: Steps<unknown> } | undefined {
  for (const file of files) {
    const steps = stepsOf(file);
    if (steps !== undefined) return { path: file[0], steps };
  }
  return undefined;
}
