export type { ComputeNode, User } from './caller.ts';
export { initCerts, type CertsPlan, type CertsReport } from './certs/init.ts';
export { renewCerts, type Renewal, type RenewalPlan } from './certs/renew.ts';
export { createTokenVerifier, type IssuerOptions, type IssuerVerifier } from './tokens/issuer-verifier.ts';
export { AuthError, isAuthError, type AuthReason } from './errors.ts';
