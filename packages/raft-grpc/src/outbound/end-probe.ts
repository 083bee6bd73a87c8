/** Tells the end of a peer's process from a broken connection: afterward, the peer's own port refuses connections. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { splitAddress } from './peer-route.ts';

/** The pauses before the attempts. The kernel can close the listener of a process a little later than its connections. */
const PAUSES_MS = [0, 5, 20, 75];
const CONNECT_TIMEOUT_MS = 500;

/** Returns true if both ends of a connection see the same listener. Otherwise, a refusal could come from a proxy. */
export function isDirect(called: string, accepted: string): boolean {
  const plain = (address: string): string =>
    splitAddress(address)
      .join(' ')
      .replace(/^::ffff:/u, '');
  return accepted !== '' && plain(called) === plain(accepted);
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
