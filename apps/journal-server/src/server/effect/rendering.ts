/** Renders the templates of a past or proposed configuration. */
import type { Item, RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { ComputeNodeId, Steps } from '@pact-journal/journal-state';
import { awaiting } from '../rpc/pages.ts';
import type { Side } from './side.ts';

export interface RenderingOptions {
  /** Returns the threads for templates, if there are some. */
  readonly renderer?: () => RemoteRenderer | undefined;
  /** Returns true when the remaining nodes must only be listed. */
  readonly isLate: () => boolean;
}

export interface WantedFile {
  readonly node: ComputeNodeId;
  readonly path: string;
  readonly item: Item;
  /** Returns some nodes that will probably need the same file soon. They share one message to the thread. */
  readonly nextNodes?: () => readonly ComputeNodeId[];
}

/** After these steps, `side.templates.file` returns at once. */
export function* prepareFile(
  side: Side,
  { node, path, item, nextNodes }: WantedFile,
  { renderer, isLate }: RenderingOptions,
): Steps {
  const { templates, journal } = side;
  const threads = renderer?.();
  if (threads === undefined) return void (yield* templates.preparation(node, path, item) ?? []);
  const run = templates.remoteRun(node, path, item);
  if (run === undefined) return;
  const own = run.start(threads, () => true);
  const others = (run.isLight ? (nextNodes?.() ?? []) : []).flatMap((Node) => {
    const theirs = side.isReadable(Node) ? journal.effectiveItem({ Node }, 'files', path) : undefined;
    const next = theirs?.value === item.value ? templates.remoteRun(Node, path, theirs) : undefined;
    return next?.start(threads, () => !isLate()) ?? [];
  });
  yield* awaiting(Promise.all([own, Promise.allSettled(others)]));
}
