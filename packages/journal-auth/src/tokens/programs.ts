/** Recognizes the tokens of programs by the marks of the usual OpenID providers. */
import type { JWTPayload } from 'jose';

/** Claims with the id of the client: RFC 9068, OpenID Connect and Google, Okta, Entra ID v1. */
const CLIENT_CLAIMS = ['client_id', 'azp', 'cid', 'appid'] as const;

/** Keycloak and authentik create a user for each client. */
const CLIENT_USER = /^service-account-|^ak-.*-client_credentials$/u;

/** SPIFFE and PingAM. Subjects of Kubernetes start with `system:`, which no token can have. */
const PROGRAM_SUBJECT = /^(?:spiffe:\/\/|\(age!)/u;

/** Claims that only tokens of programs have: jobs of GitHub and GitLab, and service accounts of Keycloak. */
const PROGRAM_CLAIMS = [
  'job_workflow_ref',
  'runner_environment',
  'pipeline_id',
  'clientHost',
  'clientAddress',
];

/**
 * Returns true if a program got the token for itself. A program that acts for a person who has logged in has a token of this
 * person, so the client alone decides nothing.
 */
export function isOfProgram(claims: JWTPayload): boolean {
  return (
    isOfClient(claims) ||
    isOfEntraApplication(claims) ||
    grantsOf(claims).some((grant) => grant === 'client-credentials' || grant === 'client_credentials') ||
    claims['sub_type'] === 'client' || // Oracle
    PROGRAM_SUBJECT.test(claims.sub ?? '') ||
    PROGRAM_CLAIMS.some((name) => claims[name] !== undefined) ||
    CLIENT_USER.test(textOf(claims['preferred_username'])) ||
    textOf(claims['email']).endsWith('.gserviceaccount.com')
  );
}

/** The subject is the client. Auth0 adds a suffix to it. */
function isOfClient({ sub, ...claims }: JWTPayload): boolean {
  return CLIENT_CLAIMS.some((name) => {
    const client = claims[name];
    return typeof client === 'string' && (sub === client || sub === `${client}@clients`);
  });
}

/**
 * Entra ID gives a person a different subject for each application, and an application its object id. `azpacr` (v2) and
 * `appidacr` (v1) are "0" for clients without a secret, which cannot get a token for themselves.
 */
function isOfEntraApplication({ sub, ...claims }: JWTPayload): boolean {
  const type = claims['idtyp'];
  if (type !== undefined) return type !== 'user';
  const proof = claims['azpacr'] ?? claims['appidacr'];
  return proof !== undefined && proof !== '0' && claims['oid'] === sub;
}

/** Auth0 has one grant, FusionAuth has a list. */
function grantsOf(claims: JWTPayload): readonly unknown[] {
  const grants = claims['gty'];
  return Array.isArray(grants) ? grants : [grants];
}

function textOf(claim: unknown): string {
  return typeof claim === 'string' ? claim : '';
}
