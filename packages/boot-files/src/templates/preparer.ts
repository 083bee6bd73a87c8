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
      const isCurrent = (): boolean => templatesOf(this.#view()) === templates;
      const goesOn = (): boolean => isWanted() && isCurrent();
      const isOwn = this.#running === undefined;
      const isOverdue = isOwn && restarts >= RESTARTS_MAX;
      const renderer = isOverdue ? undefined : this.#renderer();
      let run: () => Promise<void>;
      if (renderer === undefined) {
        const work = workFor(templates, nodeId, given);
        if (work === undefined || (isOverdue && endsWithin(work, LONG_SLICE_MS))) return;
        if (isOverdue) restarts = 0;
        run = () => inSlices(work, goesOn);
      } else {
        const runs = given.flatMap(([path, item]) => templates.remoteRun(nodeId, path, item) ?? []);
        if (runs.length === 0) return;
        if (restarts < RESTARTS_MAX && runs.every(({ isPersonal }) => isPersonal)) {
          await Promise.all(runs.map(({ start }) => start(renderer, goesOn)));
          if (isCurrent() && hashesIn(given) === hashesIn([...files()])) return;
          restarts += 1;
          continue;
        }
        run = async () => {
          for (const { start } of runs) if (goesOn()) await start(renderer, goesOn);
        };
      }
      this.#running ??= run().finally(() => {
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
