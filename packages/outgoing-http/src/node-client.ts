/** undici needs WebAssembly, which `pact-node` lacks under SELinux. This client of Node takes its place. Proxies need Node 24.5. */
import * as http from 'node:http';
import * as https from 'node:https';
import { Readable } from 'node:stream';
import type { SecureContext } from 'node:tls';
import type { Dispatcher } from 'undici';

/** What this package uses of a dispatcher. */
export interface RequestSender {
  request(
    options: Omit<Dispatcher.RequestOptions, 'headers'> & { readonly headers: Record<string, string> },
  ): Promise<{
    readonly statusCode: number;
    readonly headers: http.IncomingHttpHeaders;
    readonly body: Readable;
  }>;
}

export function nodeClient(
  origin: string,
  proxy: URL | undefined,
  secureContext: SecureContext | undefined,
  signal: AbortSignal,
): RequestSender {
  const { Agent, request } = origin.startsWith('https:') ? https : http;
  const agent = new Agent({
    ...(secureContext && { secureContext }),
    proxyEnv: { HTTP_PROXY: proxy?.href, HTTPS_PROXY: proxy?.href },
  });
  return {
    request: ({ path, method, headers, body }) =>
      new Promise((resolve, reject) => {
        const sent = request(origin + path, { method, headers, agent, signal }, (response) =>
          resolve({ statusCode: response.statusCode ?? 0, headers: response.headers, body: response }),
        ).on('error', reject);
        if (body instanceof Readable) body.pipe(sent);
        else sent.end(body);
      }),
  };
}
