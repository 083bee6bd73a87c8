import { createServer } from 'node:net';
import { systemCode } from '@pact-journal/utilities/internal/system';
import { formatAddress, type Address, type ServerConfig } from '../../config/index.ts';
import { ServerError } from './errors.ts';
import { portOwner } from './port-owner.ts';

/** An address, and the flag that sets it. */
export interface Listener {
  readonly address: Address;
  /** The protocol or purpose, for example `gRPC`. */
  readonly purpose: string;
  readonly flag: string;
}

/** Returns the ports that each server has. */
export function listenersOf({
  listen,
}: Pick<ServerConfig, 'listen'>): Readonly<Record<'grpc' | 'raft' | 'metrics', Listener>> {
  return {
    grpc: { address: listen.grpc, purpose: 'gRPC', flag: '--listen-grpc' },
    raft: { address: listen.raft, purpose: 'Raft', flag: '--listen-raft' },
    metrics: { address: listen.metrics, purpose: 'metrics', flag: '--listen-metrics' },
  };
}

/**
 * Checks that the server can listen on the addresses, before it opens anything else. The operator then sees the real
 * error. Throws {@link ServerError} `portInUse` or `cannotListen`.
 */
export async function checkListeners(listeners: readonly Listener[]): Promise<void> {
  for (const listener of listeners) {
    try {
      await tryListening(listener.address);
    } catch (error) {
      throw await listenError(listener, error);
    }
  }
}

function tryListening(address: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen({ host: address.host, port: address.port, exclusive: true }, () => {
      server.close(() => {
        resolve();
      });
    });
  });
}

/** Explains why the server cannot listen on an address. */
export async function listenError(listener: Listener, error: unknown): Promise<ServerError> {
  const { address, purpose, flag } = listener;
  if (systemCode(error) === 'EADDRINUSE') {
    const holder = await portOwner(address.port);
    const who =
      holder === undefined ? 'another process' : `process ${String(holder.pid)} (${holder.command})`;
    const message = `port ${String(address.port)} for ${purpose} is in use by ${who}: stop that process, or set another port with ${flag}`;
    return new ServerError('portInUse', message, { cause: error });
  }
  const reason = {
    EADDRNOTAVAIL: 'this machine does not have this address',
    EACCES: 'permission denied',
    ENOTFOUND: 'the name has no address',
    EAI_AGAIN: 'DNS does not respond',
  };
  const code = systemCode(error) ?? '';
  const why = Object.entries(reason).find(([name]) => name === code)?.[1] ?? (code || String(error));
  return new ServerError(
    'cannotListen',
    `cannot listen on ${formatAddress(address)} for ${purpose}: ${why}: set another address with ${flag}`,
    { cause: error },
  );
}
