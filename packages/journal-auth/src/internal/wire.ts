/** The paths of HTTP requests, and the metadata of calls. These names can change in any release. */
export { ON_BEHALF_KEY } from '../authenticator.ts';
export { BOOT_PATHS, ENROLL_PATH, RENEW_PATH } from '../authorizer.ts';
export { encodeCaller } from '../caller.ts';
export { AUTH_REASON_KEY } from '../errors.ts';
