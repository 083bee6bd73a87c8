/** Tests the certificates of users on three members. Only members 1 and 2 have an OpenID provider. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { Authority, type Issued } from '@pact-journal/journal-auth/internal/certs';
import { JournalClient } from '@pact-journal/journal-client';
import { enrollment, journal, stream } from '@pact-journal/journal-proto';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { failureLine, runHere, type CliResult } from '../../support/server/run-cli.ts';
import { EnrollmentClient, hardware, newKeyRequest } from '../../support/server/enrolling.ts';
import { callPath, clientOf, type Ended } from '../../support/server/raw-call.ts';
import { CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';

const ADMIN = 'pact-platform-admin';
const WAIT = { timeout: 60_000 };
const uri = (kind: string, id: string, cluster = CLUSTER_ID): string => `pact://${cluster}/${kind}/${id}`;
const OF_ADMIN = [uri('user', 'eve'), uri('role', ADMIN)];

vi.setConfig({ testTimeout: 60_000 });

let cluster: SecuredCluster;
type Run = (...args: readonly string[]) => Promise<CliResult>;

const at = (member: number): readonly string[] => [
  '--endpoint',
  cluster.node(member).grpc,
  '--ca',
  cluster.file('server-ca.pem'),
];

const withCertificate =
  (name: string, member = 1): Run =>
  (...args) =>
    runHere([
      ...args,
      ...at(member),
      '--cert',
      cluster.file(`user-${name}/client.pem`),
      '--key',
      cluster.file(`user-${name}/client.key`),
    ]);

const withToken =
  (subject: string): Run =>
  async (...args) =>
    runHere([
      ...args,
      ...at(1),
      '--token',
      await cluster.provider.token({ pact_role: [ADMIN] }, { subject }),
    ]);

const asRoot: Run = (...args) => runHere([...args, '--endpoint', cluster.localSocket(1)]);
const ada = withCertificate('ada');
const issue = (name: string, role: string): Promise<CliResult> =>
  runHere(['certs', 'issue', name, '--role', role, '--dir', cluster.folder]);

/** Makes a call that needs a role, on a new connection. */
async function read(identity: Issued, member = 1): Promise<Ended> {
  const client = clientOf(cluster.node(member).grpc, cluster.channel(identity));
  return callPath(client, journal.NodeServiceDefinition.listGroups.path).finally(() => client.close());
}

/** Resolves when a subscription has its first message. */
async function subscribe(identity: Issued, member: number): Promise<{ readonly ended: Promise<unknown> }> {
  const client = new stream.BootConfigServiceClient(cluster.node(member).grpc, cluster.channel(identity));
  const call = client.subscribeConfigUpdates(
    stream.SubscribeRequest.create({ nodeId: 'node-1', vclusterId: 'ml', fromSequence: 0 }),
  );
  const ended = new Promise((resolve) => call.on('error', resolve)).finally(() => client.close());
  await new Promise((resolve, reject) => call.on('data', resolve).on('error', reject));
  return { ended };
}

beforeAll(async () => {
  cluster = await SecuredCluster.start({
    nodes: 3,
    users: true,
    flagsOf: (id) => (id === 3 ? { 'auth-issuer': '' } : {}),
  });
  for (const name of ['ada', 'ada-2']) await issue(name, ADMIN);
  await issue('bob', 'pact-ops-ml');
  await vi.waitFor(async () => expect(await ada('member', 'transfer', '1')).toMatchObject({ code: 0 }), WAIT);
  expect(await ada('node', 'assign', 'node-1', 'ml', '--create')).toMatchObject({ code: 0 });
});

afterAll(() => cluster.stop());

