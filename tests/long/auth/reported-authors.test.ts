/** Agents record what people do on their node. The log names the person and the node. */
import type { Client, Metadata } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { config, journal, policy, toJson } from '@pact-journal/journal-proto';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { People } from '../../support/server/people.ts';
import { callPath, clientOf, type Ended } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const { appendEntry } = journal.ConfigServiceDefinition;
const { recordOperation } = journal.AuditServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const { decideApproval } = policy.PolicyServiceDefinition;
const { EntryType } = config;

const ALICE = { principal: 'alice', principalType: 'Human', role: 'pact-ops-ml' };
const NODE = 'node:node-1';
let cluster: SecuredCluster;
let people: People;
let asNode: Client;
let asUser: Client;

beforeAll(async () => {
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, { admin: ['pact-platform-admin'] });
  asNode = clientOf(cluster.only.grpc, cluster.channel(cluster.identity('node-node-1/client')));
  asUser = clientOf(cluster.only.grpc, cluster.channel());
});
afterAll(async () => {
  asNode.close();
  asUser.close();
  await cluster.stop();
});

const scope: config.Scope = { scope: { $case: 'nodeId', value: 'node-1' } };

function append(
  entryType: config.EntryType,
  author: config.Identity = ALICE,
  [client, metadata]: readonly [Client, Metadata?] = [asNode],
): Promise<Ended> {
  const entry = { ...config.ConfigEntry.create(), entryType, scope, author, policyRef: 'exec:systemctl' };
  return callPath(client, appendEntry.path, appendEntry.requestSerialize({ entry }), metadata);
}

async function newest(...filter: readonly string[]): Promise<ConfigEntry['author']> {
  const text = await people.done('admin', 'log', '-n', '1', '--json', ...filter);
  return (JSON.parse(text) as ConfigEntry).author;
}

it.each([EntryType.EXEC_LOG, EntryType.SHELL_SESSION, EntryType.SERVICE_LIFECYCLE])(
  'an entry of type %i names the person and the node',
  async (type) => {
    expect(await append(type)).toMatchObject({ code: status.OK });
    expect(await newest('--author', 'alice')).toEqual({
      principal: 'alice',
      principal_type: 'Human',
      reported_by: 'node-1',
      role: 'pact-ops-ml',
    });
    expect(await people.done('admin', 'log', '--author', 'alice')).toContain('alice (by node-1)');
  },
);

it('so does an operation, and an entry on an append stream', async () => {
  const operation: journal.Operation = {
    ...journal.Operation.create(),
    operationId: 'o1',
    operationType: journal.OperationType.SHELL_START,
    author: ALICE,
    scope,
    occurredAt: { seconds: 1_800_000_000, nanos: 0 },
  };
  const recorded = recordOperation.requestSerialize({ operation });
  expect(await callPath(asNode, recordOperation.path, recorded)).toMatchObject({ code: status.OK });
  expect(await people.done('admin', 'op', 'list')).toContain('alice (by node-1)');

  const author = { principal: 'carol', principal_type: 'Human', role: 'pact-ops-ml' };
  const value = toJson({ author, entry_type: 'ExecLog', scope: { Node: 'node-1' } });
  const items = [{ correlationId: 1, requestId: '', command: { $case: 'entry' as const, value } }];
  const message = appendStream.requestSerialize({ items });
  expect(await callPath(asNode, appendStream.path, message)).toMatchObject({ code: status.OK });
  expect(await newest('--author', 'carol')).toMatchObject({ principal: 'carol', reported_by: 'node-1' });
});

it.each([
  ['a report of drift', EntryType.DRIFT_DETECTED, ALICE],
  ['a record under the name of the journal', EntryType.EXEC_LOG, { ...ALICE, principal: 'system:journal' }],
  ['a record under the name of another node', EntryType.EXEC_LOG, { ...ALICE, principal: ' Node:x' }],
  ['a record of the agent', EntryType.SERVICE_LIFECYCLE, { ...ALICE, role: 'pact-service-agent' }],
])('%s has only the node as its author', async (_what, type, author) => {
  expect(await append(type, author)).toMatchObject({ code: status.OK });
  expect(await newest()).toEqual({ principal: NODE, principal_type: 'Agent', role: 'pact-agent' });
});

it('a node cannot change or approve anything in the name of a person', async () => {
  for (const type of [
    EntryType.COMMIT,
    EntryType.ROLLBACK,
    EntryType.EMERGENCY_START,
    EntryType.PENDING_APPROVAL,
  ])
    expect(await append(type)).toMatchObject({ code: status.PERMISSION_DENIED });
  const approval = { approvalId: '0', approver: ALICE, decision: 'approved', reason: undefined };
  const message = decideApproval.requestSerialize(approval);
  expect(await callPath(asNode, decideApproval.path, message)).toMatchObject({
    code: status.PERMISSION_DENIED,
  });
});

it('a user stays the author of a record, whatever the request says', async () => {
  const metadata = await cluster.as('pact-platform-admin');
  const claimed = { ...ALICE, reportedBy: 'node-1' };
  expect(await append(EntryType.EXEC_LOG, claimed, [asUser, metadata])).toMatchObject({ code: status.OK });
  expect(await newest()).toEqual({
    principal: 'pact-platform-admin@example.org',
    principal_type: 'Human',
    role: 'pact-platform-admin',
  });
});
