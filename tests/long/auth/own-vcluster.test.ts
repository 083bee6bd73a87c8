/** Every command must work for people with a role for only one virtual cluster, and show nothing of the others. */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { fromJson, journal, toJson } from '@pact-journal/journal-proto';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { call } from '../../support/server/calls.ts';
import { People } from '../../support/server/people.ts';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let people: People;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, {
    admin: ['pact-platform-admin'],
    olga: ['pact-ops-ml'],
    vera: ['pact-viewer-ml'],
  });
  for (const [vcluster, node] of [
    ['ml', 'n1'],
    ['hpc', 'x1'],
  ] as const) {
    const value = `of-${vcluster}`;
    await people.done(
      'admin',
      'set',
      'kernel',
      'vm.key',
      value,
      '--vcluster',
      vcluster,
      '-m',
      value,
      '--create',
    );
    await people.done('admin', 'node', 'assign', node, vcluster, '--create');
    await people.done('admin', 'set', 'kernel', 'vm.own', value, '--node', node);
    await people.done('admin', 'emergency', 'start', '--node', node, '-m', value);
    await people.done('admin', 'op', 'record', '--node', node, '--detail', value);
  }
});
afterAll(async () => {
  await cluster.stop();
});

it.each([
  [['log'], 'n1'],
  [['export'], 'of-ml'],
  [['history', 'kernel', 'vm.key'], 'of-ml'],
  [['history', 'kernel', 'vm.own', '-n', '1'], 'of-ml'],
  [['node', 'list'], 'n1'],
  [['op', 'list'], 'of-ml'],
  [['op', 'list', '-n', '1'], 'of-ml'],
  [['op', 'list', '--since', '1h'], 'of-ml'],
  [['log', '--kind', 'kernel'], 'n1'],
  [['vcluster', 'list'], 'ml'],
  [['emergency', 'list'], 'of-ml'],
  [['overlay', 'list'], 'ml'],
])('%j lists only what the caller can read', async (args, own) => {
  expect(await people.done('admin', ...args.filter((arg) => !/^(-n|1)$/u.test(arg)))).toMatch(/x1|hpc/u);
  for (const who of ['olga', 'vera']) {
    const text = await people.done(who, ...args);
    expect(text).toContain(own);
    expect(text).not.toMatch(/x1|hpc/u);
  }
});

it('one record for several nodes needs the rights for each of them', async () => {
  await people.done('admin', 'node', 'assign', 'n[2-3]', 'ml', '--create');
  await people.done('olga', 'op', 'record', '--node', 'n[1-3]', '--detail', 'tool --password abc');
  expect(await people.done('admin', 'op', 'list', '-n', '1')).toMatch(
    /nodes n\[1-3\] .*--password \*\*\*\n$/u,
  );
  for (const other of ['x1', 'n4'])
    expect(
      (await people.as('olga', 'op', 'record', '--node', `n[1-3],${other}`, '--detail', 'a')).stderr,
    ).toMatch(new RegExp(`is not allowed to .*${other}`, 'u'));
});

it('a record for several nodes is in the audit log of each one', async () => {
  await people.done('admin', 'op', 'record', '--node', 'n2,y1', '--detail', 'shared');
  await people.done('admin', 'op', 'record', '--node', 'y[1-2]', '--detail', 'foreign');
  for (const filter of [[], ['--node', 'n2'], ['--vcluster', 'ml']])
    expect(await people.done('olga', 'op', 'list', ...filter)).toMatch(/nodes n2,y1 .* shared\n$/u);
  expect(await people.done('olga', 'op', 'list', '--node', 'n3')).not.toContain('shared');
});

it('nodes that the journal does not know can boot in the own virtual cluster, for a load test', async () => {
  await people.done('olga', 'storm', '--vcluster', 'ml', '--nodes', '2');
  expect((await people.as('olga', 'storm', '--vcluster', 'hpc', '--nodes', '2')).stderr).toContain(
    'not allowed to read virtual cluster "hpc"',
  );
});

