/** A thread that renders templates. */
import { renderRemotely } from '@pact-journal/boot-files/internal/translation';
import { serveThread } from './side-thread.ts';

const rendering = { renderRemotely };

export type RenderingFunctions = typeof rendering;

serveThread(rendering);
