/** Renders the templates of a node ahead of time, while the event loop keeps running. */
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { setImmediate } from 'node:timers/promises';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Item } from '../system-file.ts';
import { endsWithin, inSlices } from '@pact-journal/utilities/internal/timing';
import type { RemoteRenderer } from './remote.ts';
import { templatesOf, type Templates } from './templates.ts';
import type { TemplateJournal } from './values.ts';

/** After this many interruptions by commits, a rendering begins with a long slice. Otherwise, steady commits would stop all boots. */
const RESTARTS_MAX = 8;
/** Well below an election timeout. */
const LONG_SLICE_MS = 300;
/** How long the quick templates of a node can take together, before they wait like a large one. */
const QUICK_MS = 5;

interface Wanted {
  readonly nodeId: ComputeNodeId;
  readonly files: () => Iterable<readonly [string, Item]>;
  readonly isWanted: () => boolean;
}

type Outcome = 'done' | 'interrupted' | 'needsTurn';

export class Preparer {
  readonly #view: () => TemplateJournal;
  readonly #renderer: () => RemoteRenderer | undefined;
  /**
   * Nodes with long work take turns, because the waiting ones can usually share a result. They continue one per turn of the event
   * loop. Together, they would delay a heartbeat.
   */
  #lastTurn: Promise<unknown> = Promise.resolve();
  /** How many turns in a row commits have interrupted. */
  #restarts = 0;

  constructor(view: () => TemplateJournal, renderer: () => RemoteRenderer | undefined = () => undefined) {
    this.#renderer = renderer;
    this.#view = view;
  }

  /** Resolves when the templates among the files are rendered. `files` returns the node's present items by path. */
  async prepare(
    nodeId: ComputeNodeId,
    files: Wanted['files'],
    isWanted: Wanted['isWanted'] = () => true,
  ): Promise<void> {
    const wanted = { nodeId, files, isWanted };
    for (let restarts = 0; isWanted(); restarts += 1) {
      const outcome = restarts < RESTARTS_MAX ? await this.#attempt(wanted, false) : 'needsTurn';
      if ((outcome === 'needsTurn' ? await this.#inTurn(wanted) : outcome) === 'done') return;
    }
  }

  #inTurn(wanted: Wanted): Promise<Outcome> {
    const turn = this.#lastTurn.then(async () => {
      const outcome = await this.#attempt(wanted, true);
      this.#restarts = outcome === 'done' ? 0 : this.#restarts + 1;
      return outcome;
    });
    // The results for the next node could replace these, so this one reads them first.
    this.#lastTurn = Promise.allSettled([turn]).then(() => setImmediate());
    return turn;
  }

  async #attempt({ nodeId, files, isWanted }: Wanted, hasTurn: boolean): Promise<Outcome> {
    if (!isWanted()) return 'done';
    const given = [...files()];
    if (given.length === 0) return 'done';
    const templates = templatesOf(this.#view());
    const goesOn = (): boolean => isWanted() && templatesOf(this.#view()) === templates;
    const isOverdue = hasTurn && this.#restarts >= RESTARTS_MAX;
    const renderer = isOverdue ? undefined : this.#renderer();
    if (isOverdue) this.#restarts = 0;
    if (renderer === undefined) {
      const work = workFor(templates, nodeId, given);
      if (work === undefined || (isOverdue && endsWithin(work, LONG_SLICE_MS))) return 'done';
      if (!hasTurn) return 'needsTurn';
      await inSlices(work, goesOn);
    } else {
      const runs = given.flatMap(([path, item]) => templates.remoteRun(nodeId, path, item) ?? []);
      if (runs.length === 0) return 'done';
      const heavy = runs.filter(({ isLight }) => !isLight);
      if (heavy.length > 0 && !hasTurn) return 'needsTurn';
      const oneByOne = async (): Promise<void> => {
        for (const { start } of heavy) if (goesOn()) await start(renderer, goesOn);
      };
      const light = runs.filter(({ isLight }) => isLight).map(({ start }) => start(renderer, goesOn));
      await Promise.all([...light, oneByOne()]);
    }
    return goesOn() && hashesIn(given) === hashesIn([...files()]) ? 'done' : 'interrupted';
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