test('a follower forwards the name and the roles of a certificate', async () => {
  const credentials = cluster.channel(cluster.identity('user-bob/client'));
  const client = new JournalClient({ endpoints: [cluster.node(3).grpc], credentials });
  try {
    const change = { kernel: { 'vm.swappiness': '10' } };
    const { sequence } = await client.commit({ vcluster: 'ml' }, change);
    expect(JSON.parse((await ada('show', String(sequence), '--json')).stdout)).toMatchObject({
      author: { principal: 'cert:bob', principal_type: 'Human', role: 'pact-ops-ml' },
    });
    await expect(client.commit('global', change)).rejects.toThrow('cert:bob (pact-ops-ml) is not allowed');
    expect((await withCertificate('bob', 3)('whoami')).stdout).toMatch(/cert:bob.*client certificate/su);
  } finally {
    client.close();
  }
});

test.each([
  ['the authority of compute nodes', 'client-ca', OF_ADMIN, 'certificateAmbiguous'],
  ['the authority of compute nodes, with one name', 'client-ca', [uri('user', 'eve')], 'certificateUnbound'],
  ['the authority of members', 'peer-ca', OF_ADMIN, 'certificateUntrusted'],
  ['the authority of servers', 'server-ca', OF_ADMIN, 'certificateUntrusted'],
  ['the authority of users, for a node', 'user-ca', [uri('node', 'node-1')], 'certificateUnbound'],
  ['the authority of users, without a role', 'user-ca', [uri('user', 'eve')], 'noRole'],
  [
    'the authority of users, for two users',
    'user-ca',
    [...OF_ADMIN, uri('user', 'ada')],
    'certificateAmbiguous',
  ],
  [
    'the authority of users, in capitals',
    'user-ca',
    [uri('user', 'Bob'), uri('role', ADMIN)],
    'certificateUnbound',
  ],
  [
    'the authority of another cluster',
    'user-ca',
    [uri('user', 'eve', 'lab'), uri('role', ADMIN)],
    'certificateForeign',
  ],
] as const)('a certificate from %s is no user', async (_, name, uris, reason) => {
  const authority = await cluster.authority(name);
  expect(await read(await authority.issue({ commonName: 'eve', uris, usages: ['client'] }))).toMatchObject({
    reason,
  });
});

test('an expired certificate is refused', async () => {
  const authority = await cluster.authority('user-ca');
  const subject = { commonName: 'eve', uris: OF_ADMIN, usages: ['client'] } as const;
  expect(await read(await authority.issue(subject))).toMatchObject({ code: status.OK });
  const expired = await authority.issue({ ...subject, notAfterMs: Date.now() - 60_000 });
  expect(await read(expired)).toMatchObject({ reason: 'certificateExpired' });
});

test('the authority with which a member enrolls nodes cannot make a user', async () => {
  const hardwareIdentity = hardware('01');
  expect(await ada('node', 'register', 'eve', '--mac', hardwareIdentity.macAddress)).toMatchObject({
    code: 0,
  });
  const { csr, key } = await newKeyRequest();
  const client = new EnrollmentClient(cluster.node(1).grpc, cluster.channel());
  const { signedCert } = await client
    .call('enroll', enrollment.EnrollRequest.create({ hardwareIdentity, csr }))
    .finally(() => client.close());
  const enrolled = await read({ cert: signedCert.toString(), key });
  expect(enrolled.details).toContain('compute nodes cannot call');

  const file = readFileSync(join(cluster.dataDir(1), 'node-authority.pem'), 'utf8');
  const [cert = '', ownKey = ''] = file.split(/(?=-----BEGIN PRIVATE)/u);
  const own = await Authority.open({ cert, key: ownKey });
  const made = await own.issue({ commonName: 'eve', uris: OF_ADMIN, usages: ['client'] });
  expect(await read(made)).toMatchObject({ code: status.UNAUTHENTICATED, reason: 'certificateAmbiguous' });
});

test('a token cannot have the name of a certificate', async () => {
  for (const subject of ['cert:ada', ' Cert:ada'])
    expect(failureLine(await withToken(subject)('log'))).toContain('reserved name');
});

