/** Only for the packages of pact-journal. These names can change in any release. */
export { loginWithCode, type ProviderFacts } from '../connection/openid.ts';
export { isRefusal, providerError } from '../connection/provider-errors.ts';