it('--limit counts only the entries that the caller can read', async () => {
  const all = (await people.done('olga', 'log')).trimEnd().split('\n');
  expect(all.length).toBeGreaterThan(3);
  expect((await people.done('olga', 'log', '-n', '2')).trimEnd().split('\n')).toEqual(all.slice(-2));
});

it('the history of a node leaves out the values of a former virtual cluster that the caller cannot read', async () => {
  await people.done('admin', 'node', 'assign', 'moved', 'hpc', '--create');
  await people.done('admin', 'node', 'assign', 'moved', 'ml');
  for (const read of ['history kernel vm.key', 'log --inherited --kind kernel']) {
    const args = [...read.split(' '), '--node', 'moved', '--json'];
    expect(await people.done('admin', ...args)).toContain('of-hpc');
    expect(await people.done('vera', ...args)).not.toContain('of-hpc');
  }
  expect((await people.as('vera', 'get', 'kernel', 'vm.key', '--node', 'moved')).stdout).toBe('of-ml\n');
});

describe('node import', () => {
  const inventory = async (vcluster: string, node: string): Promise<string> => {
    const file = join(await mkdtemp(join(tmpdir(), 'import-')), 'hosts.ini');
    await writeFile(file, `[${vcluster}]\n${node}\n`);
    return file;
  };

  it('plans changes of the own virtual cluster', async () => {
    expect(await people.done('olga', 'node', 'import', await inventory('ml', 'n1'), '--plan')).toContain(
      'nothing to change',
    );
  });

  it('shows a viewer the plan, and gives an operator the values of a group without the group', async () => {
    const file = await inventory('ml', 'n1\n[big]\nn1\n[big:vars]\nsysctl={"vm.big": 1}\n[ml]\nn2');
    await people.done('admin', 'node', 'assign', 'n2', 'ml', '--create');
    const load = ['node', 'import', file, '--vcluster-from', 'ml'];
    expect(await people.as('vera', ...load, '--plan')).toMatchObject({
      code: 6,
      stderr: expect.stringContaining('would change') as string,
    });
    expect((await people.as('vera', ...load, '--yes')).stderr).toContain('not allowed');
    expect(await people.done('olga', ...load, '--yes')).toContain('their nodes get the values: big');
    expect(await people.done('olga', 'boot', 'n1')).toContain('vm.big = 1');
  });

  it('refuses another virtual cluster instead of calling it new', async () => {
    expect(await people.refused('olga', 'node', 'import', await inventory('hpc', 'x1'), '--plan')).toContain(
      'not allowed to read virtual cluster "hpc"',
    );
  });
});

it('a compute node that the journal does not know is NOT_FOUND for everyone, and a foreign one is refused', async () => {
  const client = clientOf(cluster.only.grpc, cluster.channel());
  const { getNodeState } = journal.ConfigServiceDefinition;
  const codeOf = async (role: string, nodeId: string): Promise<number> => {
    const request = getNodeState.requestSerialize({ nodeId });
    return (await callPath(client, getNodeState.path, request, await cluster.as(role))).code;
  };
  for (const role of ['pact-platform-admin', 'pact-ops-ml', 'pact-viewer-ml'])
    expect(await codeOf(role, 'n9')).toBe(status.NOT_FOUND);
  expect(await codeOf('pact-ops-ml', 'x1')).toBe(status.PERMISSION_DENIED);
  client.close();
});

