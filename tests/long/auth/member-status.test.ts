/** Tests `pact-journal status` in a secured cluster: as root on a member, and with a token on another machine. */
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

interface Status {
  readonly members: readonly { readonly id: number; readonly no_answer_reason: string | null }[];
  readonly alarms: readonly { readonly code: string; readonly node_id: number }[];
}

const WAIT = { timeout: 40_000, interval: 100 };
vi.setConfig({ testTimeout: 120_000 });
let cluster: SecuredCluster;
beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: [] });
});
afterAll(async () => {
  await cluster.stop();
});

async function statusWith(flags: readonly string[]): Promise<Status> {
  const result = await runHere(['status', '--json', ...flags]);
  expect(result, result.stderr).toMatchObject({ code: 0 });
  return JSON.parse(result.stdout) as Status;
}

const asRoot = (id: number): readonly string[] => ['--endpoint', cluster.localSocket(id)];

test('root on a member gets the answers of all members, because the local one forwards the calls', async () => {
  for (const { id } of cluster.nodes) {
    const reasons = async (): Promise<readonly (string | null)[]> =>
      (await statusWith(asRoot(id))).members.map(({ no_answer_reason: reason }) => reason);
    await expect.poll(reasons, WAIT).toEqual([null, null, null]);
    const stdin = JSON.stringify({ kernel: [{ action: 'Add', key: 'vm.swappiness', value: String(id) }] });
    const commit = await runHere(['commit', '--vcluster', 'ml', '--file', '-', ...asRoot(id)], { stdin });
    expect(commit, commit.stderr).toMatchObject({ code: 0 });
  }
  const verify = async (): Promise<string> => (await runHere(['verify', ...asRoot(1)])).stdout;
  await expect.poll(verify, WAIT).toMatch(/member 1 and member 3: equal/u);
  for (const { id } of cluster.nodes) {
    const { tlsHandshake, tlsVersion } = await cluster.failures(id);
    expect({ tlsHandshake, tlsVersion }).toEqual({ tlsHandshake: 0, tlsVersion: 0 });
  }
});

test('a member that does not answer is shown with the reason, and with its alarms if others reach it', async () => {
  const token = await cluster.provider.token({ pact_role: ['pact-platform-admin'] });
  const remote = [
    '--endpoint',
    cluster.node(1).grpc,
    '--ca',
    cluster.file('server-ca.pem'),
    '--token',
    token,
  ];
  const reasonOf = async (id: number): Promise<string | null | undefined> =>
    (await statusWith(remote)).members.find((member) => member.id === id)?.no_answer_reason;
  await expect.poll(() => reasonOf(2), WAIT).toBeNull();

  const [cert, key] = [cluster.file('member-2/server.pem'), cluster.file('member-2/server.key')];
  const authority = await cluster.authority('server-ca');
  const elsewhere = { commonName: 'member 2', dns: ['other.example'], usages: ['server'] } as const;
  const before = await readFile(cert, 'utf8');
  await writeFile(cert, (await authority.issue(elsewhere, await readFile(key, 'utf8'))).cert);
  await expect.poll(() => reasonOf(2), WAIT).toMatch(/^its certificate is not for 127\.0\.0\.1: /u);

  await writeFile(cert, await authority.renew(before, Date.now() - 1_000));
  await expect.poll(() => reasonOf(2), WAIT).toBe('its certificate has expired: renew it');
  const expired = async (): Promise<readonly number[]> =>
    (await statusWith(remote)).alarms.flatMap((alarm) =>
      alarm.code === 'certificateExpired' ? [alarm.node_id] : [],
    );
  await expect.poll(expired, WAIT).toEqual([2]);

  await cluster.node(3).server.stop();
  await expect.poll(() => reasonOf(3), WAIT).toMatch(/^no program listens on .*: start it with "sudo /u);
  const text = async (): Promise<string> => (await runHere(['status', ...remote])).stdout;
  await expect.poll(text, WAIT).toMatch(/^no answer from member 2: its certificate has expired: renew it$/mu);
});
