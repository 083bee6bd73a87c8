/**
 * A lock between commands, also on different machines that share a home directory. proper-lockfile does not fit, because its
 * signal handlers kill a command that ends cleanly on Ctrl-C.
 */
import { randomUUID } from 'node:crypto';
import { open, readFile, rm, type FileHandle } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { systemCode } from '@pact-journal/utilities/internal/system';

/** The holder appends to the file at this interval. So the lock needs neither equal clocks nor process IDs. */
const HEARTBEAT_MS = 1_000;
/** A lock without a heartbeat for this long belongs to a dead process. */
const STALE_MS = 10_000;
const POLL_MS = 50;

/** Runs `work` while it holds the lock file `path`. Waits for other holders. The lock is not reentrant. */
export async function withFileLock<Result>(
  path: string,
  work: () => Promise<Result>,
  staleMs = STALE_MS,
): Promise<Result> {
  const file = await acquire(path, staleMs);
  const id = randomUUID();
  const heartbeat = setInterval(() => {
    // Without heartbeats, the lock still lasts for `staleMs`.
    file
      .write('.')
      .then(() => file.datasync())
      .catch(() => undefined);
  }, HEARTBEAT_MS);
  try {
    await file.write(id);
    return await work();
  } finally {
    clearInterval(heartbeat);
    await file.close();
    // Another command can have taken over while this one was suspended.
    if ((await contentOf(path))?.startsWith(id) === true) await rm(path, { force: true });
  }
}

async function acquire(path: string, staleMs: number): Promise<FileHandle> {
  let seen: { readonly content: string | undefined; readonly staleAtMs: number } | undefined;
  for (;;) {
    try {
      return await open(path, 'ax', 0o600);
    } catch (error) {
      if (systemCode(error) !== 'EEXIST') throw error;
    }
    const content = await contentOf(path);
    // The random part keeps two commands from removing a stale lock at the same moment.
    if (seen === undefined || seen.content !== content)
      seen = { content, staleAtMs: performance.now() + staleMs * (1 + Math.random() / 4) };
    if (performance.now() < seen.staleAtMs) await delay(POLL_MS);
    else {
      await rm(path, { force: true });
      seen = undefined;
    }
  }
}

function contentOf(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return undefined;
    throw error;
  });
}