test('only two people with tokens make an approved change', async () => {
  const turnOn = ['policy', 'set', 'duo', '--set', 'two_person_approval=true', '--create'];
  const lead = (member: string) =>
    vi.waitFor(async () => expect(await ada('member', 'transfer', member)).toMatchObject({ code: 0 }), WAIT);
  // The leader checks the request, and only member 3 has no provider.
  await lead('3');
  expect(failureLine(await withCertificate('ada', 3)(...turnOn))).toContain('needs an OpenID provider');
  await lead('1');
  expect(await ada(...turnOn)).toMatchObject({ code: 0 });
  const [ann, ben] = [withToken('ann'), withToken('ben')];
  const request = async (run: Run, value: string): Promise<number> => {
    const { stdout } = await run('set', 'kernel', 'vm.swappiness', value, '--vcluster', 'duo', '--json');
    return (JSON.parse(stdout) as { readonly sequence: number }).sequence;
  };
  const approve = (run: Run, id: number): Promise<CliResult> => run('policy', 'approve', String(id));
  const value = async (): Promise<string> =>
    (await ada('get', 'kernel', 'vm.swappiness', '--vcluster', 'duo')).stdout;

  const [byCertificate, byToken, byRoot] = [
    await request(ada, '1'),
    await request(ann, '2'),
    await request(asRoot, '3'),
  ];
  for (const id of [byCertificate, byToken, byRoot])
    for (const run of [withCertificate('ada-2', 2), asRoot])
      expect(failureLine(await approve(run, id))).toContain('log in with a token');

  expect(await approve(ann, byCertificate)).toMatchObject({ code: 0 });
  expect(failureLine(await approve(ann, byRoot + 1))).toContain('another person must approve it too');
  expect(await value()).toBe('');
  expect(await approve(ben, byRoot + 1)).toMatchObject({ code: 0 });
  expect(await value()).toBe('1\n');
  expect(await ada('policy', 'deny', String(byToken))).toMatchObject({ code: 0 });
});

test('a revocation ends open calls on all members, and lasts', async () => {
  const revoke = (run: Run, name: string): Promise<CliResult> =>
    run('certs', 'revoke', name, '--dir', cluster.folder, '-m', 'has left');
  expect(failureLine(await revoke(withCertificate('bob'), 'ada'))).toContain(`needs the role ${ADMIN}`);
  expect(failureLine(await revoke(ada, 'bbo'))).toContain('has no user bbo, only ada, ada-2, bob');
  expect(failureLine(await revoke(ada, 'ada'))).toContain('your own name');

  const bob = cluster.identity('user-bob/client');
  const open = await Promise.all([1, 2, 3].map((member) => subscribe(bob, member)));
  expect((await revoke(withCertificate('ada', 2), 'bob')).stdout).toMatch(
    /^revoked cert:bob with entry \d+/u,
  );
  await Promise.all(open.map(({ ended }) => ended));
  expect((await revoke(ada, 'cert:bob')).stdout).toContain('revoked already');
  expect((await ada('log', '--json')).stdout).toContain('revoked the certificates of cert:bob: has left');

  expect((await issue('bob', ADMIN)).stderr).toContain('the earlier certificate of bob keeps its roles');
  // One member starts from a snapshot, and one from the log.
  expect(await runHere(['snapshot', '--endpoint', cluster.localSocket(2)])).toMatchObject({ code: 0 });
  for (const member of [1, 2, 3]) {
    if (member > 1) await cluster.restart(member);
    for (const identity of [bob, cluster.identity('user-bob/client')])
      expect(await read(identity, member)).toMatchObject({ reason: 'certificateRevoked' });
  }
});

test('a new authority for users ends the calls of the old one', async () => {
  const old = cluster.identity('user-ada/client');
  const { ended } = await subscribe(old, 1);
  writeFileSync(cluster.file('user-ca.pem'), (await Authority.create('new', 100)).cert);
  await ended;
  expect(await read(old)).toMatchObject({ reason: 'certificateUntrusted' });
});

test('the authority of compute nodes cannot be the one of users', async () => {
  copyFileSync(cluster.file('client-ca.pem'), cluster.file('user-ca.pem'));
  const refusal = 'tls.user_ca and tls.client_ca contain the same authority';
  await vi.waitFor(() => expect(cluster.node(1).log.join()).toContain(refusal), WAIT);
});
