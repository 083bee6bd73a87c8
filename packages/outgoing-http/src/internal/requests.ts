export type { ExtraAuthority } from '../authorities.ts';
export { loadHttpClient } from '../connections.ts';
export { isHttpError } from '../errors.ts';
export { excerptOf, isWebPage, retryAfterMs, type ServiceResponse } from '../response.ts';
export { send, type HttpRequest } from '../send.ts';
