/** Entry point of the helper process, see file-helper.ts. */
import { fileCalls, type FileRequest, type FileResponse } from './file-calls.ts';
import { systemCode } from '@pact-journal/utilities/internal/system';

/** Minimum time between two progress reports of a call, in milliseconds. */
const PROGRESS_MS = 100;

/** `process.exit` would wait for threads that hang in the file system. */
function end(): void {
  process.kill(process.pid, 'SIGKILL');
}

function send(response: FileResponse): void {
  process.send?.(response, (error: Error | null) => {
    if (error !== null) end();
  });
}

async function answer({ id, name, args }: FileRequest): Promise<void> {
  let reportedMs = performance.now();
  const calls = fileCalls(() => {
    if (performance.now() - reportedMs < PROGRESS_MS) return;
    reportedMs = performance.now();
    send({ kind: 'progress', id });
  });
  try {
    const call = calls[name] as (...all: readonly unknown[]) => Promise<unknown>;
    send({ kind: 'done', id, result: await call(...args) });
  } catch (error) {
    send({ kind: 'failed', id, code: systemCode(error), message: String(error) });
  }
}

// Ctrl-C reaches the whole process group, but a stopping server needs this process for its last export.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR2']) process.on(signal, () => undefined);
process.on('disconnect', end);
process.on('message', (request: FileRequest) => void answer(request));
send({ kind: 'ready' });