it('the contents of another virtual cluster and secrets are in no text and no search', async () => {
  for (const line of [
    'set variables former zebra-1 --vcluster hpc',
    'set files /etc/former --content zebra-2 --vcluster hpc',
    'node assign came hpc --create',
    'set variables former own --node came',
    'set files /etc/former --content own --node came',
    'node assign came ml',
    'set variables token zebra-3 --secret --vcluster ml',
    'set variables token zebra-4 --secret --vcluster ml',
    'set files /etc/token --content {{variables.token}} --template --secret --vcluster ml',
    'set variables former zebra-5 --node x1',
    'set variables former shared --node came,x1',
  ])
    expect((await people.as('admin', ...line.split(' '))).code, line).toBe(0);
  expect(await people.done('admin', 'log', '--patch', '--grep', 'zebra')).toContain('zebra-2');
  for (const line of [
    'log --patch',
    'log --patch --node came --inherited',
    'history variables former',
    'history variables former --node came',
    'history variables former --node came --own',
    'history files /etc/former',
    'history files /etc/former --node came',
    'history files /etc/former --node came --own',
    'history variables token --node came',
    'blame came',
    'export',
    'export --node came --effective',
    'timeline came',
    'get variables token --node came',
    'unset variables token --vcluster ml --markdown',
  ]) {
    const { stdout, stderr } = await people.as('vera', ...line.split(' '));
    expect(stdout + stderr, line).not.toContain('zebra');
  }
  for (const scope of ['', ' --node came', ' --node came --inherited', ' --vcluster ml --inherited']) {
    const { code, stdout } = await people.as('vera', ...`log --grep zebra${scope}`.split(' '));
    expect({ code, stdout }, scope).toEqual({ code: 0, stdout: '' });
  }
  expect(await people.done('vera', 'log', '--grep', 'shared', '--node', 'came')).toContain('Commit');
});

it('a viewer gets every plan without new contents, because only an author learns if a content becomes secret', async () => {
  const plan = (line: string) => [...line.split(' '), '--vcluster', 'ml', '--markdown'];
  expect(await people.done('vera', ...plan('set kernel vm.planned 1'))).toContain('+ vm.planned = 1');
  for (const line of ['set variables token zebra-6', 'set files /etc/token --content zebra-6']) {
    expect(await people.refused('vera', ...plan(line))).toMatch(/is not allowed to/u);
    const { stdout } = await people.as('olga', ...plan(line));
    expect(stdout).toContain('secret, so the content is not shown');
    expect(stdout).not.toContain('zebra');
  }
});

it('the console has the values of more variables than one call can read', async () => {
  const file = join(await mkdtemp(join(tmpdir(), 'variables-')), 'site.toml');
  const lines = Array.from({ length: 501 }, (_, at) => `v${String(at)} = "text ${String(at)}"\n`);
  await writeFile(file, `[vclusters.ml.variables]\n${lines.join('')}`);
  const [, sequence = ''] = /^committed (\d+)/mu.exec(await people.done('olga', 'apply', file)) ?? [];
  const authorization = `Bearer ${await cluster.provider.token({ pact_role: 'pact-viewer-ml' })}`;
  const url = `http://${cluster.only.metrics}/api/effect?sequence=${sequence}`;
  expect(await (await fetch(url, { headers: { authorization } })).text()).toContain('text 0');
});

it('a foreign rollout cannot be aborted while its first entry is on its way', async () => {
  const client = new journal.RolloutServiceClient(cluster.only.grpc, cluster.channel());
  onTestFinished(() => client.close());
  const headersOf = async (role: string) => (await cluster.as(role)).getMap() as Record<string, string>;
  const [admin, olga] = [await headersOf('pact-platform-admin'), await headersOf('pact-ops-ml')];
  const changes = new journal.ChangeServiceClient(cluster.only.grpc, cluster.channel());
  onTestFinished(() => changes.close());
  const request = journal.SubmitChangeRequest.fromPartial({
    subject: { $case: 'entry', value: toJson(aCommit(vcluster('hpc'), { kernel: { 'vm.raced': '1' } })) },
    options: toJson({ waves: '100%', healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 3_600 }),
  });
  const start = async (): Promise<{ sequence: number }> => {
    const { result } = await call<journal.SubmitChangeRequest, journal.SubmitChangeResponse>(
      changes,
      changes.submitChange.bind(changes),
      request,
      admin,
    );
    return fromJson(result, 'result');
  };
  const abort = (sequence: number, headers: Record<string, string>): Promise<journal.SteerRolloutResponse> =>
    call(
      client,
      client.steerRollout.bind(client),
      journal.SteerRolloutRequest.fromPartial({ sequence, action: 'abort' }),
      headers,
    );

  let { sequence } = await start();
  await expect(abort(sequence, olga)).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  for (let round = 0; round < 3; round += 1) {
    const next = (await abort(sequence, admin)).sequence + 1;
    [{ sequence }] = await Promise.all([start(), expect(abort(next, olga)).rejects.toThrow()]);
  }
});
