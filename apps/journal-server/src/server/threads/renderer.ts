/** Decides which thread renders the templates that nodes get. */
import type { RemoteRenderer } from '@pact-journal/boot-files/internal/translation';
import type { JournalState } from '@pact-journal/journal-state';
import type { RenderingFunctions } from './rendering-worker.ts';
import { SideThread } from './side-thread.ts';

/** The templates of a smaller site are ready before a thread has started. */
const NODES_MIN = 1_000;

const thread = new SideThread<RenderingFunctions>('rendering-worker');

export function rendererFor({ nodeCount }: JournalState): RemoteRenderer | undefined {
  return nodeCount < NODES_MIN ? undefined : (job) => thread.call('renderRemotely', job, [job.port]);
}
