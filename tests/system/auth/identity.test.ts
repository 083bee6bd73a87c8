/** The tokens of real providers: their claims, groups and names. The JSON file has the claims of tokens from a real Keycloak. */
import { readFileSync } from 'node:fs';
import type { JWTPayload } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tokenParameters } from '@pact-journal/rpc-server/internal/network';
import { loadConfig } from '../../../apps/journal-server/src/config/index.ts';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { SecuredCluster, type SecuredNode } from '../../support/server/secured-cluster.ts';

type Shape = 'inGroup' | 'withRealmRoleAndManyGroups' | 'withoutRole' | 'serviceAccount' | 'withoutMappers';

const KEYCLOAK = JSON.parse(readFileSync(new URL('keycloak-26.4.7.json', import.meta.url), 'utf8')) as Record<
  Shape,
  JWTPayload & { readonly sub: string }
>;
const { inGroup: OPERATOR1, withRealmRoleAndManyGroups: OPERATOR2 } = KEYCLOAK;
const LDAP_GROUP = 'cn=ml,ou=groups,dc=example,dc=org';
const MAPPING = {
  'auth-roles-claim': 'realm_access.roles',
  'auth-node-claim': 'resource_access.pact.example.org.node',
  'auth-group-role': ['/hpc/admins=pact-platform-admin', `${LDAP_GROUP}=pact-viewer-ml`],
};

let cluster: SecuredCluster;
let loki: LokiReceiver;
/** Its writes reach the leader as forwarded calls. */
let follower: SecuredNode;

const tokenOf = (
  { sub = 'someone', aud = 'pact-journal', ...claims }: JWTPayload,
  of = cluster,
): Promise<string> => of.provider.token(claims, { subject: sub, audience: aud });

async function as(claims: JWTPayload, line: string, of = cluster, { grpc } = follower): Promise<CliResult> {
  const env = {
    PACT_ENDPOINT: grpc,
    PACT_CA: of.file('server-ca.pem'),
    PACT_TOKEN: await tokenOf(claims, of),
  };
  return runHere(line.split(' '), { env });
}

async function output(claims: JWTPayload, line: string): Promise<string> {
  const { code, stdout, stderr } = await as(claims, line);
  expect(code, stderr).toBe(0);
  return stdout;
}

const whoami = async (claims: JWTPayload): Promise<unknown> =>
  JSON.parse(await output(claims, 'whoami --json'));
/** A follower applies an entry a moment after the leader. */
const shown = (line: string) =>
  expect.poll(async () => (await as(OPERATOR1, line)).stdout, { timeout: 60_000 });

beforeAll(async () => {
  loki = await LokiReceiver.start();
  cluster = await SecuredCluster.start({ nodes: 2, flags: { ...MAPPING, 'loki-url': loki.url } });
  follower = cluster.node(1);
  const status = JSON.parse(await output(OPERATOR1, 'status --json')) as Record<string, number>;
  if (status['leader_id'] === 1) follower = cluster.node(2);
});

afterAll(async () => {
  await cluster.stop();
  await loki.close();
});

describe('whoami', () => {
  it('shows the name, the subject, and the origin of each role', async () => {
    const text = await output({ ...OPERATOR2, groups: [LDAP_GROUP] }, 'whoami');
    expect(text).toMatch(new RegExp(`^name +operator2\\nsubject +${OPERATOR2.sub}\\ntype +Human\\n`, 'u'));
    expect(text).toMatch(
      /pact-ops-ml +claim realm_access.roles\npact-viewer-ml +group cn=ml,.* in claim groups\n$/u,
    );
  });

  it.each<[string, JWTPayload, object]>([
    ['a group with its path', OPERATOR1, { roles: [{ role: 'pact-platform-admin' }], warning: null }],
    ['a realm role and 70 other groups', OPERATOR2, { roles: [{ role: 'pact-ops-ml' }], warning: null }],
    ['a service account', KEYCLOAK.serviceAccount, { principal_type: 'Service' }],
    [
      'no role',
      KEYCLOAK.withoutRole,
      { roles: [], warning: expect.stringContaining('realm_access.roles') as string },
    ],
    ['a group that is only named like a role', { groups: ['pact-platform-admin'] }, { roles: [] }],
    [
      'a node in a nested claim',
      { resource_access: { 'pact.example.org': { node: 'n1' } } },
      { principal: 'node:n1' },
    ],
  ])('describes a token with %s', async (_what, claims, expected) => {
    expect(await whoami(claims)).toMatchObject(expected);
  });

  it.each([
    'system:journal',
    'ann <1>',
    'ann\u202E',
    'ann\uFE0F',
    'ann\u3164',
    '\u0430nn',
    'ann\u00A0b',
    'jose\u0301',
    ' ann',
    'n'.repeat(257),
    7,
  ])('ignores a name that could mislead (%#)', async (name) => {
    expect(await whoami({ ...OPERATOR1, preferred_username: name })).toMatchObject({ name: null });
  });
});

