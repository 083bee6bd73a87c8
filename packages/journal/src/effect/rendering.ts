/** Renders the templates of a past or proposed configuration. */
import type { Item, RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { awaiting } from '../rpc/pages.ts';
import type { Side } from './side.ts';

/** Returns the threads for templates, if there are some. */
export type RendererSource = () => RemoteRenderer | undefined;

/** A plan visits one node at a time. For a shorter template, the messages would cost this thread more than the run. */
const OWN_STEPS_MAX = 2_000;

/** After these steps, `side.templates.file` returns at once. */
export function* prepareFile(
  { templates }: Side,
  { node, path, item }: { readonly node: ComputeNodeId; readonly path: string; readonly item: Item },
  renderer: RendererSource | undefined,
): Steps {
  const threads = (templates.lastStepsOf(item) ?? Infinity) > OWN_STEPS_MAX ? renderer?.() : undefined;
  const run = threads && templates.remoteRun(node, path, item)?.start(threads, () => true);
  yield* run === undefined ? (templates.preparation(node, path, item) ?? []) : awaiting(run);
}
