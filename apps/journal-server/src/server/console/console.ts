/** The web page of this member, and the data for it. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { StateSummary } from '@pact-journal/journal-state';
import { httpStatusOf } from '@pact-journal/rpc-server';
import { invalid } from '@pact-journal/journal/internal/member';
import { authenticates } from '../../config/index.ts';
import { isThisMachine, json, type HttpAnswer } from '../health/http.ts';
import type { ApiSources } from './api-sources.ts';
import { API_ROUTES } from './api.ts';
import { ServiceCalls, type ServiceCallsOptions } from './calls.ts';
import { isOwnHost } from './hosts.ts';
import { ProviderLogin } from './login.ts';
import { pageAnswer } from './page.ts';

type ConsoleOptions = ServiceCallsOptions & Omit<ApiSources, 'summaries'>;

const LOGIN_PATH = '/api/login';
/** A member of a duplicate cluster answers only these, so that the page can show its alarm. */
const STATUS_PATHS = new Set(['/api/cluster', '/api/pulse', '/api/boots']);
const BODY_BYTES_MAX = 8 * 1024;
/** Counting the nodes reads all of them, so requests share the result for this time, in milliseconds. */
const SUMMARIES_MS = 5_000;

export class Console {
  readonly #options: ConsoleOptions;
  readonly #login: ProviderLogin;
  #counted: { readonly timeMs: number; readonly summaries: readonly StateSummary[] } | undefined;

  constructor(options: ConsoleOptions) {
    this.#options = options;
    this.#login = new ProviderLogin(options.config.auth);
  }

  /** Returns undefined if the path does not belong to the console. */
  answer(request: IncomingMessage): Promise<HttpAnswer> | undefined {
    const url = URL.parse(request.url ?? '/', 'http://console');
    if (url === null) return Promise.resolve(json(400, { error: 'the URL is not valid' }));
    const isPage = url.pathname === '/';
    if (!isPage && !url.pathname.startsWith('/api/')) return undefined;
    if (this.#needsTls(request.socket)) return Promise.resolve(useTls(request));
    if (isPage) return pageAnswer(request.headers);
    return this.#api(request, url).catch((error: unknown) => {
      const { code, message } = this.#options.rpc.failure(error, url.pathname);
      return json(httpStatusOf(code), { error: message });
    });
  }

  /** Tokens must not cross a network without TLS. */
  #needsTls(socket: Socket): boolean {
    const { config } = this.#options;
    return (
      authenticates(config) &&
      config.tls.cert !== '' &&
      !(socket instanceof TLSSocket) &&
      !isThisMachine(socket.remoteAddress)
    );
  }

  async #api(request: IncomingMessage, { pathname, searchParams }: URL): Promise<HttpAnswer> {
    const { config, facts } = this.#options;
    if (!authenticates(config) && !isOwnHost(request.headers.host, facts().members))
      return json(403, {
        error: `the console does not trust the name ${request.headers.host ?? ''}: open it with the IP address of the server`,
      });
    if (request.headers['sec-fetch-site'] === 'cross-site')
      return json(403, { error: 'other web sites cannot read the journal' });
    if (pathname === LOGIN_PATH)
      return json(
        200,
        request.method === 'POST'
          ? await this.#login.exchange(await bodyOf(request))
          : await this.#login.facts(),
      );
    const route = API_ROUTES.get(pathname);
    const sources = { ...this.#options, summaries: () => this.#summaries() };
    if (route === undefined) return json(404, { error: `${pathname} does not exist` });
    if (sources.group.isDuplicate() && !STATUS_PATHS.has(pathname))
      return json(503, { error: 'this member has stopped serving: use another member' });
    const body = await route(new ServiceCalls(this.#options, request), searchParams, sources);
    return Buffer.isBuffer(body) ? { status: 200, contentType: 'application/json', body } : json(200, body);
  }

  #summaries(): readonly StateSummary[] {
    if (this.#counted === undefined || performance.now() - this.#counted.timeMs > SUMMARIES_MS)
      this.#counted = {
        timeMs: performance.now(),
        summaries: this.#options.journal().stateSummaries(),
      };
    return this.#counted.summaries;
  }
}

function useTls({ headers }: IncomingMessage): HttpAnswer {
  const location = `https://${headers.host ?? ''}/`;
  return { ...json(308, { error: `use ${location}` }), headers: { location } };
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of request as AsyncIterable<Buffer>) {
    sizeBytes += piece.length;
    if (sizeBytes > BODY_BYTES_MAX) throw invalid('the request is too large');
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString('utf8');
}
