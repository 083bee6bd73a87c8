/** Decides which thread renders the templates that nodes get. */
import type { RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { JournalState } from '@pact-journal/journal-state';
import type { RenderingFunctions } from './rendering-worker.ts';
import { SideThread } from './side-thread.ts';

/** The templates of a smaller site are ready before a thread has started. */
const NODES_MIN = 1_000;

const forLongJobs = new SideThread<RenderingFunctions>('rendering-worker');
const forShortJobs = new SideThread<RenderingFunctions>('rendering-worker');

const renderer: RemoteRenderer = (job) =>
  job.line === undefined
    ? forShortJobs.call('renderRemotely', job)
    : forLongJobs.call('renderRemotely', job, [job.line.port]);

export function rendererFor({ nodeCount }: JournalState): RemoteRenderer | undefined {
  return nodeCount < NODES_MIN ? undefined : renderer;
}
