import type { IncomingHttpHeaders } from 'node:http2';
import type { CallStream } from './call-stream.ts';
import { pathOf } from './get.ts';

/** A small response that does not depend on the caller. */
export interface PublicPage {
  readonly contentType: string;
  readonly body: string;
}

/** Maps paths to pages. Everyone can read them, because clients need them before they have a token. */
export type PublicPages = ReadonlyMap<string, () => PublicPage>;

/** Answers a request for a public page. Returns false for all other requests. */
export function respondPage(
  pages: PublicPages | undefined,
  stream: CallStream,
  headers: IncomingHttpHeaders,
): boolean {
  const page = headers[':method'] === 'GET' ? pages?.get(pathOf(headers[':path']))?.() : undefined;
  if (page === undefined) return false;
  // A client without credentials must not keep its place.
  const closing = stream.session?.isHttp1 === true ? { connection: 'close' } : {};
  stream.respond({ ':status': 200, ...headersOf(page), ...closing });
  stream.end(page.body);
  stream.resume(); // an unread body of the request would keep the stream open
  return true;
}

const headersOf = ({ contentType, body }: PublicPage): Record<string, string> => ({
  'content-type': contentType,
  'content-length': String(Buffer.byteLength(body)),
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
});
