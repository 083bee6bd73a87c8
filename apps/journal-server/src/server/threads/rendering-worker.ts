/** A thread that renders templates. */
import { renderRemotely } from '@pact-journal/boot-files/internal/translation';
import { serveThread } from '@pact-journal/utilities/internal/threads';
import { lowerThreadPriority } from './side-thread.ts';

const rendering = { renderRemotely };

export type RenderingFunctions = typeof rendering;

lowerThreadPriority();
serveThread(rendering);
