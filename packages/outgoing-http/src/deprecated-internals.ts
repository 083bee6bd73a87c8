/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export type { ExtraAuthority } from './authorities.ts';
export { loadHttpClient } from './connections.ts';
export { HttpError, isHttpError } from './errors.ts';
export { excerptOf, isWebPage, retryAfterMs, type ServiceResponse } from './response.ts';
export { send, type HttpRequest } from './send.ts';
