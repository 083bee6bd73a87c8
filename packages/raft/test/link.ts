import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { onTestFinished } from 'vitest';

export interface Link {
  readonly address: string;
  /** Holds all bytes back. */
  cut(): void;
  /** Delivers them. */
  heal(): void;
}

/** Starts a network path to an address on loopback, until the end of the test. */
export async function linkTo(target: string, bytesPerMs = Infinity): Promise<Link> {
  let held: (() => unknown)[] | undefined;
  const pass = (action: () => unknown): unknown => (held === undefined ? action() : held.push(action));
  const join = (from: Socket, to: Socket): Socket =>
    from
      .on('data', (bytes) => {
        pass(() => to.write(bytes));
        if (bytes.length < bytesPerMs) return;
        from.pause();
        setTimeout(() => from.resume(), bytes.length / bytesPerMs);
      })
      .on('close', () => pass(() => to.end()))
      .on('error', () => undefined);
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: Number(target.split(':')[1]), noDelay: true });
    join(near, far);
    join(far, near);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    cut: () => void (held ??= []),
    heal: () => {
      for (const action of held ?? []) action();
      held = undefined;
    },
  };
}
