/** Tests the rights to a node that moves between virtual clusters. */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Metadata, status, type ServiceError } from '@grpc/grpc-js';
import {
  journal,
  newEntryToWire,
  policy,
  policyToWire,
  scopeToWire,
  stream,
} from '@pact-journal/journal-proto';
import { defaultPolicy, type EntryScope } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startCli } from '../../support/server/run-cli.ts';
import { bearer, SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let admin: Metadata;
let nodes: journal.NodeServiceClient;
let entries: journal.ConfigServiceClient;
let policies: policy.PolicyServiceClient;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  const { grpc } = cluster.only;
  nodes = new journal.NodeServiceClient(grpc, cluster.channel());
  entries = new journal.ConfigServiceClient(grpc, cluster.channel());
  policies = new policy.PolicyServiceClient(grpc, cluster.channel());
  admin = await cluster.as('pact-platform-admin');
});
afterAll(async () => {
  for (const client of [nodes, entries, policies]) client.close();
  await cluster.stop();
});

type Method<Request, Response> = (
  request: Request,
  metadata: Metadata,
  callback: (error: ServiceError | null, response: Response) => void,
) => unknown;

/** Returns the response or the error. */
function ask<Request, Response>(
  method: Method<Request, Response>,
  request: Request,
  metadata: Metadata,
): Promise<Response | { readonly code: status }> {
  return new Promise((resolve) => {
    method(request, metadata, (error, response) => {
      resolve(error === null ? response : { code: error.code });
    });
  });
}

const move = (nodeId: string, vclusterId: string, who: Metadata): Promise<unknown> => {
  const request = { nodeId, vclusterId, author: undefined, message: undefined };
  return ask(nodes.assignNode.bind(nodes), request, who);
};

const commit = (scope: EntryScope, value: string, who = admin): Promise<unknown> => {
  const entry = newEntryToWire(aCommit(scope, { kernel: { 'vm.x': value } }));
  return ask(entries.appendEntry.bind(entries), { entry }, who);
};

const decide = (approvalId: unknown, who: Metadata): Promise<unknown> => {
  const request = {
    approvalId: String(approvalId),
    approver: undefined,
    decision: 'approved',
    reason: undefined,
  };
  return ask(policies.decideApproval.bind(policies), request, who);
};

async function person(subject: string, ...roles: readonly string[]): Promise<Metadata> {
  return bearer(await cluster.provider.token({ pact_role: roles }, { subject }));
}

async function clusterOf(nodeId: string): Promise<string | undefined> {
  const answer = await ask(nodes.getNode.bind(nodes), { nodeId }, admin);
  return (answer as journal.GetNodeResponse).node?.vclusterId;
}

it('a move does not bypass two-person approval, and the second person needs a role for that virtual cluster', async () => {
  const twoPersons = { ...policyToWire(defaultPolicy('sec')), twoPersonApproval: true };
  await move('node-1', 'sec', admin);
  const update = { vclusterId: 'sec', policy: twoPersons, author: undefined, message: '' };
  await ask(policies.updatePolicy.bind(policies), update, admin);
  const alice = await person('alice', 'pact-ops-sec', 'pact-ops-open');

  const out = await move('node-1', 'open', alice);
  expect(out).toMatchObject({ pendingApproval: true });
  expect(await clusterOf('node-1')).toBe('sec');
  const { sequence } = out as journal.AssignNodeResponse;
  expect(await decide(sequence, await person('ALICE', 'pact-platform-admin'))).toEqual({
    code: status.FAILED_PRECONDITION,
  });
  expect(await decide(sequence, await person('otto', 'pact-ops-open'))).toEqual({
    code: status.PERMISSION_DENIED,
  });
  expect(await decide(sequence, await person('bob', 'pact-ops-sec'))).toMatchObject({ success: true });
  expect(await clusterOf('node-1')).toBe('open');

  const back = await move('node-1', 'sec', alice);
  expect(back).toMatchObject({ pendingApproval: true });
  const { sequence: asked } = back as journal.AssignNodeResponse;
  expect(await decide(asked, await person('otto', 'pact-ops-open'))).toEqual({
    code: status.PERMISSION_DENIED,
  });
  await commit({ Node: 'node-1' }, 'mine', alice);
  expect(await decide(asked, await person('bob', 'pact-ops-sec'))).toEqual({
    code: status.FAILED_PRECONDITION,
  });
  expect(await clusterOf('node-1')).toBe('open');
});

