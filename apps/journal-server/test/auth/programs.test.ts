/** Tests which tokens belong to programs. The claims have the forms that the providers document. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TokenVerifier } from '@pact-journal/journal-auth/internal/tokens';
import { People } from '../../../../tests/support/server/people.ts';
import { SecuredCluster } from '../../../../tests/support/server/secured-cluster.ts';

const APPLICATION = '2d4d11a2-f814-46a7-890a-274a72a7309e';
const OBJECT = 'e602ade7-6efc-4fad-9d1e-20a42ff8bb6c';

let cluster: SecuredCluster;
beforeAll(async () => {
  cluster = await SecuredCluster.start();
});
afterAll(async () => {
  await cluster.stop();
});

async function principalTypeOf({
  sub = 'x',
  ...claims
}: Readonly<Record<string, unknown>>): Promise<unknown> {
  const { provider } = cluster;
  const verifier = new TokenVerifier({
    issuer: provider.issuer,
    audience: 'pact-journal',
    algorithms: ['RS256'],
    clockSkewMs: 0,
    rolesClaim: 'pact_role',
    nodeClaim: 'pact_node',
    keys: { key: () => Promise.resolve(provider.key.publicJwk) },
  });
  const token = await provider.token(
    { pact_role: 'pact-platform-admin', ...claims },
    { subject: String(sub) },
  );
  return verifier.verify(token);
}

describe('a token', () => {
  it.each<[string, Readonly<Record<string, unknown>>]>([
    ['RFC 9068', { sub: 'ci', client_id: 'ci' }],
    ['Okta', { sub: '0oa1', cid: '0oa1', scp: ['pact'] }],
    ['Entra ID v2', { sub: OBJECT, oid: OBJECT, azp: APPLICATION, azpacr: '1' }],
    ['Entra ID v2 with a certificate', { sub: OBJECT, oid: OBJECT, azp: APPLICATION, azpacr: '2' }],
    ['Entra ID v1', { sub: OBJECT, oid: OBJECT, appid: APPLICATION, appidacr: '1' }],
    ['Entra ID with idtyp', { sub: OBJECT, idtyp: 'app' }],
    ['Auth0', { sub: 'k1@clients', azp: 'k1', gty: 'client-credentials' }],
    ['Auth0 with RFC 9068', { sub: 'k1@clients', client_id: 'k1' }],
    ['Keycloak', { sub: OBJECT, azp: 'ci', preferred_username: 'service-account-ci' }],
    ['Keycloak without the profile', { sub: OBJECT, azp: 'ci', client_id: 'ci', clientHost: '10.0.0.1' }],
    ['authentik', { sub: 'f00', azp: 'k1', preferred_username: 'ak-pact-client_credentials' }],
    ['Google', { sub: '1175', azp: '1175', email: 'ci@acme.iam.gserviceaccount.com' }],
    ['Amazon Cognito', { sub: '7ab', client_id: '7ab', token_use: 'access' }],
    ['PingOne', { sub: '7ab', client_id: '7ab' }],
    ['PingAM', { sub: '(age!ci)', subname: 'ci' }],
    ['FusionAuth', { sub: OBJECT, gty: ['client_credentials'] }],
    ['Oracle', { sub: 'ci', client_id: 'k1', sub_type: 'client' }],
    ['GitHub', { sub: 'repo:acme/site:ref:refs/heads/main', job_workflow_ref: 'acme/site/ci.yml@main' }],
    [
      'GitLab',
      { sub: 'project_path:acme/site:ref_type:branch:ref:main', pipeline_id: '12', user_login: 'ada' },
    ],
    ['SPIFFE', { sub: 'spiffe://example.org/ci' }],
    ['its role', { sub: 'ci', pact_role: 'pact-service-ai' }],
    ['the claim of the journal', { sub: 'ci', pact_principal_type: 'service' }],
  ])('of a program is recognized: %s', async (_by, claims) => {
    expect(await principalTypeOf(claims)).toMatchObject({ principalType: 'Service' });
  });

  it.each<[string, Readonly<Record<string, unknown>>]>([
    ['Okta', { sub: 'ada@example.org', cid: '0oa1', uid: '00u1', scp: ['openid'] }],
    [
      'Entra ID v2 from a web application',
      { sub: 'AAb3', oid: OBJECT, azp: APPLICATION, azpacr: '1', scp: 'pact' },
    ],
    ['Entra ID v1 from a web application', { sub: 'AAb3', oid: OBJECT, appid: APPLICATION, appidacr: '1' }],
    ['Entra ID with idtyp', { sub: 'AAb3', oid: OBJECT, azp: APPLICATION, azpacr: '1', idtyp: 'user' }],
    ['a provider with the object id as subject', { sub: OBJECT, oid: OBJECT, azp: APPLICATION, azpacr: '0' }],
    ['Auth0', { sub: 'auth0|6553', azp: 'k1', scope: 'openid' }],
    ['Keycloak', { sub: OBJECT, azp: 'pact-cli', preferred_username: 'ada' }],
    ['Google', { sub: '1034', azp: '77.apps.googleusercontent.com', email: 'ada@example.org' }],
    ['GitLab', { sub: '42', groups_direct: ['acme'] }],
    ['the claim of the journal', { sub: 'ci', client_id: 'ci', pact_principal_type: 'human' }],
  ])('of a person is recognized: %s', async (_by, claims) => {
    expect(await principalTypeOf(claims)).toMatchObject({ principalType: 'Human' });
  });
});

it('a program cannot approve a change, and its own change needs two people', async () => {
  const admin = 'pact-platform-admin';
  const people = await People.of(
    cluster,
    { ada: [admin], bob: [admin] },
    {
      '0oa1': { cid: '0oa1', pact_role: admin },
      [OBJECT]: { oid: OBJECT, azp: APPLICATION, azpacr: '1', pact_role: admin },
    },
  );
  const requested = async (who: string, value: string): Promise<string> => {
    const text = await people.done(who, 'set', 'kernel', 'vm.swappiness', value, '--vcluster', 'ml');
    return /policy approve (\d+)/.exec(text)?.[1] ?? '';
  };
  await people.done('ada', 'policy', 'set', 'ml', '--set', 'two_person_approval=true');

  const ofPerson = await requested('ada', '1');
  for (const program of ['0oa1', OBJECT])
    expect((await people.as(program, 'policy', 'approve', ofPerson)).stderr).toContain('only people');

  const ofProgram = await requested('0oa1', '2');
  expect((await people.as(OBJECT, 'policy', 'approve', ofProgram)).stderr).toContain('only people');
  const next =
    /policy approve (\d+)/.exec(await people.done('ada', 'policy', 'approve', ofProgram))?.[1] ?? '';
  expect((await people.as('ada', 'export', '--vcluster', 'ml')).stdout).toBe('');
  await people.done('bob', 'policy', 'approve', next);
  expect(await people.done('ada', 'export', '--vcluster', 'ml')).toContain('swappiness');
});
