/** Preload it into a member. SIGWINCH then resets each TCP connection to or from one of the ports in RESET_PORTS. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** Two lanes in each direction, for each of two peers. */
const CONNECTIONS = 8;
const HEARTBEAT_MS = 160;

const ports = (process.env['RESET_PORTS'] ?? '').split(',').map(Number);
const sockets = new Set<Socket>();

for (const channel of ['net.client.socket', 'net.server.socket'])
  subscribe(channel, (event) => {
    const { socket } = event as { socket: Socket };
    sockets.add(socket.once('close', () => sockets.delete(socket)));
  });

const open = () =>
  [...sockets].filter(
    (socket) =>
      !socket.destroyed && ports.some((port) => port === socket.localPort || port === socket.remotePort),
  );

// Resets without a heartbeat between them would be one long outage.
async function reset() {
  while (open().length < CONNECTIONS) await sleep(5);
  await sleep(HEARTBEAT_MS);
  for (const socket of open()) socket.resetAndDestroy();
  process.stderr.write('{"msg":"connections reset"}\n');
}

process.on('SIGWINCH', () => void reset());
