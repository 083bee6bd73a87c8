/** Decides which thread renders templates. */
import { renderedSteps, type RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { JournalState } from '@pact-journal/journal-state';
import type { RenderingFunctions } from './rendering-worker.ts';
import { sideThread } from './side-thread.ts';

/** The templates of a smaller site can be ready before a thread has started. */
const NODES_MIN = 1_000;
/** So many steps take about as long as that start. The thread of Raft begins no further template after them. */
const OWN_STEPS_MAX = 20_000;

function newRenderer(): RemoteRenderer {
  const forLongJobs = sideThread<RenderingFunctions>('rendering-worker');
  const forShortJobs = sideThread<RenderingFunctions>('rendering-worker');
  return (job) =>
    job.line === undefined
      ? forShortJobs.call('renderRemotely', job)
      : forLongJobs.call('renderRemotely', job, [job.line.port]);
}

/** Plans and questions about the past have their own threads, so that they cannot delay a boot. */
const renderers = { nodes: newRenderer(), questions: newRenderer() };

export function rendererFor(
  { nodeCount }: Pick<JournalState, 'nodeCount'>,
  purpose: keyof typeof renderers = 'nodes',
): RemoteRenderer | undefined {
  return nodeCount < NODES_MIN && renderedSteps() < OWN_STEPS_MAX ? undefined : renderers[purpose];
}
