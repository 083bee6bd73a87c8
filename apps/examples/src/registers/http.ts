/** The routes of the service: its values, its probes and its metrics. */
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { Server as TcpServer } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Coordination, SharedMap } from '@pact-journal/raft';
import { createMetrics } from './metrics.ts';

interface Response {
  readonly status: number;
  readonly body?: string;
  readonly headers?: Record<string, string>;
}

const VALUE_MAX_BYTES = 65_536;
const TIMEOUT_MS = 5_000;
const DRAIN_MAX_MS = 10_000;

export function createHandler(shared: Coordination): RequestListener {
  const { member } = shared;
  const metrics = createMetrics(member);
  const route = async (request: IncomingMessage): Promise<Response> => {
    const { url = '' } = request;
    // A restart does not bring a majority back, so liveness ignores the group. A fatal error ends the process anyway.
    if (url === '/live') return { status: 200 };
    if (url === '/ready') {
      const health = await member.health();
      return {
        status: health.isReady ? 200 : 503,
        body: JSON.stringify(health),
        headers: { 'content-type': 'application/json' },
      };
    }
    if (url === '/metrics')
      return { status: 200, body: await metrics(), headers: { 'content-type': 'text/plain; version=0.0.4' } };
    const [, key] = /^\/values\/([\w.-]+)$/u.exec(url) ?? [];
    return key === undefined ? { status: 404 } : await serveValue(shared.map<string>('values'), key, request);
  };
  return (request, response) =>
    void route(request)
      .catch((error: unknown): Response => ({ status: 503, body: String(error) }))
      .then(({ status, body, headers }) =>
        response.writeHead(status, { 'content-type': 'text/plain', ...headers }).end(body),
      );
}

/**
 * Closes the port, and waits until each connection has ended with its next response or its keep-alive timeout.
 * `server.close()` would cut idle connections, on which a request can already be on its way.
 */
export async function drain(server: Server): Promise<void> {
  server.prependListener('request', (_, response) => response.setHeader('connection', 'close'));
  // A slow client must not use up the time for leaving the group.
  const limit = setTimeout(() => server.closeAllConnections(), DRAIN_MAX_MS);
  await new Promise((resolve) => TcpServer.prototype.close.call(server, resolve));
  clearTimeout(limit);
}

/** The version of a value is its ETag. A write that ends with the status 503 may still be applied. */
async function serveValue(
  values: SharedMap<string>,
  key: string,
  request: IncomingMessage,
): Promise<Response> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  if (request.method === 'GET') {
    const { value, version } = await values.entry(key, { signal });
    return { status: value === undefined ? 404 : 200, body: value ?? '', headers: { etag: `"${version}"` } };
  }
  if (request.method !== 'PUT') return { status: 405, headers: { allow: 'GET, PUT' } };
  const { 'content-length': length, 'if-match': tag } = request.headers;
  if (length === undefined) return { status: 411 };
  if (Number(length) > VALUE_MAX_BYTES) return { status: 413 };
  if (tag !== undefined && !/^"\d+"$/u.test(tag)) return { status: 400, body: 'If-Match must be one ETag' };
  const condition = tag === undefined ? {} : { ifVersion: Number(tag.slice(1, -1)) };
  return { status: (await values.set(key, await text(request), { ...condition, signal })) ? 204 : 412 };
}