it.each<[JWTPayload, string]>([
  [KEYCLOAK.withoutRole, 'guest has no role in this journal: the claim realm_access.roles'],
  [KEYCLOAK.withoutMappers, 'audience is "account", but this journal needs "pact-journal"'],
  [{ _claim_names: { groups: 'src1' } }, 'the provider left the claim groups out'],
  [{ hasgroups: true }, 'the provider left the claim groups out'],
])('a refusal says what the token lacks (%#)', async (claims, reason) => {
  expect(await as(claims, 'log')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining(reason) as string,
  });
});

it('the web page accepts tokens as large as the client port does', async () => {
  const withGroups = (length: number): JWTPayload => ({
    ...OPERATOR2,
    groups: Array.from({ length }, (_, at) => `/projects/project-${String(at)}`),
  });
  const statusFor = async (claims: JWTPayload): Promise<number> => {
    const headers = { authorization: `Bearer ${await tokenOf(claims)}` };
    return (await fetch(`http://${follower.metrics}/api/pulse`, { headers })).status;
  };
  expect(await as(withGroups(400), 'log')).toMatchObject({ code: 0 });
  expect([await statusFor(withGroups(400)), await statusFor(withGroups(700))]).toEqual([200, 431]);
});

describe('names', () => {
  it('appear wherever an author is shown, and select authors', async () => {
    await output(OPERATOR1, 'set kernel vm.swappiness 1 --vcluster ml --create');
    await output(OPERATOR1, 'emergency start --vcluster ml -m repair');
    // This person has no entry.
    await output(OPERATOR2, 'op record --type Exec --detail uptime --vcluster ml');
    await shown('op list --author operator2').toMatch(/ operator2 +uptime/u);
    for (const line of [
      'log',
      'log --author operator1',
      `log --author ${OPERATOR1.sub} --grep swap`,
      'blame --vcluster ml',
      'history kernel vm.swappiness --vcluster ml',
      'emergency list',
    ]) {
      const text = await output(OPERATOR1, line);
      expect([text.includes(' operator1 '), text.includes(OPERATOR1.sub)], line).toEqual([true, false]);
    }
    expect(await output(OPERATOR1, 'log --author operator2')).toBe('');
    expect(await output(OPERATOR1, 'show 0')).toMatch(
      new RegExp(`author +operator1 .*\\nsubject +${OPERATOR1.sub}`, 'u'),
    );
    await expect.poll(() => loki.facts()[0], { timeout: 60_000 }).toMatchObject({ author_name: 'operator1' });
    const headers = { authorization: `Bearer ${await tokenOf(OPERATOR1)}` };
    expect(await (await fetch(`http://${follower.metrics}/api/authors`, { headers })).json()).toMatchObject({
      authors: expect.arrayContaining([{ principal: OPERATOR1.sub, name: 'operator1' }]) as unknown,
    });
    await output(OPERATOR1, 'emergency end --vcluster ml');
  });

  it('are not a part of entries and operations, whose hashes clients verify', async () => {
    for (const line of ['log --json', 'op list --json'])
      expect(await output(OPERATOR1, line)).toMatch(/^(?![^]*operator)[^]*"principal"/u);
  });

  it('do not decide who is a second person', async () => {
    await output(OPERATOR1, 'policy set ml --set two_person_approval=true');
    const { sequence } = JSON.parse(
      await output(OPERATOR1, 'set kernel vm.swappiness 2 --vcluster ml --json'),
    ) as {
      readonly sequence: number;
    };
    await shown('policy approvals').toContain(' operator1 ');
    const approve = `policy approve ${String(sequence)}`;
    expect((await as({ ...OPERATOR1, preferred_username: 'other' }, approve)).stderr).toContain(
      'operator1 asked for approval',
    );
    await output({ ...OPERATOR2, preferred_username: 'operator1' }, approve);
    await shown(`show ${String(sequence)}`).toContain(`approved by operator1 <${OPERATOR2.sub}>`);
    expect((await as(OPERATOR1, 'log --author operator1')).stderr).toContain(
      'several authors have the name "operator1"',
    );
  });
});

it.each(['admins', 'admins=root', '=pact-platform-admin'])('the mapping %j is refused', async (mapping) => {
  await expect(loadConfig({ environment: {}, flags: { 'auth-group-role': [mapping] } })).rejects.toThrow(
    'GROUP=ROLE',
  );
});

it('a login sends Entra ID only scopes, and other providers the audience too', () => {
  for (const [scope, audience] of [
    ['offline_access api://app/access', 'api://app'],
    ['https://hpc.example.org/.default', 'https://hpc.example.org'],
  ] as const)
    expect(tokenParameters(scope.split(' '), audience)).toEqual({ scope });
  expect(tokenParameters(['openid'], 'urn:pact')).toEqual({
    scope: 'openid',
    audience: 'urn:pact',
    resource: 'urn:pact',
  });
});