it('a change or approval of several nodes needs the right to each of them', async () => {
  const moved = (await move('node-8', 'sec', admin)) as journal.AssignNodeResponse;
  const bob = await person('bob', 'pact-ops-sec');
  await decide(moved.sequence, bob);
  await move('node-9', 'open', admin);
  const both = { Nodes: ['node-8', 'node-9'] };
  const otto = await person('otto', 'pact-ops-open');
  expect(await commit(both, '1', otto)).toEqual({ code: status.PERMISSION_DENIED });
  const alice = await person('alice', 'pact-ops-sec', 'pact-ops-open');
  const { sequence } = (await commit(both, '1', alice)) as journal.AppendEntryResponse;
  expect(await decide(sequence, otto)).toEqual({ code: status.PERMISSION_DENIED });
  expect(await decide(sequence, bob)).toEqual({ code: status.PERMISSION_DENIED });
  const carol = await person('carol', 'pact-ops-sec', 'pact-ops-open');
  expect(await decide(sequence, carol)).toMatchObject({ success: true });
});

it('a watch ends if its caller loses the right to it, and the node gets its new configuration', async () => {
  await commit({ VCluster: 'ml' }, 'of ml');
  await commit({ VCluster: 'b' }, 'of b');
  await move('node-2', 'ml', admin);
  const boots = new stream.BootConfigServiceClient(cluster.only.grpc, cluster.channel());
  const itself = new stream.BootConfigServiceClient(
    cluster.only.grpc,
    cluster.channel(cluster.identity('node-node-2/client')),
  );
  const viewer = await cluster.as('pact-viewer-ml');
  const follow = (client: stream.BootConfigServiceClient, who: Metadata, nodeId = 'node-2') => {
    const texts: string[] = [];
    // Agents send the current virtual cluster of their node.
    const call = client.subscribeConfigUpdates({ nodeId, vclusterId: 'ml', fromSequence: 0 }, who);
    call.on('data', ({ update }: stream.ConfigUpdate) =>
      texts.push(Buffer.from(update?.value ?? []).toString()),
    );
    const ended = new Promise<ServiceError>((resolve) => call.on('error', resolve));
    return { call, ended, texts };
  };
  const watch = follow(boots, viewer);
  const agent = follow(itself, new Metadata());
  const ofItsCluster = follow(itself, new Metadata(), '');
  await expect.poll(() => [watch, agent, ofItsCluster].map(({ texts }) => texts.length)).toEqual([2, 2, 2]);

  await move('node-2', 'b', admin);
  expect(await watch.ended).toMatchObject({ code: status.PERMISSION_DENIED });
  expect(await ofItsCluster.ended).toMatchObject({ code: status.PERMISSION_DENIED });
  await commit({ VCluster: 'b' }, 'only for b');
  await expect.poll(() => agent.texts.length).toBe(4);
  expect(watch.texts.join('')).not.toContain('of b');
  expect(JSON.parse(agent.texts[2] ?? '')).toMatchObject({
    assignment: { from: 'ml', to: 'b' },
    state_delta: { kernel: [{ key: 'vm.x', value: 'of b', previous: 'of ml' }] },
  });
  expect(agent.texts[3]).toContain('only for b');
  agent.call.cancel();
  await agent.ended;
  for (const client of [boots, itself]) client.close();
});

it('a slow listing ends if its caller loses the right to it', async () => {
  await move('node-3', 'ml', admin);
  for (let part = 0; part < 40; part += 1)
    await commit({ Node: 'node-3' }, `${String(part)}${'x'.repeat(100_000)}`);
  const viewer = await cluster.as('pact-viewer-ml');
  const request = {
    scope: scopeToWire({ Node: 'node-3' }),
    fromSequence: undefined,
    toSequence: undefined,
    limit: undefined,
  };
  const call = entries.listEntries(request, viewer).on('error', () => undefined);
  const ended = new Promise((resolve) => call.on('status', resolve));
  await new Promise((resolve) => call.once('metadata', resolve));
  await move('node-3', 'b', admin);
  call.resume();
  expect(await ended).toMatchObject({ code: status.PERMISSION_DENIED });
});

it('a node follows its own changes with its certificate and `watch`', async () => {
  const [ca, cert, key] = ['server-ca.pem', 'node-node-1/client.pem', 'node-node-1/client.key'].map((name) =>
    cluster.file(name),
  ) as [string, string, string];
  const access = ['--endpoint', cluster.only.grpc, '--ca', ca, '--cert', cert, '--key', key];
  const watching = startCli(['watch', '--node', 'node-1', '--json', ...access]);
  const lines = createInterface(watching.stdout);
  const first = once(lines, 'line') as Promise<[string]>;
  // The command shows only what is committed after its start.
  const commits = setInterval(() => void commit({ Node: 'node-1' }, '7'), 200);
  const [line] = await first.finally(() => clearInterval(commits));
  expect(JSON.parse(line)).toMatchObject({ kind: 'node_change' });
  watching.kill('SIGTERM');
  await once(watching, 'close');
});
