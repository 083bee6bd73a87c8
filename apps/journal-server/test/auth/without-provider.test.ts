/** Tests authentication while the OpenID provider is down. */
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { failureLine, runHere, type CliResult } from '../../../../tests/support/server/run-cli.ts';
import { SecuredCluster } from '../../../../tests/support/server/secured-cluster.ts';

const CHANGE = JSON.stringify({
  kernel: [{ action: 'Add', key: 'vm.swappiness', value: '10', previous: null }],
});
const LOCAL = 'root@member-1';

let cluster: SecuredCluster;
let token: string;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  token = await cluster.provider.token({ pact_role: ['pact-platform-admin'] }, { subject: 'ada' });
  expect(await asAda('log')).toMatchObject({ code: 0 });
  await cluster.provider.stop();
  await cluster.restart(1);
});

afterAll(async () => {
  await cluster.stop();
});

function asAda(...args: readonly string[]): Promise<CliResult> {
  const { grpc } = cluster.only;
  return runHere([...args, '--endpoint', grpc, '--ca', cluster.file('server-ca.pem'), '--token', token]);
}

function asRoot(args: readonly string[], stdin?: string): Promise<CliResult> {
  const options = stdin === undefined ? {} : { stdin };
  return runHere([...args, '--endpoint', cluster.localSocket(1)], options);
}

test('a token that was accepted before a restart is still accepted', async () => {
  expect(await asAda('status')).toMatchObject({ code: 0, stderr: '' });
});

test('root on a member needs no token, and is logged', async () => {
  expect(await asRoot(['status'])).toMatchObject({ code: 0, stderr: '' });
  expect(await asRoot(['member', 'list'])).toMatchObject({ code: 0, stderr: '' });
  const claim = ['--author', 'ada'];
  expect(await asRoot(['commit', '--vcluster', 'ml', '-f', '-', ...claim], CHANGE)).toMatchObject({
    code: 0,
  });
  const log = await asRoot(['log', '--json']);
  expect(JSON.parse(log.stdout)).toMatchObject({ author: { principal: LOCAL, principal_type: 'Human' } });
});

test('only the owner of the data directory can open the socket', async () => {
  const directory = await stat(dirname(cluster.localSocket(1).replace('unix:', '')));
  expect(directory.mode & 0o777).toBe(0o700);
});

test('root is neither the first nor the second person of an approval', async () => {
  await asRoot(['policy', 'set', 'duo', '--set', 'two_person_approval=true', '--create']);
  const asked = await asRoot(['commit', '--vcluster', 'duo', '-f', '-', '--json'], CHANGE);
  const { sequence, pending_approval: pending } = JSON.parse(asked.stdout) as {
    readonly sequence: number;
    readonly pending_approval?: boolean;
  };
  expect(pending).toBe(true);
  const own = await asRoot(['policy', 'approve', String(sequence)]);
  expect(own.code).toBe(4);
  expect(failureLine(own)).toContain('log in with a token');
  expect(await asAda('policy', 'approve', String(sequence))).toMatchObject({ code: 0 });
  // Ada can be root herself.
  const again = await asAda('policy', 'approve', String(sequence + 1));
  expect(failureLine(again)).toContain('another person must approve it too');
});
