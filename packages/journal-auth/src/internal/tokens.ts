/** Tokens, and the keys of their provider. These names can change in any release. */
export { IssuerKeys, type ProviderOutage } from '../tokens/issuer-keys.ts';
export { ProviderSettingError, readDocument } from '../tokens/provider-document.ts';
export { readKeys } from '../tokens/provider-keys.ts';
export { TokenVerifier, type TokenVerifierOptions } from '../tokens/tokens.ts';
