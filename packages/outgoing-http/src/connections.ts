/**
 * Keeps connections between requests. Each request has its own connection, so a failed request can close it at any
 * stage. A shared agent of undici would continue to wait for a handshake or a proxy, and keep the process alive.
 */
import type { SecureContext } from 'node:tls';
import type { RequestSender } from './node-client.ts';

export interface Destination {
  readonly origin: string;
  readonly proxy: URL | undefined;
  /** Undefined if neither the service nor the proxy uses TLS. */
  readonly trust: SecureContext | undefined;
}

export interface Connection {
  readonly destination: Destination;
  readonly dispatcher: RequestSender;
  close(): void;
}

const IDLE_MAX = 32;
/** The oldest comes first. undici closes their sockets after some seconds, and they do not keep the process alive. */
const idle: Connection[] = [];

/** Returns a connection that no other request uses. It connects with its first request. */
export async function takeConnection(destination: Destination): Promise<Connection> {
  const at = idle.findLastIndex(
    ({ destination: { origin, proxy, trust } }) =>
      origin === destination.origin && proxy?.href === destination.proxy?.href && trust === destination.trust,
  );
  return (at === -1 ? undefined : idle.splice(at, 1)[0]) ?? create(destination);
}

/** Call it after a complete response. */
export function keepConnection(connection: Connection): void {
  idle.push(connection);
  if (idle.length > IDLE_MAX) idle.shift()?.close();
}

/** Loads undici before the first request. Loading blocks the event loop, so a server does it during its start. */
export async function loadHttpClient(): Promise<void> {
  await import('undici');
}

async function create(destination: Destination): Promise<Connection> {
  const { origin, proxy, trust } = destination;
  const closing = new AbortController();
  if (!('WebAssembly' in globalThis)) {
    const { nodeClient } = await import('./node-client.ts');
    return {
      destination,
      dispatcher: nodeClient(origin, proxy, trust, closing.signal),
      close: () => closing.abort(),
    };
  }
  const { Client, ProxyAgent } = await import('undici');
  // The request has the time limits.
  const connect = { signal: closing.signal, timeout: 0, ...(trust && { secureContext: trust }) };
  const dispatcher =
    proxy === undefined
      ? new Client(origin, { connect })
      : // Most proxies allow tunnels only for TLS. This option affects only other requests.
        new ProxyAgent({ uri: proxy.href, proxyTls: connect, requestTls: connect, proxyTunnel: false });
  return {
    destination,
    dispatcher,
    close: () => {
      dispatcher.destroy().catch(() => undefined);
      closing.abort();
    },
  };
}
