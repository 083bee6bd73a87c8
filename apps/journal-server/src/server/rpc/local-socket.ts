/**
 * The local socket: a Unix socket in the data directory. Root and the user of the service need no token on it, so they
 * can connect even if the OpenID provider is down.
 */
import { chmod, mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { RpcServer, type RpcServerOptions } from '@pact-journal/rpc-server';
import { localRoot, type Caller } from '@pact-journal/journal-auth/internal/access';
import { localSocketPath, reasonOf } from '@pact-journal/utilities/internal/system';
import type { Logger } from '../lifecycle/log.ts';

export interface LocalSocketOptions extends Pick<RpcServerOptions<Caller>, 'methods' | 'statusOf'> {
  readonly dataDir: string;
  readonly nodeId: number;
  readonly log: Logger;
}

/** Pause before the next attempt to create the socket, in milliseconds. */
const RETRY_MS = 5_000;

/**
 * Starts to listen. If that fails, for example because the disk is full, logs a warning and tries again. The server
 * continues without the socket.
 */
export async function openLocalSocket(options: LocalSocketOptions): Promise<Pick<RpcServer, 'close'>> {
  const { dataDir, nodeId, log, ...served } = options;
  const path = localSocketPath(dataDir);
  const caller = { type: 'admitted', identity: localRoot(nodeId), expiresAtMs: Infinity } as const;
  const server = new RpcServer<Caller>({ ...served, admit: () => caller });
  const closing = new AbortController();
  let retries: Promise<void> | undefined;
  try {
    await listen(server, path);
  } catch (error) {
    const reason = reasonOf(error);
    log.warn({ path, reason }, 'cannot create the local socket yet, so root needs a token too');
    retries = listenLater(server, path, closing.signal).then((succeeded) => {
      if (succeeded) log.info({ path }, 'created the local socket');
    });
  }
  return {
    close: async (graceMs) => {
      closing.abort();
      await retries;
      await server.close(graceMs);
    },
  };
}

/** Only the owner can open the directory of the socket, for any umask. */
async function listen(server: RpcServer<Caller>, path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await chmod(dirname(path), 0o700);
  // A killed process leaves the file. The data directory is locked, so no other process uses it.
  await rm(path, { force: true });
  await server.listenLocal(path);
}

/** Returns false if the signal ended the attempts. */
async function listenLater(server: RpcServer<Caller>, path: string, signal: AbortSignal): Promise<boolean> {
  for (;;) {
    try {
      await setTimeout(RETRY_MS, undefined, { signal, ref: false });
    } catch {
      return false;
    }
    const succeeded = await listen(server, path).then(
      () => true,
      () => false,
    );
    if (succeeded) return true;
  }
}
