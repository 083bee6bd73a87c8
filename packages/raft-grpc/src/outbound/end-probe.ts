/** Tells the end of a peer's process from a broken connection: afterward, the peer's own port refuses connections. */
import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SendResponse } from '../gen/raft/v1/raft.ts';
import { splitAddress } from './peer-route.ts';

/** The kernel of an ended process still sends what that process has written. On a slow link, that takes seconds. */
export const LAST_MESSAGES_MS_MAX = 30_000;
/** The pauses before the attempts. The kernel can close the listener of a process a little later than its connections. */
const PAUSES_MS = [0, 5, 20, 75];
const CONNECT_TIMEOUT_MS = 500;

const plain = (host: string): string => host.replace(/^::ffff:/u, '');

/**
 * Resolves with true if both ends of a connection see the same addresses. Otherwise, a refusal could come from a proxy. A
 * sidecar calls the original address, so only the caller's address shows it. Never rejects.
 */
export async function isDirect(
  called: string,
  { acceptedAt = '', acceptedFrom = '' }: Pick<SendResponse, 'acceptedAt' | 'acceptedFrom'>,
): Promise<boolean> {
  const [[host, port], [acceptedHost, acceptedPort]] = [splitAddress(called), splitAddress(acceptedAt)];
  if (acceptedAt === '' || plain(host) !== plain(acceptedHost) || port !== acceptedPort) return false;
  return plain(acceptedFrom) === (await sourceFor(plain(host), Number(port)));
}

/** Asks the kernel from which address it calls `host`, because gRPC does not tell. It sends nothing. */
function sourceFor(host: string, port: number): Promise<string | undefined> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').unref();
  return new Promise<string | undefined>((resolve) => {
    socket.on('error', () => resolve(undefined));
    socket.once('connect', () => resolve(socket.address().address)).connect(port, host);
  })
    .catch(() => undefined)
    .finally(() => socket.close());
}

/** Resolves with true if `address` refuses a connection while `isSilent` returns true. Never rejects. */
export async function hasEnded(address: string, isSilent: () => boolean): Promise<boolean> {
  for (const pauseMs of PAUSES_MS) {
    await sleep(pauseMs, undefined, { ref: false });
    if (isSilent() && (await refuses(address)) && isSilent()) return true;
  }
  return false;
}

function refuses(address: string): Promise<boolean> {
  const [host, port] = splitAddress(address);
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: CONNECT_TIMEOUT_MS }).unref();
    for (const event of ['connect', 'timeout']) socket.once(event, () => socket.destroy());
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
    socket.once('close', () => resolve(false));
  });
}
