/** Renders the templates of a node ahead of time, while the event loop keeps running. */
import type { Steps } from '@pact-journal/journal-state';
import { setImmediate } from 'node:timers/promises';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Item } from '../system-file.ts';
import { endsWithin, inSlices } from '@pact-journal/utilities';
import type { RemoteRenderer } from './remote.ts';
import { templatesOf, type Templates } from './templates.ts';
import type { TemplateJournal } from './values.ts';

/** After this many interruptions by commits, a rendering begins with a long slice. Otherwise, steady commits would stop all boots. */
const RESTARTS_MAX = 8;
/** Well below an election timeout. */
const LONG_SLICE_MS = 300;
/** How long the quick templates of a node can take together, before they wait like a large one. */
const QUICK_MS = 5;

export class Preparer {
  readonly #view: () => TemplateJournal;
  readonly #renderer: () => RemoteRenderer | undefined;
  /** One node is served at a time, because the waiting nodes can usually share its results. */
  #running: Promise<void> | undefined;
  /** The waiting nodes continue one per turn of the event loop. Together, they would delay a heartbeat. */
  #lastTurn: Promise<void> = Promise.resolve();

  constructor(view: () => TemplateJournal, renderer: () => RemoteRenderer | undefined = () => undefined) {
    this.#renderer = renderer;
    this.#view = view;
  }

  /** Resolves when the templates among the files are rendered. `files` returns the node's present items by path. */
  async prepare(
    nodeId: ComputeNodeId,
    files: () => Iterable<readonly [string, Item]>,
    isWanted: () => boolean = () => true,
  ): Promise<void> {
    for (let restarts = 0; isWanted();) {
      const templates = templatesOf(this.#view());
      const given = [...files()];
      const work = workFor(templates, nodeId, given);
      if (work === undefined) return;
      const isCurrent = (): boolean => templatesOf(this.#view()) === templates;
      const isOwn = this.#running === undefined;
      if (isOwn && restarts >= RESTARTS_MAX) {
        restarts = 0;
        if (endsWithin(work, LONG_SLICE_MS)) return;
      }
      const goesOn = (): boolean => isWanted() && isCurrent();
      const run = async (renderer: RemoteRenderer | undefined): Promise<void> => {
        if (renderer === undefined) return inSlices(work, goesOn);
        for (const [path, item] of given) {
          const long = goesOn() ? templates.longPreparation(nodeId, path, item) : undefined;
          if (long !== undefined) await long(renderer, goesOn);
        }
        const rest = goesOn() ? workFor(templates, nodeId, given) : undefined;
        if (rest !== undefined) await inSlices(rest, goesOn);
      };
      this.#running ??= run(this.#renderer()).finally(() => {
        this.#running = undefined;
      });
      await this.#running;
      // The results for other nodes could replace these before a later turn.
      if (isOwn && isCurrent() && hashesIn(given) === hashesIn([...files()])) return;
      await (this.#lastTurn = this.#lastTurn.then(() => setImmediate()));
      if (!isCurrent()) restarts += 1;
    }
  }
}

const hashesIn = (files: readonly (readonly [string, Item])[]): string =>
  files.map(([, { value }]) => value).join();

/** Renders the quick templates now, and returns the remaining work or undefined. */
function workFor(
  templates: Templates,
  nodeId: ComputeNodeId,
  files: readonly (readonly [string, Item])[],
): Steps<void> | undefined {
  function* rest(first: Steps<unknown> | undefined, next: number): Steps<void> {
    yield* first ?? [];
    for (const [path, item] of files.slice(next)) {
      yield* templates.preparation(nodeId, path, item) ?? [];
      yield;
    }
  }
  const endMs = performance.now() + QUICK_MS;
  for (const [at, [path, item]] of files.entries()) {
    const steps = templates.preparation(nodeId, path, item);
    if (steps !== undefined || performance.now() > endMs) return rest(steps, at + 1);
  }
  return undefined;
}
