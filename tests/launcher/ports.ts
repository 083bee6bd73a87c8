/** Finds free ports on loopback. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

/** These ports are below 32768, because Linux uses higher ones for outgoing connections. */
const ALL_PORTS = { first: 10_000, parts: 4, perPart: 5_400 } as const;
/** Files that run at the same time get different parts. Otherwise one could take the port of a node that another has killed. */
const firstPort =
  ALL_PORTS.first + (Number(process.env['VITEST_POOL_ID'] ?? 0) % ALL_PORTS.parts) * ALL_PORTS.perPart;
const PORTS = { first: firstPort, last: firstPort + ALL_PORTS.perPart - 100 } as const;
let nextPort = PORTS.first + (process.pid % 170) * 30;

/** Returns the port that it has listened on for a moment, or undefined if that is in use. */
async function tryPort(wanted: number): Promise<number | undefined> {
  const server = createServer().listen(wanted, '127.0.0.1');
  if (!(await once(server, 'listening').catch(() => false))) return undefined;
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Returns the first of `count` consecutive free ports. Later calls in this process return other ports. */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const first = nextPort;
    nextPort += count;
    if (nextPort > PORTS.last) nextPort = PORTS.first;
    const free = await Promise.all(Array.from({ length: count }, (_, index) => tryPort(first + index)));
    if (free.every(Boolean)) return first;
  }
}

/** Returns an unused address that the kernel has chosen. */
export const freeAddress = async (): Promise<string> => `127.0.0.1:${String(await tryPort(0))}`;
